// SPDX-License-Identifier: Apache-2.0
import { timeAndAge } from "./clock.js";
import {
  badge,
  bytes,
  code,
  count,
  el,
  emptyPage,
  facts,
  heading,
  link,
  literal,
  note,
  pager,
  quiet,
  search,
  svg,
  table,
  time,
} from "./elements.js";
import { ailment, allProblems, diagnosis, isReady, problemsOf, survey } from "./health.js";
import { panel, poll } from "./panel.js";

/** @import { Child, Query } from "./elements.js" */
/** @import { Diagnosis, Group, Member, Survey } from "./health.js" */
/**
 * @typedef {{lock: string, holder: string, process: string | null, holds: boolean,
 *   since: string | null}} Claim
 * @typedef {{millis: number, rate: number | null, lag: number | null}} Sample
 *   An unknown figure is null.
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
  panel("Erasure", "erasure", survey, erasure),
  lockPanel({}),
  search("Locks", "locks", {}),
];

/** @param {Query} query */
export const locks = (query) => [
  heading(link("Cluster", "cluster"), "locks"),
  search("Locks", "locks", query),
  lockPanel(query),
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
        ["Process", said.process],
        ["Level held at", said.feature_level_hold !== "none" && said.feature_level_hold],
        ["Next level waits for", waitsFor !== "nothing" && waitsFor],
        ["Failure", said.failure !== "none" && said.failure],
        ["Last commit", time(said.last_commit)],
        ["Oldest snapshot", said.oldest_snapshot],
        ["Clock", time(said.clock)],
      ]),
      table(
        ["Group", "Role", "Leader", "#Log index"],
        groups
          .filter((group) => id in group.lags)
          .map((group) => [
            group.name,
            replica(group, member),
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
    ...survey.nodes.map((member) => replica(group, member)),
    count(group.committed),
  ]);
  return [
    el("div", { className: "tiles" }, ...survey.nodes.map(tile)),
    table(["Group", ...ids, "#Log index"], rows, "No node answers."),
    survey.omitted > 0 &&
      note(`The table and the plots leave out ${survey.omitted} groups; kv status lists all.`),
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
const state = (member) =>
  el(
    "span",
    {},
    /(^|, )drained,/.test(member.place) && badge("drained", "warn"),
    " ",
    readiness(member),
  );

/** @param {Member} member */
function readiness(member) {
  if (member.error) return badge("no answer", "bad");
  return isReady(member) ? badge("ready", "good") : badge("not ready", "warn");
}

/** @type {(member: Member) => [string, Child][]} */
function essentials(member) {
  const { address, place, facts: said } = member;
  const free = said.disk_free_bytes && `${bytes(Number(said.disk_free_bytes))} free`;
  return [
    ["Address", address],
    ["Placement", place],
    ["Disk", said.disk_low === "true" ? badge(`low ${free ?? ""}`, "bad") : free],
    ["Version", said.version],
    ["Level", said.feature_level],
    ["Reason", !isReady(member) && ailment(member)],
  ];
}

/** @type {(group: Group, member: Member) => Node | string} */
function replica(group, { id, error }) {
  const lag = group.lags[id];
  if (lag === undefined) return "";
  const votes = group.voters.includes(id);
  if (lag === null) return el("span", {}, !votes && "learner ", quiet("unknown"));
  if (group.leader === id) return badge("leader", "accent");
  const isKnown = !!group.leader && group.lags[group.leader] !== null;
  const [answering, silent] = votes ? ["follower ", "silent "] : ["learner ", "silent learner "];
  const role = error ? silent : answering;
  return el("span", {}, role, quiet(`lag ${isKnown ? count(lag) : "unknown"}`));
}

/** @param {Survey} survey */
function sample(survey) {
  const { millis, groups } = survey;
  if (previous && millis > previous.millis) {
    const before = new Map(previous.groups.map((group) => [group.name, group.committed]));
    const added = groups.map(({ name, committed }) =>
      Math.max(0, committed - (before.get(name) ?? committed)),
    );
    const isWhole = groups.length > 0 && groups.length === before.size;
    const total = added.reduce((a, b) => a + b, 0);
    const rate = isWhole ? (1000 * total) / (millis - previous.millis) : null;
    const lags = groups.flatMap((group) => Object.values(group.lags));
    const lag = isWhole && !lags.includes(null) ? Math.max(...lags.map(Number)) : null;
    samples = [
      ...samples.filter((old) => millis - old.millis <= PLOT_MILLIS),
      { millis, rate, lag },
    ];
  }
  previous = survey;
}

/** @param {number | null} value */
function amount(value) {
  if (value === null) return "unknown";
  return value < PLOT_HEIGHT
    ? value.toLocaleString("en", { maximumSignificantDigits: 2 })
    : count(value);
}

/** @type {(title: string, series: "rate" | "lag") => Node} */
function plot(title, series) {
  const last = samples.at(-1);
  const start = samples[0]?.millis ?? 0;
  const span = (last?.millis ?? 0) - start;
  const known = samples.flatMap((each) => each[series] ?? []);
  const peak = known.length ? Math.max(...known) : null;
  const steps = samples.map(({ millis, [series]: value }, i) => {
    if (value === null) return "";
    const followsGap = (samples[i - 1]?.[series] ?? null) === null;
    const y = 46 - (44 * value) / Math.max(peak ?? 0, PLOT_HEIGHT);
    return `${followsGap ? "M" : "L"}${(100 * (millis - start)) / (span || 1)},${y}`;
  });
  const label = peak !== null && known.length < samples.length ? "known peak" : "peak";
  return el(
    "figure",
    {},
    el("figcaption", {}, quiet(title), el("strong", {}, last ? amount(last[series]) : "")),
    svg(
      "svg",
      { viewBox: "0 0 100 48", preserveAspectRatio: "none", "aria-hidden": "true" },
      svg("path", { d: steps.join("") }),
    ),
    quiet(
      span ? `${label} ${amount(peak)} in the last ${count(span / 1000)} s` : "measuring\u2026",
    ),
  );
}

/** @param {Diagnosis} diagnosis */
function backups({ backups: found }) {
  const keeper = found.backup_keeper;
  if (!keeper) return [note("No node keeps backups.")];
  if (!found.backup_age) return [note("Unknown: no node that has answered keeps backups.")];
  /** @type {[string, Child]} */
  const keptBy = ["Keeper", ["none", "unknown"].includes(keeper) ? badge(keeper, "warn") : keeper];
  if (found.backup_age === "unknown") {
    const text = "No backup has been written, or no node can read one.";
    return [el("p", { className: "warn" }, text), facts([keptBy])];
  }
  return [
    facts([
      ["Restorable up to", timeAndAge(found.backup_newest)],
      ["Last full backup", timeAndAge(found.backup_full)],
      ["Oldest backup", timeAndAge(found.backup_oldest)],
      keptBy,
    ]),
  ];
}

/** @param {Survey} survey */
function erasure({ erasure: found }) {
  const before = found.erased_before ?? "unknown";
  const waitsFor = found.erasure_waits_for;
  return [
    facts([
      ["Deleted data is erased up to", before === "unknown" ? before : timeAndAge(before)],
      ["Waits for", waitsFor !== "nothing" && waitsFor],
    ]),
  ];
}

/** @param {Claim} claim its holder is a node, a client, or the candidate of an election */
function holder({ holder: name, process }) {
  const isNode = survey.value?.nodes.some(({ id }) => id === name);
  const own = name.startsWith(`${process} (`) ? name.slice(`${process} (`.length, -1) : name;
  return el(
    "div",
    { className: "holder" },
    isNode ? link(name, "node", { id: name }) : literal(own),
    " ",
    quiet(process ?? "unknown process"),
  );
}

/** @param {Query} query */
function lockPanel(query) {
  const ifNone = query.prefix ? "No lock with this prefix is held." : "No lock is held.";
  /** @param {{items: Claim[], next: string | null, isCut: boolean}} page */
  const list = ({ items, next, isCut }) => [
    table(
      ["Lock", "State", "Holder", "Since"],
      items.map((claim) => [
        code(claim.lock),
        claim.holds ? badge("holds", "accent") : badge("waits", "quiet"),
        holder(claim),
        timeAndAge(claim.since),
      ]),
      emptyPage(query, next, "locks", ifNone),
    ),
    isCut && note("More calls wait than are shown; kv locks list prints all."),
    pager("locks", query, next),
  ];
  return panel("Locks", "locks", poll("locks", query, locksPause), list);
}
