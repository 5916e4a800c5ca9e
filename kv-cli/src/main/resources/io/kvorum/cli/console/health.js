// SPDX-License-Identifier: Apache-2.0
// The nodes and the problems of the cluster, which the page follows on every view.
import { setClock } from "./clock.js";
import { badge, el, link, note } from "./elements.js";
import { Feed, Source } from "./feed.js";
import { panel } from "./panel.js";

/** @import { Query } from "./elements.js" */
/**
 * @typedef {{id: string, address: string, place: string, error: string | null,
 *   facts: Query}} Member
 *   Its place is in the words of kv status, such as "zone a, drained, votes in none".
 * @typedef {{name: string, leader: string | null, committed: number, voters: string[],
 *   lags: Record<string, number | null>}} Group
 * @typedef {{millis: number, clock: string | null, nodes: Member[], groups: Group[],
 *   omitted: number, erasure: Query}} Survey
 * @typedef {{label: string, view: string, query: Query}} Place
 * @typedef {{parts: string[], isCritical: boolean, place: Place | null}} Finding
 *   Its parts are prose and commands in turn. A finding without a place is about nodes.
 * @typedef {{problems: {items: Finding[], isCut: boolean}, unsearched: string,
 *   backups: Query}} Diagnosis
 * @typedef {{parts: string[], isCritical: boolean, places: Place[]}} Problem
 * @typedef {{problems: Problem[], doubt: string}} Health
 *   The doubt says why there may be more problems.
 */

/** @type {Place} */
const NODES = { label: "Nodes", view: "cluster", query: { section: "nodes" } };

/** @type {Feed<Survey>} each group costs each of its nodes a call */
export const survey = new Feed("nodes", {}, ({ groups }) => Math.max(4000, 1500 * groups.length));

/** @type {Feed<Diagnosis>} a problem of nodes may end without a change that the survey shows */
export const diagnosis = new Feed("problems", {}, ({ problems }) =>
  problems.items.some((each) => !each.place) ? 10000 : 30000,
);

/** @type {Source<Health>} */
const health = new Source();

/** @param {Member} member */
export const isReady = (member) => !!member.facts.ready?.startsWith("yes");

/** @param {Member} member why it is silent or not ready */
export const ailment = ({ address, error, facts }) =>
  error?.split(`${address} `).at(-1) ?? facts.ready?.replace("no: ", "");

/** @type {(parts: string[], id: string) => boolean} */
const mentions = (parts, id) =>
  parts
    .join("")
    .split(/[.,:;)]*(?:\s\(?|$)/)
    .includes(id);

/**
 * The problems that the survey shows. A diagnosis takes longer, and is made by a node, which may
 * reach more nodes than the console does.
 * @type {(survey: Survey, known: Finding[]) => Finding[]}
 */
function unexplained({ nodes, groups }, known) {
  const ofNodes = known.filter((each) => !each.place);
  const outages = groups.length
    ? groups.filter((group) => !group.leader).map(({ name }) => `Group ${name} has no leader.`)
    : ["No node answers the console."];
  const ailments = nodes
    .filter(({ id }) => !ofNodes.some(({ parts }) => mentions(parts, id)))
    .filter((member) => !isReady(member) || member.facts.disk_low === "true")
    .map((member) => {
      if (member.error) return `${member.id} does not answer the console at ${member.address}.`;
      if (isReady(member)) return `${member.id} is low on disk space.`;
      return `${member.id} is not ready: ${ailment(member)}.`;
    });
  const isOutageKnown = groups.length > 0 && ofNodes.some((each) => each.isCritical);
  return [
    ...(isOutageKnown ? [] : outages).map((text) => ({
      parts: [text],
      isCritical: true,
      place: null,
    })),
    ...ailments.map((text) => ({ parts: [text], isCritical: false, place: null })),
  ];
}

/** @type {(finding: Finding, nodes: Member[]) => Problem} */
function locate({ parts, isCritical, place }, nodes) {
  const named = nodes
    .filter(({ id }) => mentions(parts, id))
    .map(({ id }) => ({ label: id, view: "node", query: { id } }));
  return { parts, isCritical, places: place ? [place] : named.length ? named : [NODES] };
}

function doubt() {
  if (diagnosis.trouble) return `There may be other problems: ${diagnosis.trouble}`;
  if (!diagnosis.isCurrent) return "Examining the cluster\u2026";
  const unsearched = diagnosis.value?.unsearched;
  if (unsearched) return `Not all tables and queues were examined: ${unsearched}.`;
  return diagnosis.value?.problems.isCut ? "There are more; kv status lists all." : "";
}

let states = "";

function assess() {
  if (survey.trouble) {
    health.fail(survey.trouble);
  } else if (survey.value) {
    const { nodes, groups } = survey.value;
    const before = states;
    states = JSON.stringify([
      nodes.map((each) => [each.id, !each.error, isReady(each), each.facts.disk_low]),
      groups.map((each) => [each.name, each.leader]),
    ]);
    if (before && states !== before) diagnosis.refresh();
    const known = diagnosis.value?.problems.items ?? [];
    const problems = [...unexplained(survey.value, known), ...known]
      .sort((a, b) => Number(b.isCritical) - Number(a.isCritical))
      .map((each) => locate(each, nodes));
    health.publish(
      { problems, doubt: doubt() },
      diagnosis.isCurrent ? diagnosis.asOf : survey.asOf,
    );
  }
}

survey.watch(() => !survey.trouble && survey.value?.clock && setClock(survey.value.clock));
survey.watch(assess);
diagnosis.watch(assess);

/** @param {Problem} problem */
const tone = (problem) => (problem.isCritical ? "bad" : "warn");

/** @param {Problem} problem */
const severity = (problem) => (problem.isCritical ? "critical" : "warning");

/** @param {Problem} problem */
const line = (problem) =>
  el(
    "p",
    { className: "problem" },
    badge(severity(problem), tone(problem)),
    el("span", {}, ...problem.parts.map((part, i) => (i % 2 ? el("code", {}, part) : part))),
    el(
      "span",
      { className: "bar" },
      ...problem.places.map(({ label, view, query }) => link(label, view, query)),
    ),
  );

export const allProblems = () =>
  panel("Problems", "problems", health, ({ problems, doubt }) => [
    ...problems.map(line),
    doubt ? note(doubt) : !problems.length && el("p", { className: "good" }, "No problems found."),
  ]);

/**
 * The problems of one node, table or queue. The section is hidden while there are none.
 * @type {(view: string, name: string) => Node}
 */
export function problemsOf(view, name) {
  const section = panel("Problems", "problems", health, ({ problems }) =>
    problems
      .filter(({ places }) => places.some((place) => place.view === view && place.label === name))
      .map((problem) => line({ ...problem, places: [] })),
  );
  section.classList.add("optional");
  return section;
}

/** @param {Element} summary gets the number of problems, and the start of the most urgent one */
export function summarize(summary) {
  health.watch(() => {
    const { problems = [], doubt = "" } = health.value ?? {};
    const [first] = problems;
    if (health.trouble || !health.value || (doubt && !first)) {
      const { trouble } = health.trouble ? health : diagnosis;
      summary.replaceChildren(
        badge("state unknown", trouble ? "warn" : "quiet"),
        el("span", {}, trouble),
      );
    } else if (first) {
      const more = problems.length > 1 ? `, ${problems.length} problems` : "";
      summary.replaceChildren(
        badge(severity(first) + more, tone(first)),
        el("span", {}, first.parts[0].split(/(?<=\.) /)[0]),
      );
    } else {
      summary.replaceChildren(badge("no problems", "good"));
    }
  });
}
