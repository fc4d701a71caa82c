// The pages as a reader uses them. The script of a page acts within the event that
// causes it, so no test waits for a time.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { pathToFileURL } from "node:url";
import axe from "axe-core";
import { launch } from "./browser.js";
import { hostile, makePages } from "./pages.js";

const desktop = { width: 1280, height: 800 };
const phone = { width: 375, height: 700 };

let folder, browser, result;

before(async () => {
  folder = mkdtempSync(join(tmpdir(), "mqttcheck-browser-"));
  result = await makePages(folder);
  browser = await launch();
});

after(async () => {
  await browser?.close();
  rmSync(folder, { recursive: true, force: true });
});

// visit gives a page to a test, and fails it if the page makes a request or logs an error,
// such as a breach of its Content Security Policy.
async function visit(address, options, use) {
  const context = await browser.newContext({ viewport: desktop, offline: true, ...options });
  try {
    context.setDefaultTimeout(120_000);
    const page = await context.newPage();
    const [name, hash] = address.split("#");
    const file = pathToFileURL(join(folder, name)).href;
    const complaints = [];
    page.on("request", (request) => request.url().split("#")[0] === file || complaints.push(request.url()));
    page.on("pageerror", (error) => complaints.push(error.message));
    page.on("console", (message) => message.type() === "error" && complaints.push(message.text()));
    await page.goto(hash ? `${file}#${hash}` : file);
    await use(page);
    assert.deepEqual(complaints, []);
  } finally {
    await context.close();
  }
}

const shown = (page, selector) => page.locator(selector).filter({ visible: true });
const shownIDs = (page, selector) => shown(page, selector).evaluateAll((all) => all.map((e) => e.id));
const hashOf = (page) => page.evaluate(() => location.hash);
const anchor = (statement) => "s-" + statement.replace("/", "-");
const findingOn = (statement) => result.findings.find((f) => f.statements.includes(statement));
const cardOn = (statement) => "f-" + findingOn(statement).id.replace(/[^\w.]|_/g, "-");
const tab = (page, name) => page.getByRole("navigation").getByRole("link", { name }).click();

const wrongPacket = "v5/MQTT-3.3.1-3";
const missingPacket = "v311/MQTT-3.3.1-10";
const malformedPacket = "v311/MQTT-3.3.1-4";

test("the report opens on the guarantees, whose titles lead to the findings", () => visit("report.html", {}, async (page) => {
  assert.deepEqual(await shownIDs(page, "section"), ["summary"]);
  assert.equal(await shown(page, ".verdict").count(), 2);
  assert.equal(await page.locator("#g-wills td").textContent(), "not tested");
  assert.match(await page.locator("#g-validation summary").textContent(), /only after a client has violated the protocol/);
  await page.locator("#g-retransmission").getByRole("link", { name: findingOn(wrongPacket).title }).click();
  assert.deepEqual(await shownIDs(page, ".finding"), [cardOn(wrongPacket)]);
  assert.match(await shown(page, ".finding .kind").textContent(), /with conforming clients/);
}));

test("the report of a client has the guarantees of a client", () => visit("client.html", { viewport: phone }, async (page) => {
  assert.equal(await page.locator("#g-retained").count(), 0);
  await page.locator("#g-qos2").getByRole("link", { name: "The client delivers a QoS 2 message twice" }).click();
  assert.match(await shown(page, ".finding .kind").textContent(), /with a conforming server/);
  assert.ok(await shown(page, ".seq .violation").count());
}));

for (const viewport of [desktop, phone]) {
  test(`a cell of the comparison leads to its findings, at ${viewport.width} pixels`, () => visit("brokers.html", { viewport }, async (page) => {
    assert.deepEqual(await shownIDs(page, "section"), ["guarantees"]);
    const cell = page.getByRole("row", { name: "Will Messages" }).getByRole("link").first();
    const failures = Number((await cell.textContent()).match(/^✗ (\d+)$/)[1]);
    await cell.click();
    const findings = page.locator(":focus");
    assert.equal(await findings.locator("b").textContent(), "mosquitto");
    assert.equal(await findings.locator("ul").first().locator(".fail").count(), failures);
    const { y } = await findings.boundingBox();
    assert.ok(y >= 0 && y < viewport.height, `the findings are at ${y}`);
  }));
}

