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
  literal,
  note,
  quiet,
  svg,
  table,
  time,
} from "./elements.js";
import { ailment, allProblems, diagnosis, isReady, problemsOf, survey } from "./health.js";
import { panel, poll } from "./panel.js";

/** @import { Child, Query } from "./elements.js" */
/** @import { Diagnosis, Group, Member, Survey } from "./health.js" */
/**
 * @typedef {{lock: string, holder: string, holds: boolean, since: string}} Claim
 * @typedef {{millis: number, rate: number, lag: number}} Sample
 */

const PLOT_MILLIS = 120000;

/** The least value at the top of a plot, so that a trifle looks like one. */
const PLOT_HEIGHT = 10;

/** @type {Sample[]} */
let samples = [];
/** @type {Survey | undefined} */
let previous;

survey.watch(() => survey.value && sample(survey.value));

const locksPause = () => 15000;

export const cluster = () => [
  heading("Cluster"),
  allProblems(),
  panel("Nodes and groups", "nodes", survey, picture),
  panel("Backups", "backups", diagnosis, backups),
  panel("Locks", "locks", poll("locks", {}, locksPause), locks),
];

/** @param {Query} query */
export function node({ id }) {
  /** @param {Survey} found */
  function details({ nodes, groups }) {
    const member = nodes.find((each) => each.id === id);
    if (!member) return [note("The cluster has no such node.")];
    const said = member.facts;
    const waitsFor = said.feature_level_waits_for;
    return [
      facts([
        ["State", state(member)],
        ...essentials(member),
        ["Level held at", said.feature_level_hold !== "none" && said.feature_level_hold],
        ["Next level waits for", waitsFor !== "nothing" && waitsFor],
        ["Failure", said.failure !== "none" && said.failure],
        ["Last commit", time(said.last_commit)],
        ["Clock", time(said.clock)],
      ]),
      table(
        ["Group", "Role", "Leader", "#Log index"],
        groups
          .filter((group) => id in group.lags)
          .map((group) => [
            group.name,
            replica(group, id),
            group.leader ?? badge("no leader", "bad"),
            count(group.committed),
          ]),
        "No group is known.",
      ),
      note("kv status prints the whole report of a node."),
    ];
  }
  return [
    heading(link("Cluster", "cluster"), id),
    problemsOf("node", id),
    panel("Node", "node", survey, details),
  ];
}

/** @param {Survey} survey */
function picture(survey) {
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
const tile = (member) =>
  el(
    "div",
    {},
    el("h3", {}, link(member.id, "node", { id: member.id }), state(member)),
    facts(essentials(member)),
  );

/** @param {Member} member */
function state(member) {
  if (member.error) return badge("no answer", "bad");
  return isReady(member) ? badge("ready", "good") : badge("not ready", "warn");
}

/** @type {(member: Member) => [string, Child][]} */
function essentials(member) {
  const { address, error, facts: said } = member;
  const free = said.disk_free_bytes && `${bytes(Number(said.disk_free_bytes))} free`;
  return [
    ["Address", address],
    ["Disk", said.disk_low === "true" ? badge(`low ${free ?? ""}`, "bad") : free],
    ["Version", !error && (said.version ?? "0.5 or older")],
    ["Level", said.feature_level],
    ["Reason", !isReady(member) && ailment(member)],
  ];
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

/** @param {number} value */
const amount = (value) =>
  value < PLOT_HEIGHT ? value.toLocaleString("en", { maximumSignificantDigits: 2 }) : count(value);

/** @type {(title: string, series: "rate" | "lag") => Node} */
function plot(title, series) {
  const last = samples.at(-1);
  const start = samples[0]?.millis ?? 0;
  const span = (last?.millis ?? 0) - start;
  const peak = Math.max(0, ...samples.map((each) => each[series]));
  const points = samples.map(
    (each) =>
      `${(100 * (each.millis - start)) / (span || 1)},${46 - (44 * each[series]) / Math.max(peak, PLOT_HEIGHT)}`,
  );
  return el(
    "figure",
    {},
    el("figcaption", {}, quiet(title), el("strong", {}, last ? amount(last[series]) : "")),
    svg(
      "svg",
      { viewBox: "0 0 100 48", preserveAspectRatio: "none", "aria-hidden": "true" },
      svg("polyline", { points: points.join(" ") }),
    ),
    quiet(span ? `peak ${amount(peak)} in the last ${count(span / 1000)} s` : "measuring\u2026"),
  );
}

/** @param {Diagnosis} diagnosis */
function backups({ backups: found }) {
  if (!found.backup_keeper) return [note("No reachable node keeps backups.")];
  return [
    facts([
      ["Oldest backup", time(found.backup_oldest) ?? "unknown"],
      ["Restorable up to", `${found.backup_age} ago`],
      ["Age of the last full backup", found.backup_full_age],
      ["Keeper", found.backup_keeper === "none" ? badge("none", "warn") : found.backup_keeper],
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
      literal(claim.holder),
      time(claim.since),
    ]),
    "No lock is held.",
  ),
  isCut && note("There may be more; kv locks list prints all."),
];
