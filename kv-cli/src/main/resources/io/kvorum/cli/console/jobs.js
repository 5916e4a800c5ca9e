// SPDX-License-Identifier: Apache-2.0
import { button, outcome } from "./changes.js";
import {
  address,
  badge,
  block,
  capital,
  code,
  count,
  el,
  emptyPage,
  facts,
  heading,
  link,
  literal,
  lookup,
  note,
  pager,
  quiet,
  search,
  table,
  time,
} from "./elements.js";
import { ask } from "./feed.js";
import { problemsOf } from "./health.js";
import { panel, poll } from "./panel.js";

/** @import { Child, Query } from "./elements.js" */
/** @import { Source } from "./feed.js" */
/**
 * @typedef {{value: number, isExact: boolean}} Count
 * @typedef {{name: string, depth: number, age: string, counts: Record<string, Count>,
 *   isClosed: boolean, isUnattended: boolean, keepsFailing: boolean}} Queue
 * @typedef {{name: string, jobs: number, heartbeat: string | null, isAlive: boolean}} Process
 * @typedef {{name: string, schedule: string, next: string, payload: string}} Recurring
 * @typedef {{status: Queue, workers: {items: Process[], isCut: boolean},
 *   recurring: {items: Recurring[], isCut: boolean}}} Overview
 * @typedef {{id: string, state: string, due: string, attempts: number, payload: string,
 *   error: string | null, frame: string | null, failedAt: string | null, failedOn: string | null,
 *   failingSince: string | null, worker: string | null, startedAt: string | null,
 *   orderingKey: string | null, headers: string | null, actions: string[]}} Job
 */

/** The states of jobs. A failing job is also in one of the next three. */
const TABS = ["failing", "waiting", "running", "delayed", "blocked", "dead"];

const home = () => link("Jobs", "queues");

/** @type {(queue: Queue, tab: string) => Node | string} */
function tally({ counts, keepsFailing }, tab) {
  const { value, isExact } = counts[tab];
  if (!value && !isExact) return "?";
  const text = count(value) + (isExact ? "" : "+");
  const isAlarming = tab === "dead" ? value > 0 : tab === "failing" && keepsFailing;
  return isAlarming ? badge(text, "bad") : text;
}

/** @param {Queue} queue */
const marks = ({ counts, isClosed, isUnattended, keepsFailing }) => [
  counts.dead.value > 0 && badge("dead letters", "bad"),
  isClosed && badge("closed", "bad"),
  isUnattended && badge("no workers", "bad"),
  keepsFailing && badge("keeps failing", "bad"),
];

/** @param {Query} query */
export function queues(query) {
  const ifNone = query.prefix ? "No queue has this prefix." : "The store has no queues.";
  /** @param {{items: Queue[], next: string | null}} page */
  const list = ({ items, next }) => [
    table(
      ["Queue", ...TABS.map((tab) => `#${capital(tab)}`), "#Age"],
      items.map((each) => [
        el(
          "span",
          { className: "bar" },
          link(each.name, "queue", { queue: each.name }),
          ...marks(each),
        ),
        ...TABS.map((state) =>
          each.counts[state].value
            ? link(tally(each, state), "queue", { queue: each.name, state })
            : tally(each, state),
        ),
        each.age,
      ]),
      emptyPage(query, next, "queues", ifNone),
    ),
    pager("queues", query, next),
  ];
  return [
    heading("Jobs"),
    search("Queues", "queues", query),
    panel("Queues", "queues", poll("queues", query), list),
  ];
}

/** @param {Overview} queue */
const overview = ({ status, workers, recurring }) => [
  el(
    "p",
    { className: "bar" },
    el("span", {}, quiet("Depth "), count(status.depth)),
    el("span", {}, quiet("Age "), status.age),
    ...marks(status),
  ),
  table(
    ["Worker process", "Last heartbeat", "#Jobs"],
    workers.items.map((each) => [
      el("span", {}, literal(each.name), " ", !each.isAlive && badge("lost", "bad")),
      time(each.heartbeat),
      count(each.jobs),
    ]),
    "No process holds a job.",
  ),
  recurring.items.length > 0 &&
    table(
      ["Recurring job", "Schedule", "Next run", "Payload"],
      recurring.items.map((each) => [
        literal(each.name),
        each.schedule.replace(/^every PT(.*)/, (_, span) => `every ${span.toLowerCase()}`),
        time(each.next),
        code(each.payload),
      ]),
      "",
    ),
  (workers.isCut || recurring.isCut) && note("There are more; kv queues show prints all."),
];

/** @param {Query} query */
export function queue(query) {
  const own = { queue: query.queue };
  /** @type {Source<Overview>} */
  const source = poll("queue", own);
  const parts = [
    heading(home(), query.queue),
    outcome(),
    lookup("Job", [{ name: "id", placeholder: "id" }], "job", own),
    problemsOf("queue", query.queue),
    panel("Queue", "queue", source, overview),
  ];
  if (query.state) {
    const list = panel(`${capital(query.state)} jobs`, "jobs", poll("jobs", query), (page) =>
      jobList(query, page),
    );
    return [...parts, tabs(query, source), list];
  }
  source.watch(() => {
    const counts = source.value?.status.counts;
    if (counts && !source.trouble) {
      const state = TABS.find((tab) => counts[tab].value > 0) ?? "waiting";
      location.replace(address("queue", { ...own, state }));
    }
  });
  return parts;
}