test("the findings begin with a new failure, and each shows its marked events", () => visit("report.html#findings", {}, async (page) => {
  assert.equal(await shown(page, ".finding .kind .new").count(), 1);
  for (const [statement, role] of [[wrongPacket, "violation"], [missingPacket, "missing"], [malformedPacket, "trigger"]]) {
    await page.locator(`.index a[href="#${cardOn(statement)}"]`).click();
    assert.deepEqual(await shownIDs(page, ".finding"), [cardOn(statement)]);
    assert.equal(await shown(page, ".finding h3").textContent(), findingOn(statement).title);
    assert.ok(await shown(page, `.seq .${role}`).count(), `${statement} has no ${role}`);
  }
  assert.match((await shown(page, ".packet.trigger mark").allTextContents()).join("|"), /\b3[67]\|QoS 3/);
}));

test("arrows join the lifelines of their client and of the broker", () => visit(`report.html#${cardOn(wrongPacket)}`, {}, async (page) => {
  const misses = await shown(page, ".seq").evaluate((seq) => {
    const middle = (e) => e.getBoundingClientRect().x + e.getBoundingClientRect().width / 2;
    const lanes = [...seq.querySelectorAll(".lanes span")];
    return [...seq.querySelectorAll(".send p, .recv p")].map((arrow) => {
      const names = arrow.firstChild.textContent.slice(0, -2).toLowerCase().split(" → ");
      const [from, to] = names.map((name) => middle(lanes.find((lane) => lane.textContent.toLowerCase() === name)));
      const { left, right } = arrow.getBoundingClientRect();
      const pointsRight = getComputedStyle(arrow, "::after").borderLeftWidth === "9px";
      return Math.abs((pointsRight ? left : right) - from) + Math.abs((pointsRight ? right : left) - to);
    });
  });
  assert.ok(misses.length > 1 && Math.max(...misses) < 2, `off by ${misses} pixels`);
}));

test("findings are filtered by new, known and text", () => visit("report.html#findings", {}, async (page) => {
  await page.getByRole("checkbox", { name: "known" }).check();
  assert.deepEqual(await shownIDs(page, ".finding"), [cardOn(wrongPacket)]);
  assert.equal(await shown(page, ".index li").count(), result.findings.filter((f) => f.known).length);
  await page.getByRole("button", { name: "Clear" }).click();
  await page.getByRole("checkbox", { name: "new" }).check();
  assert.equal(await shown(page, ".index li").count(), result.findings.filter((f) => !f.known && f.severity === "failure").length);
  await page.getByRole("searchbox").fill(malformedPacket);
  assert.deepEqual(await shownIDs(page, ".finding"), [cardOn(malformedPacket)]);
  await page.getByRole("searchbox").fill("no such text");
  assert.deepEqual(await shownIDs(page, ".finding"), []);
  assert.equal(await shown(page, ".none").count(), 1);
}));

test("statements are filtered, and the address keeps the filter", () => visit("report.html#statements?verdict=fail&section=v5", {}, async (page) => {
  const failed = result.statements.filter((s) => s.verdict === "fail" && s.id.startsWith("v5/")).map((s) => anchor(s.id));
  assert.deepEqual((await shownIDs(page, ".st")).sort(), failed.sort());
  await shown(page, "[name=q]").fill(wrongPacket);
  assert.deepEqual(await shownIDs(page, ".st"), [anchor(wrongPacket)]);
  await shown(page, "[name=q]").fill("100% & a+b, c%2F");
  await page.reload();
  assert.equal(await shown(page, "[name=q]").inputValue(), "100% & a+b, c%2F");
  assert.ok(await page.locator("#statements [value=fail]").isChecked());
}));

