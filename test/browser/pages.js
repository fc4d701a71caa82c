// Makes the pages under test from real runs of mqttcheck on its reference broker.

import assert from "node:assert/strict";
import { execFileSync, spawn, spawnSync } from "node:child_process";
import { copyFileSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

const repository = fileURLToPath(new URL("../..", import.meta.url));

// A wrong packet, a missing packet, an accepted malformed packet, and a choice of the broker.
const selection = ["v5/3.3.1/dup-first-delivery/qos1", "v311/3.3.1/retained-deleted/qos1/same-version", "v311/3.3.1/qos3-closes", "v311/3.1.2/qos0-queued-offline"];

export const hostile = `<img src=x onerror="document.title='attacked'"></script>`;

// makePages writes the pages into a folder and returns the result that report.html shows.
export async function makePages(folder) {
  const program = join(folder, "mqttcheck");
  execFileSync(process.env.GO || "go", ["build", "-o", program, "./cmd/mqttcheck"], { cwd: repository, stdio: "inherit" });
  const mqttcheck = (code, ...args) => {
    const { status, stdout, stderr } = spawnSync(program, args, { cwd: folder, encoding: "utf8", env: { ...process.env, MQTTCHECK_URL: "" } });
    assert.equal(status, code, `mqttcheck ${args.join(" ")}\n${stdout}${stderr}`);
  };
  const defects = (...names) => names.flatMap((name) => ["--defect", name]);

  mqttcheck(1, "run", ...selection, ...defects("dup-forwarded"), "--json", "before.json", "--write-baseline", "known.txt");
  mqttcheck(1, "run", ...selection, ...defects("dup-forwarded", "retain-empty-not-forwarded", "qos3-as-qos2"),
    "--policy", "qos0-offline=keep", "--baseline", "known.txt", "--json", "after.json", "--html", "report.html");
  mqttcheck(0, "compare", "--html", "two.html", "before.json", "after.json");

  const result = JSON.parse(readFileSync(join(folder, "after.json"), "utf8"));
  const attack = structuredClone(result);
  attack.broker.name = hostile;
  for (const finding of attack.findings) finding.id = finding.title = finding.observed = hostile;
  writeFileSync(join(folder, "hostile.json"), JSON.stringify(attack));
  mqttcheck(0, "report", "--html", "hostile.html", "hostile.json");

  const twenty = Array.from({ length: 20 }, (_, i) => `broker-${i + 1}.json`);
  twenty.forEach((name, i) => copyFileSync(join(folder, i % 2 ? "after.json" : "before.json"), join(folder, name)));
  mqttcheck(0, "compare", "--html", "twenty.html", ...twenty);

  mqttcheck(1, "client", "v5/4.3.3", ...defects("qos2-delivered-twice"), "--html", "client.html");
  const stored = ["mosquitto/mosquitto", "aedes/aedes", "nats/nats"].map((name) => join(repository, "brokers", name + ".json"));
  mqttcheck(0, "compare", "--html", "brokers.html", ...stored);

  const broker = spawn(program, ["serve", "--listen", "127.0.0.1:0"]);
  try {
    mqttcheck(0, "fuzz", await addressOf(broker), "--max-conversations", "5", "--timeout", "30s", "--html", "fuzz.html");
  } finally {
    broker.kill();
  }
  return result;
}

function addressOf(broker) {
  return new Promise((resolve, reject) => {
    let said = "";
    const listen = (chunk) => {
      const address = (said += chunk).match(/(127\.0\.0\.1:\d+)\s/);
      if (address) resolve("mqtt://" + address[1]);
    };
    broker.stdout.on("data", listen);
    broker.stderr.on("data", listen);
    broker.on("close", () => reject(new Error("mqttcheck serve ended: " + said)));
  });
}