/** @type {(query: Query, source: Source<Overview>) => Node} */
function tabs({ queue, state }, source) {
  const links = TABS.map((tab) => {
    const number = el("span", {});
    source.watch(() =>
      number.replaceChildren(
        source.value && !source.trouble ? tally(source.value.status, tab) : "",
      ),
    );
    const href = address("queue", { queue, state: tab });
    return el(
      "a",
      { href, ariaCurrent: tab === state ? "page" : null },
      `${capital(tab)} `,
      number,
    );
  });
  return el("nav", { id: "states", ariaLabel: "States" }, ...links);
}

/** @type {(query: Query, page: {items: Job[], next?: string, isCut?: boolean}) => Child[]} */
function jobList(query, { items, next, isCut }) {
  const ifEmpty = isCut
    ? "None was found, but too many jobs are blocked to rule them out."
    : emptyPage(query, next ?? null, "jobs", `No job is ${query.state}.`);
  /** @param {Job} job */
  const name = ({ id }) => link(code(id), "job", { ...query, id });
  const isRunning = query.state === "running";
  return [
    retryMany(query, items),
    items.some((job) => job.error)
      ? table(
          ["Job", "Last error"],
          items.map((job) => [lines(name(job), code(job.payload), ...progress(job)), failure(job)]),
          ifEmpty,
        )
      : table(
          ["Job", ...(isRunning ? ["Started", "Process"] : ["Due"]), "Payload"],
          items.map((job) => [
            name(job),
            ...(isRunning ? [time(job.startedAt), job.worker] : [time(job.due)]),
            code(job.payload),
          ]),
          ifEmpty,
        ),
    !!isCut &&
      items.length > 0 &&
      note("There may be more: too many jobs are blocked to rule them out."),
    pager("queue", query, next ?? null),
  ];
}

/** @type {(list: Query, shown: Job[]) => Child} */
function retryMany(list, shown) {
  const { queue, state } = list;
  const items = shown.filter((job) => job.actions.includes("retry")).map((job) => job.id);
  const change = { action: "retry", state, list };
  if (state === "failing" && items.length > 0) {
    const choose = () => ask("failing", { queue });
    return el("p", {}, button("Retry all now", "all failing jobs", change, choose));
  }
  const subject = `these ${items.length} jobs`;
  return (
    state === "dead" &&
    items.length > 1 &&
    el(
      "p",
      {},
      button(`Retry ${subject}`, subject, change, async () => ({ items })),
    )
  );
}

/** @param {Child[]} parts */
const lines = (...parts) =>
  el("div", { className: "lines" }, ...parts.map((part) => part && el("div", {}, part)));

/** @param {string | null} instant */
const moment = (instant) => el("time", {}, time(instant));

/** @param {Job} job a worker before 0.7 leaves only the error, and the time of a dead letter */
const failure = ({ error, frame, failedAt, failedOn, failingSince }) =>
  el(
    "div",
    { className: "failure" },
    error && el("div", {}, error),
    frame && el("code", {}, `at\u00a0${frame}`),
    el(
      "div",
      { className: "quiet" },
      failedAt && moment(failedAt),
      failedOn && ` on ${failedOn}`,
      ...(failingSince !== failedAt && failingSince
        ? ["; failing since ", moment(failingSince)]
        : []),
    ),
  );

/** @param {Job} job */
const progress = ({ state, attempts, due, startedAt, worker }) =>
  [
    attempts > 0 && `${count(attempts)} failed ${attempts > 1 ? "attempts" : "attempt"}`,
    state !== "running" && state !== "dead" && `due ${time(due)}`,
    startedAt && `started ${time(startedAt)}`,
    worker && `runs on ${worker}`,
  ].map((text) => text && quiet(text));

/** @param {Query} query also names the list that has led here */
export function job(query) {
  const { id = "", ...list } = query;
  /** @param {Job | null} found */
  function details(found) {
    if (!found) return [note("There is no such job. A completed job leaves no record.")];
    const { state } = found;
    const buttons = found.actions.map((action) =>
      button(
        capital(action),
        `the job ${found.id}`,
        { action, state, list: { state, ...list } },
        async () => ({ items: [found.id] }),
      ),
    );
    return [
      facts([
        ["State", badge(found.state, found.state === "dead" ? "bad" : "accent")],
        ["Last error", found.error && block(found.error)],
        ["Thrown at", found.frame && block(found.frame)],
        ["Failed at", time(found.failedAt)],
        ["Failed on", found.failedOn],
        ["Failing since", time(found.failingSince)],
        ["Attempts", count(found.attempts)],
        ["Due", time(found.due)],
        ["Started at", time(found.startedAt)],
        ["Worker process", found.worker],
        ["Ordering key", found.orderingKey && block(found.orderingKey)],
        ["Headers", found.headers && block(found.headers)],
        ["Payload", block(found.payload)],
      ]),
      el("p", { className: "bar" }, ...buttons),
    ];
  }
  return [
    heading(home(), link(query.queue, "queue", list), id),
    outcome(),
    panel("Job", "job", poll("job", { queue: query.queue, id }), details),
  ];
}