test("links lead from a finding to its statement and back, past a filter", () => visit(`report.html#statements?verdict=pass`, {}, async (page) => {
  await tab(page, "Findings");
  await page.locator(`.index a[href="#${cardOn(missingPacket)}"]`).click();
  await shown(page, `.rules a[href="#${anchor(missingPacket)}"]`).click();
  assert.deepEqual(await shownIDs(page, ".st[open]"), [anchor(missingPacket)]);
  await shown(page, `.st a[href="#${cardOn(missingPacket)}"]`).click();
  assert.deepEqual(await shownIDs(page, ".finding"), [cardOn(missingPacket)]);
  await page.goBack();
  await shown(page, ".st[open]").waitFor();
}));

test("an address that names nothing opens the first tab", () => visit("report.html#s-%zz", {}, async (page) => {
  assert.deepEqual(await shownIDs(page, "section"), ["summary"]);
}));

test("the keyboard does it all", () => visit("report.html", {}, async (page) => {
  const cards = await page.locator(".finding").evaluateAll((all) => all.map((e) => e.id));
  await page.keyboard.type("2j");
  assert.deepEqual(await shownIDs(page, ".finding"), [cards[1]]);
  await page.keyboard.press("k");
  assert.deepEqual(await shownIDs(page, ".finding"), [cards[0]]);
  await page.keyboard.type(`3/${wrongPacket}`);
  assert.deepEqual(await shownIDs(page, ".st"), [anchor(wrongPacket)]);
  for (const key of ["Escape", "j", "j", "Enter"]) await page.keyboard.press(key);
  assert.equal(await hashOf(page), "#" + anchor(result.statements[1].id));
  assert.equal(await page.locator(".st[open]").count(), 1);
  await page.keyboard.type("t?");
  assert.equal(await page.locator("html").getAttribute("data-theme"), "dark");
  assert.ok(await page.getByRole("dialog").isVisible());
}));

test("a finding is copied as text, and downloaded for Wireshark", () =>
  visit(`report.html#${cardOn(wrongPacket)}`, { permissions: ["clipboard-read", "clipboard-write"] }, async (page) => {
    const finding = findingOn(wrongPacket);
    await page.getByRole("button", { name: "Copy as issue text" }).click();
    await page.getByRole("button", { name: "Copied" }).waitFor();
    const text = await page.evaluate(() => navigator.clipboard.readText());
    for (const part of [finding.title, finding.command, finding.links[wrongPacket], "> violation", "CONNECT MQTT"]) assert.ok(text.includes(part), `no ${part} in\n${text}`);

    const save = async (name) => (await Promise.all([page.waitForEvent("download"), page.getByRole("link", { name }).click()]))[0];
    assert.equal(readFileSync(await (await save(".md")).path(), "utf8"), text);

    const download = await save(".pcapng");
    assert.match(download.suggestedFilename(), /\.pcapng$/);
    const marked = execFileSync("tshark", ["-n", "-r", await download.path(), "-Y", 'frame.comment contains "VIOLATION"',
      "-T", "fields", "-e", "tcp.srcport", "-e", "mqtt.msgtype", "-e", "mqtt.dupflag"], { encoding: "utf8", stdio: "pipe" });
    assert.match(marked, /^1883\t3\t(1|True)\n/);
  }));

test("what a broker sent stays text", () => visit("hostile.html", {}, async (page) => {
  assert.equal(await page.locator("h1").textContent(), `${hostile} (the embedded reference broker)`);
  await shown(page, ".guarantees a").first().click();
  assert.equal(await shown(page, ".finding h3").textContent(), hostile);
  assert.equal(await page.locator("img").count(), 0);
}));

test("without its script the report shows everything", () => visit("report.html", { javaScriptEnabled: false }, async (page) => {
  assert.equal(await shown(page, "section").count(), await page.locator("nav a").count());
  assert.equal(await shown(page, ".finding").count(), result.findings.length);
}));

