// Tabs, filters, links and keys of the report and the comparison. Go renders all content,
// and without this script the page shows all of it.
//
// The address holds the state: "#TAB?filter=value", or "#ID" of a finding or statement.

const $ = (selector, within = document) => within.querySelector(selector);
const $$ = (selector, within = document) => [...within.querySelectorAll(selector)];

const root = document.documentElement;
const tabs = $$("main > section");
const currentTab = () => $("main > section.on");
const shownItems = (tab) => $$(".item:not([hidden])", tab);
const findingOf = (item) => item.matches(".index li") ? document.getElementById($("a", item).hash.slice(1)) : null;

// Filters. A control named x keeps the items whose data-x, or that of their group, has one
// of its values or lies under it ("v5/3.3" under "v5"). The control q searches their text.

const texts = new Map();

function textOf(item) {
  if (!texts.has(item)) {
    const heading = item.closest(".group")?.querySelector("h3, .fold");
    const ids = [item.id, $("[id]", item)?.id].map((id) => id?.replace(/^s-(v\d+)-/, "$1/"));
    texts.set(item, [...ids, ...[item, findingOf(item), heading].map((e) => e?.textContent)].join(" ").toLowerCase());
  }
  return texts.get(item);
}

function filterOf(tab) {
  const filter = new Map();
  for (const [name, value] of new FormData($(".filters", tab) ?? undefined)) {
    if (value) filter.set(name, [...(filter.get(name) ?? []), value]);
  }
  return filter;
}

function matches(item, name, values) {
  if (name === "q") return values[0].toLowerCase().split(/\s+/).every((word) => textOf(item).includes(word));
  const own = item.closest(`[data-${name}]`)?.dataset[name] ?? "";
  return values.some((value) => own === value || own.startsWith(value + "/"));
}

function applyFilter(tab) {
  if (!$(".filters", tab)) return;
  const filter = filterOf(tab);
  const items = $$(".item", tab);
  for (const item of items) item.hidden = ![...filter].every(([name, values]) => matches(item, name, values));
  for (const group of $$(".group", tab)) {
    group.hidden = shownItems(group).length === 0;
    if (filter.has("q")) fold(group, true);
  }
  const shown = shownItems(tab);
  $(".none", tab).hidden = shown.length > 0;
  $("output", tab).textContent = filter.size ? `${shown.length} of ${items.length}` : "";
  $("[type=reset]", tab).hidden = filter.size === 0;
  if ($(".finding", tab) && !shown.some((item) => $("[aria-current]", item))) selectFinding(shown[0]);
}

function setFilter(tab, query) {
  const wanted = new URLSearchParams(query);
  for (const control of $$(".filters [name]", tab)) {
    const value = wanted.get(control.name) ?? "";
    if (control.type === "checkbox") control.checked = value.split(",").includes(control.value);
    else control.value = value;
  }
  applyFilter(tab);
}

function saveFilter(tab) {
  const query = new URLSearchParams([...filterOf(tab)].map(([name, values]) => [name, values.join(",")]));
  const readable = query.toString().replaceAll("%2C", ",").replaceAll("%2F", "/");
  history.replaceState(null, "", "#" + tab.id + (readable && "?" + readable));
}

// What is open.

function showTab(tab) {
  for (const other of tabs) other.classList.toggle("on", other === tab);
  for (const link of $$("nav a")) link.ariaCurrent = link.hash === "#" + tab.id ? "page" : null;
}

function selectFinding(selected) {
  for (const item of $$(".index li")) {
    $("a", item).ariaCurrent = item === selected ? "true" : null;
    findingOf(item).classList.toggle("on", item === selected);
  }
}

function fold(group, open) {
  group.classList.toggle("open", open);
  $(".fold", group)?.setAttribute("aria-expanded", open);
}

function reveal(target) {
  const tab = target.closest("main > section");
  const item = target.closest(".item") ?? $$(".index li").find((entry) => findingOf(entry) === target);
  showTab(tab);
  if (item?.hidden) setFilter(tab, "");
  if (target.closest(".group")) fold(target.closest(".group"), true);
  if (target.matches("details")) target.open = true;
  if (target.matches(".finding")) {
    selectFinding(item);
    item.scrollIntoView({ block: "nearest" });
    // Beside the list a finding is in view already, unless the reader has scrolled past its title.
    const { top, left } = target.getBoundingClientRect();
    if (top < $(".top").offsetHeight || left < item.getBoundingClientRect().right) target.scrollIntoView();
    target.focus({ preventScroll: true });
  } else {
    target.scrollIntoView({ block: target.offsetHeight > innerHeight ? "start" : "center", inline: "start" });
    (target.matches("details") ? $("summary", target) : target).focus({ preventScroll: true });
  }
}

