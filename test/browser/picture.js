// node picture.js PAGE.html PICTURE.png takes the picture of a report for the README.

import { pathToFileURL } from "node:url";
import { launch } from "./browser.js";

const [report, picture] = process.argv.slice(2);
const browser = await launch();
try {
  const page = await browser.newPage({ viewport: { width: 1280, height: 900 } });
  await page.goto(pathToFileURL(report).href + "#findings");
  await page.screenshot({ path: picture });
} finally {
  await browser.close();
}
