// SPDX-License-Identifier: Apache-2.0
// Shows the view that the fragment of the address names.
import * as cluster from "./cluster.js";
import * as data from "./data.js";
import { heading } from "./elements.js";
import * as jobs from "./jobs.js";
import { ask, closePanels } from "./panel.js";

/** @type {Record<string, (query: Record<string, string>) => Node[]>[]} as in the navigation */
const areas = [cluster, data, jobs];

function show() {
  const [name, query] = (location.hash.slice(1) || "cluster").split("?");
  const area = areas.find((views) => name in views);
  const parts = () => area?.[name](Object.fromEntries(new URLSearchParams(query)));
  closePanels();
  document.querySelector("main")?.replaceChildren(...(parts() ?? [heading("No such view")]));
  document.title = `${document.querySelector("h1")?.textContent} - Kvorum`;
  document.querySelectorAll("header a").forEach((tab, i) => {
    tab.ariaCurrent = areas[i] === area ? "page" : null;
  });
}

addEventListener("hashchange", () => {
  show();
  document.querySelector("main")?.focus({ preventScroll: true });
});
show();
document.getElementById("session")?.append(JSON.parse(await ask("session", {})));