function route() {
  const [id, query = ""] = location.hash.slice(1).split(/\?(.*)/s);
  const target = document.getElementById(id);
  if (target?.matches("main > section *")) {
    reveal(target);
    return;
  }
  const tab = tabs.includes(target) ? target : tabs[0];
  showTab(tab);
  setFilter(tab, query);
  scrollTo(0, 0);
}

// Copying.

// The link that downloads the issue text holds it in Base64.
function issueText(finding) {
  const bytes = atob($("[download$='.md']", finding).href.split(",")[1]);
  return new TextDecoder().decode(Uint8Array.from(bytes, (byte) => byte.charCodeAt(0)));
}

async function copy(button, text) {
  try {
    await navigator.clipboard.writeText(text);
    button.textContent = "Copied";
  } catch {
    button.textContent = "The browser blocked copying";
  }
}

function switchTheme() {
  const dark = root.dataset.theme ? root.dataset.theme === "dark" : matchMedia("(prefers-color-scheme: dark)").matches;
  root.dataset.theme = dark ? "light" : "dark";
}

function openAll(button) {
  const open = button.textContent === "Open all";
  for (const group of $$(".group", currentTab())) fold(group, open);
  button.textContent = open ? "Close all" : "Open all";
}

// Keys.

function step(by) {
  const tab = currentTab();
  if ($(".finding", tab)) {
    const links = shownItems(tab).map((item) => $("a", item));
    links[links.findIndex((link) => link.ariaCurrent) + by]?.click();
    return;
  }
  const stops = $$(".fold, .item summary", tab).filter((stop) => stop.checkVisibility());
  stops[Math.max(0, stops.indexOf(document.activeElement) + by)]?.focus();
}

function onKey(event) {
  if (event.ctrlKey || event.metaKey || event.altKey || $("#help").open || event.target.matches("select")) return;
  const search = $("[name=q]", currentTab());
  if (event.target === search) {
    if (event.key === "Escape") {
      search.value = "";
      search.dispatchEvent(new Event("input", { bubbles: true }));
      search.blur();
    }
    return;
  }
  const action = {
    "/": () => search?.focus(), j: () => step(1), k: () => step(-1), t: switchTheme, "?": () => $("#help").showModal(),
  }[event.key] ?? (/^[1-9]$/.test(event.key) && (() => $$("nav a")[event.key - 1]?.click()));
  if (action) {
    event.preventDefault();
    action();
  }
}

const clicks = {
  "#theme": switchTheme,
  "#help-button": () => $("#help").showModal(),
  "#open-all": openAll,
  ".section": (row) => fold(row.parentElement, !row.parentElement.matches(".open")),
  ".copy": (button) => copy(button, button.previousElementSibling.textContent),
  ".issue": (button) => copy(button, issueText(button.closest(".finding"))),
  "details[id]:not([open]) > summary": (summary) => history.replaceState(null, "", "#" + summary.parentElement.id),
  "a[href^='#']": (link, event) => {
    // The browser would scroll to the target before its tab is shown.
    if (event.ctrlKey || event.metaKey || event.shiftKey) return;
    event.preventDefault();
    if (link.hash !== location.hash) history.pushState(null, "", link.hash);
    route();
  },
};

document.addEventListener("click", (event) => {
  for (const [selector, action] of Object.entries(clicks)) {
    const element = event.target.closest(selector);
    if (element) action(element, event);
  }
});
for (const form of $$(".filters")) {
  const tab = form.closest("section");
  form.addEventListener("submit", (event) => event.preventDefault());
  form.addEventListener("input", () => {
    applyFilter(tab);
    saveFilter(tab);
  });
  form.addEventListener("reset", (event) => {
    event.preventDefault();
    setFilter(tab, "");
    saveFilter(tab);
  });
}
addEventListener("keydown", onKey);
addEventListener("hashchange", route);
tabs.forEach(applyFilter);
route();