test("two results lead to what changed, which links into the heat map", () => visit("two.html", {}, async (page) => {
  await page.getByRole("link", { name: "See the changes" }).click();
  const changed = await shown(page, ".rules a").allTextContents();
  assert.ok(changed.includes(malformedPacket) && !changed.includes(wrongPacket), String(changed));
  await page.getByRole("link", { name: malformedPacket }).click();
  assert.deepEqual(await shownIDs(page, "details[open]"), [anchor(malformedPacket)]);
  assert.equal(await shown(page, "tr:has(details[open]) td").last().getAttribute("title"), "fail");
  await tab(page, "Behaviour");
  await page.getByRole("checkbox", { name: "Only differences" }).check();
  assert.deepEqual(await shown(page, ".item:has-text('qos0-offline') td").allTextContents(), ["A", "B"]);
}));

test("a section of the heat map opens into its statements", () => visit("twenty.html#statements", {}, async (page) => {
  assert.equal(await shown(page, "thead .tag:text-is('partial')").count(), 20);
  assert.deepEqual(await shownIDs(page, "details"), []);
  await page.getByRole("checkbox", { name: "Only violated" }).check();
  await page.getByRole("button", { name: "MQTT 5.0 3.3 PUBLISH" }).click();
  const violated = result.statements.filter((s) => s.verdict === "fail" && s.id.startsWith("v5/") && /^3\.3(\.|$)/.test(s.section));
  assert.deepEqual(await shownIDs(page, "details"), violated.map((s) => anchor(s.id)));
  await page.getByRole("searchbox").fill(missingPacket);
  assert.deepEqual(await shownIDs(page, "details"), [anchor(missingPacket)]);
}));

test("names stay in view while the heat map scrolls on a phone", () => visit("twenty.html#statements", { viewport: phone }, async (page) => {
  const inView = await shown(page, ".matrix").evaluate((matrix) => {
    matrix.scrollIntoView();
    matrix.scrollTo(matrix.scrollWidth, matrix.scrollHeight);
    return [matrix.querySelector("thead th:last-child"), matrix.querySelector("tbody:last-child th")].map((cell) => {
      const { x, y, width, height } = cell.getBoundingClientRect();
      return matrix.scrollTop > 0 && matrix.scrollLeft > 0 && cell.contains(document.elementFromPoint(x + width / 2, y + height / 2));
    });
  });
  assert.deepEqual(inView, [true, true]);
}));

const states = {
  "report.html": () => [wrongPacket, missingPacket].map(cardOn).concat("summary", anchor(malformedPacket), "features", "behaviour", "run"),
  "client.html": () => ["summary", "findings"],
  "brokers.html": () => ["guarantees"],
  "two.html": () => ["guarantees", "changes", anchor(malformedPacket), "features", "behaviour", "results"],
  "fuzz.html": () => ["", "run"],
};

for (const [name, hashes] of Object.entries(states)) {
  for (const [colorScheme, viewport] of [["light", desktop], ["dark", phone]]) {
    test(`${name} is accessible and fits, ${colorScheme} at ${viewport.width} pixels`, () => visit(name, { colorScheme, viewport }, async (page) => {
      // axe-core takes seconds for a thousand rows that are all alike.
      await page.locator(".group:not([data-section='v311/3.3'])").evaluateAll((groups) => groups.forEach((group) => group.remove()));
      await page.evaluate(axe.source);
      for (const hash of hashes()) {
        const faults = await page.evaluate(async (to) => {
          history.replaceState(null, "", "#" + to);
          dispatchEvent(new Event("hashchange"));
          const { violations } = await window.axe.run({ resultTypes: ["violations"], preload: false });
          const { scrollWidth, clientWidth } = document.documentElement;
          return violations.map((v) => `${v.id}: ${v.nodes[0].html} ${v.nodes[0].failureSummary}`).concat(scrollWidth > clientWidth ? "wider than the screen" : []);
        }, hash);
        assert.deepEqual(faults, [], `#${hash}`);
      }
    }));
  }
}
