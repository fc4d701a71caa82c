// Starts the Chromium of this machine.

import { accessSync, constants } from "node:fs";
import { delimiter, join } from "node:path";
import { chromium } from "playwright-core";

function findChromium() {
  for (const folder of process.env.PATH.split(delimiter)) {
    for (const name of ["chromium", "chromium-browser", "google-chrome"]) {
      try {
        accessSync(join(folder, name), constants.X_OK);
        return join(folder, name);
      } catch {
        // Not in this folder.
      }
    }
  }
  throw new Error("there is no Chromium on the PATH: install the package chromium, or set CHROMIUM to the program");
}

export function launch() {
  return chromium.launch({
    executablePath: process.env.CHROMIUM || findChromium(),
    chromiumSandbox: process.getuid?.() !== 0, // it does not start as root with its sandbox
    args: ["--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking", "--disable-component-update", "--disable-sync"],
  });
}
