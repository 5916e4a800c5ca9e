// SPDX-License-Identifier: Apache-2.0
// Shows the view that the fragment of the address names.
import { updateAges } from "./clock.js";
import * as cluster from "./cluster.js";
import * as data from "./data.js";
import { heading } from "./elements.js";
import { ask } from "./feed.js";
import { summarize } from "./health.js";
import * as jobs from "./jobs.js";
import { closePanels } from "./panel.js";

/** @type {Record<string, (query: Record<string, string>) => Node[]>[]} as in the navigation */
const areas = [cluster, data, jobs];

const main = /** @type {HTMLElement} */ (document.querySelector("main"));

/** @type {Map<number, number>} how far each entry of the tab's history was scrolled */
const offsets = new Map();
let entry = 0;

function show() {
  const [name, parameters] = (location.hash.slice(1) || "cluster").split("?");
  const query = Object.fromEntries(new URLSearchParams(parameters));
  const area = areas.find((views) => name in views);
  offsets.set(entry, scrollY);
  closePanels();
  main.replaceChildren(...(area?.[name](query) ?? [heading("No such view")]));
  document.title = `${document.querySelector("h1")?.textContent} - Kvorum`;
  document.querySelectorAll("header nav a").forEach((tab, i) => {
    tab.ariaCurrent = areas[i] === area ? "page" : null;
  });
  if (!history.state) history.replaceState(Math.random(), "");
  entry = history.state;
  scrollBack(offsets.get(entry) ?? 0);
  if (query.section) document.getElementById(query.section)?.scrollIntoView();
  document.querySelector("#outcome:not(:empty)")?.scrollIntoView({ block: "end" });
}

/** @param {number} offset the view is still empty, so it gets the height in advance */
function scrollBack(offset) {
  main.style.minHeight = offset ? `${offset + innerHeight - main.offsetTop}px` : "";
  scrollTo(0, offset);
}

history.scrollRestoration = "manual";
addEventListener("hashchange", () => {
  show();
  main.focus({ preventScroll: true });
});
show();
setInterval(updateAges, 1000);
summarize(/** @type {Element} */ (document.getElementById("health")));
document.getElementById("session")?.append(await ask("session", {}));
