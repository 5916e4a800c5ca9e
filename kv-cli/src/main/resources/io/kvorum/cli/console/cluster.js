// SPDX-License-Identifier: Apache-2.0
import {
  badge,
  bytes,
  code,
  count,
  el,
  facts,
  heading,
  link,
  note,
  quiet,
  svg,
  table,
  time,
} from "./elements.js";
import { panel } from "./panel.js";

/** @import { Query } from "./elements.js" */
/**
 * @typedef {{id: string, address: string, error: string | null, facts: Query}} Member
 * @typedef {{name: string, leader: string | null, committed: number,
 *   lags: Record<string, number | null>}} Group
 * @typedef {{millis: number, nodes: Member[], groups: Group[], omitted: number}} Survey
 * @typedef {{lock: string, holder: string, holds: boolean, since: string}} Claim
 * @typedef {{millis: number, rate: number, lag: number}} Sample
 */

const PLOT_MILLIS = 120000;

/** @type {Sample[]} */
let samples = [];
/** @type {Survey | undefined} */
let previous;

/** @param {Survey} survey each group costs each of its nodes a call */
const surveyPause = (survey) => Math.max(4000, 1500 * survey.groups.length);

export const cluster = () => [
  heading("Cluster"),
  panel("Problems", "problems", {}, problems, () => 30000),
  panel("Nodes and groups", "nodes", {}, picture, surveyPause),
  panel("Backups", "backups", {}, backups, () => 60000),
  panel("Locks", "locks", {}, locks, () => 15000),
];

/** @param {Query} query */
export function node({ id }) {
  /** @param {Survey} survey */
  const report = (survey) => {
    const member = survey.nodes.find((each) => each.id === id);
    if (!member) return [note("The cluster has no such node.")];
    return [member.error ? note(member.error) : facts(Object.entries(member.facts))];
  };
  return [
    heading(link("Cluster", "cluster"), id),
    panel("Status", "nodes", {}, report, surveyPause),
  ];
}

/** @param {string[]} found */
const problems = (found) =>
  found.length
    ? found.map((text) => el("p", { className: "problem" }, text))
    : [el("p", { className: "good" }, "No problems found.")];

/** @param {Survey} survey */
function picture(survey) {
  sample(survey);
  const ids = survey.nodes.map((member) => member.id);
  const rows = survey.groups.map((group) => [
    el("span", {}, `${group.name} `, !group.leader && badge("no leader", "bad")),
    ...ids.map((id) => replica(group, id)),
    count(group.committed),
  ]);
  return [
    el("div", { className: "tiles" }, ...survey.nodes.map(tile)),
    table(["Group", ...ids, "#Log index"], rows, "No node answers."),
    survey.omitted > 0 && note(`kv status lists the other ${survey.omitted} groups.`),
    el(
      "div",
      { className: "tiles" },
      plot("Log entries committed per second", "rate"),
      plot("Largest lag, in entries", "lag"),
    ),
  ];
}

/** @param {Member} member */
function tile({ id, address, error, facts: said }) {
  const isReady = said.ready?.startsWith("yes");
  const state = error
    ? badge("no answer", "bad")
    : isReady
      ? badge("ready", "good")
      : badge("not ready", "warn");
  const free = said.disk_free_bytes && `${bytes(Number(said.disk_free_bytes))} free`;
  return el(
    "div",
    {},
    el("h3", {}, link(id, "node", { id }), state),
    facts([
      ["Address", address],
      ["Disk", said.disk_low === "true" ? badge(`low ${free ?? ""}`, "bad") : free],
      ["Version", !error && (said.version ?? "0.5 or older")],
      ["Level", said.feature_level],
      [
        "Reason",
        error?.split(`${address} `).at(-1) ?? (!isReady && said.ready?.replace("no: ", "")),
      ],
    ]),
  );
}

/** @type {(group: Group, id: string) => Node | string} */
function replica(group, id) {
  const lag = group.lags[id];
  if (lag === undefined) return "";
  if (lag === null) return quiet("unknown");
  if (group.leader === id) return badge("leader", "accent");
  return el("span", {}, "follower ", quiet(`lag ${count(lag)}`));
}

/** @param {Survey} survey */
function sample(survey) {
  const { millis, groups } = survey;
  if (previous && millis > previous.millis) {
    const before = new Map(previous.groups.map((group) => [group.name, group.committed]));
    const added = groups.map(({ name, committed }) =>
      Math.max(0, committed - (before.get(name) ?? committed)),
    );
    const rate = (1000 * added.reduce((a, b) => a + b, 0)) / (millis - previous.millis);
    const lag = Math.max(0, ...groups.flatMap((group) => Object.values(group.lags).map(Number)));
    samples = [
      ...samples.filter((old) => millis - old.millis <= PLOT_MILLIS),
      { millis, rate, lag },
    ];
  }
  previous = survey;
}

/** @type {(title: string, series: "rate" | "lag") => Node} */
function plot(title, series) {
  const last = samples.at(-1);
  const start = samples[0]?.millis ?? 0;
  const span = (last?.millis ?? 0) - start;
  const peak = Math.max(0, ...samples.map((each) => each[series]));
  const points = samples.map(
    (each) =>
      `${(100 * (each.millis - start)) / (span || 1)},${46 - (44 * each[series]) / (peak || 1)}`,
  );
  return el(
    "figure",
    {},
    el("figcaption", {}, quiet(title), el("strong", {}, last ? count(last[series]) : "")),
    svg(
      "svg",
      { viewBox: "0 0 100 48", preserveAspectRatio: "none", "aria-hidden": "true" },
      svg("polyline", { points: points.join(" ") }),
    ),
    quiet(span ? `peak ${count(peak)} in the last ${count(span / 1000)} s` : "measuring\u2026"),
  );
}

/** @param {Query} found */
function backups(found) {
  if (!found.backup_keeper) return [note("No reachable node keeps backups.")];
  return [
    facts([
      ["Oldest backup", time(found.backup_oldest) ?? "unknown"],
      ["Restorable up to", `${found.backup_age} ago; kv check finds gaps and damage`],
      ["Age of the last full backup", found.backup_full_age],
      ["Keeper", found.backup_keeper],
    ]),
  ];
}

/** @param {{items: Claim[], isCut: boolean}} found */
const locks = ({ items, isCut }) => [
  table(
    ["Lock", "State", "Process", "Since"],
    items.map((claim) => [
      code(claim.lock),
      claim.holds ? badge("holds", "accent") : badge("waits", "quiet"),
      claim.holder,
      time(claim.since),
    ]),
    "No lock is held.",
  ),
  isCut && note("There may be more; kv locks list prints all."),
];
