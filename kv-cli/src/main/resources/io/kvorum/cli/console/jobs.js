// SPDX-License-Identifier: Apache-2.0
import {
  address,
  badge,
  block,
  code,
  count,
  el,
  facts,
  heading,
  link,
  literal,
  lookup,
  note,
  pager,
  quiet,
  table,
  time,
} from "./elements.js";
import { ask, reason } from "./feed.js";
import { diagnosis, problemsOf } from "./health.js";
import { panel, poll } from "./panel.js";

/** @import { Child, Query } from "./elements.js" */
/** @import { Source } from "./feed.js" */
/**
 * @typedef {{value: number, isExact: boolean}} Count
 * @typedef {{name: string, depth: number, age: string, counts: Record<string, Count>,
 *   isClosed: boolean, isUnattended: boolean, keepsFailing: boolean}} Queue
 * @typedef {{name: string, jobs: number, heartbeat: string | null, isAlive: boolean}} Process
 * @typedef {{name: string, schedule: string, next: string, payload: string}} Recurring
 * @typedef {{status: Queue, workers: Process[], recurring: Recurring[]}} Overview
 * @typedef {{id: string, state: string, due: string, attempts: number, payload: string,
 *   error: string | null, frame: string | null, failedAt: string | null, failedOn: string | null,
 *   failingSince: string | null, worker: string | null, startedAt: string | null,
 *   orderingKey: string | null, headers: string | null, actions: string[]}} Job
 */

/** The states of jobs. A failing job is also in one of the next three. */
const TABS = ["failing", "waiting", "running", "delayed", "blocked", "dead"];

/** @type {Record<string, {effect: string, done: string}>} */
const ACTIONS = {
  retry: { effect: "A retried job runs again, with all its attempts.", done: "Retried" },
  cancel: { effect: "It will be deleted, and will not run.", done: "Cancelled" },
  discard: { effect: "It will be deleted, with its payload and error.", done: "Discarded" },
};

/** The result of a change, until the next list has shown it. */
let outcome = "";

const home = () => link("Jobs", "queues");

/** @param {string} word */
const capital = (word) => word.charAt(0).toUpperCase() + word.slice(1);

/** @type {(queue: Queue, tab: string) => Node | string} */
function tally({ counts, keepsFailing }, tab) {
  const { value, isExact } = counts[tab];
  const text = count(value) + (isExact ? "" : "+");
  const isAlarming = tab === "dead" ? value > 0 : tab === "failing" && keepsFailing;
  return isAlarming ? badge(text, "bad") : text;
}

/** @param {Queue} queue */
const marks = ({ isClosed, isUnattended, keepsFailing }) => [
  isClosed && badge("closed", "bad"),
  isUnattended && badge("no workers", "bad"),
  keepsFailing && badge("keeps failing", "bad"),
];

export function queues() {
  /** @param {{items: Queue[], isCut: boolean}} found */
  const list = ({ items, isCut }) => [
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
      "The store has no queues.",
    ),
    isCut && note("There may be more; kv queues list prints all."),
  ];
  return [heading("Jobs"), panel("Queues", "queues", poll("queues", {}), list)];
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
    workers.map((each) => [
      el("span", {}, literal(each.name), " ", !each.isAlive && badge("lost", "bad")),
      time(each.heartbeat),
      count(each.jobs),
    ]),
    "No process holds a job.",
  ),
  recurring.length > 0 &&
    table(
      ["Recurring job", "Schedule", "Next run", "Payload"],
      recurring.map((each) => [
        literal(each.name),
        each.schedule.replace(/^every PT(.*)/, (_, span) => `every ${span.toLowerCase()}`),
        time(each.next),
        code(each.payload),
      ]),
      "",
    ),
];

/** @param {Query} query */
export function queue(query) {
  const own = { queue: query.queue };
  /** @type {Source<Overview>} */
  const source = poll("queue", own);
  const parts = [
    heading(home(), query.queue),
    el("p", { id: "outcome", className: "good", role: "status" }, outcome || null),
    lookup("Job", [{ name: "id", placeholder: "id" }], "job", own),
    problemsOf("queue", query.queue),
    panel("Queue", "queue", source, overview),
  ];
  outcome = "";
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
  const retriable = items.filter((job) => job.actions.includes("retry")).map((job) => job.id);
  const ifEmpty = query.page ? "No more jobs." : `No job is ${query.state}.`;
  /** @param {Job} job */
  const name = ({ id }) => link(code(id), "job", { ...query, id });
  const isRunning = query.state === "running";
  return [
    retriable.length > 1 && el("p", {}, button("retry", retriable, query)),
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
    !!isCut && note("These have failed most often. The other tabs list all jobs."),
    pager("queue", query, next ?? null),
  ];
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
    const buttons = found.actions.map((action) =>
      button(action, [id], { state: found.state, ...list }),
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
    panel("Job", "job", poll("job", { queue: query.queue, id }), details),
  ];
}

/** @type {(action: string, ids: string[], list: Query) => Node} */
const button = (action, ids, list) =>
  el(
    "button",
    { onclick: () => confirmChange(action, ids, list) },
    `${capital(action)}${ids.length > 1 ? ` these ${ids.length} jobs` : ""}\u2026`,
  );

/**
 * Each job is changed in a commit of its own. After a failure, the button goes on with the rest.
 * @type {(action: string, ids: string[], list: Query) => void}
 */
function confirmChange(action, ids, list) {
  const subject = ids.length > 1 ? `${ids.length} jobs` : `the job "${ids[0]}"`;
  const question = `${capital(action)} ${subject}?`;
  const { effect, done } = ACTIONS[action];
  const refusal = el("p", { className: "bad", role: "alert" });
  const back = el("button", { onclick: () => dialog.close() }, "Back");
  const go = el(
    "button",
    { className: "accent" },
    `${capital(action)} the job${ids.length > 1 ? "s" : ""}`,
  );
  const dialog = el(
    "dialog",
    { ariaLabel: question },
    el("strong", {}, question),
    note(effect),
    refusal,
    el("div", { className: "bar" }, back, go),
  );
  dialog.onclose = () => dialog.remove();
  let changed = 0;
  go.onclick = async () => {
    go.disabled = true;
    try {
      for (; changed < ids.length && dialog.isConnected; changed++) {
        await ask(action, { queue: list.queue, id: ids[changed] }, { method: "POST" });
      }
      if (dialog.isConnected) {
        outcome = `${done} ${subject}.`;
        visit(address("queue", list));
      }
    } catch (error) {
      const before = changed ? `${done} ${changed} of ${subject}. At "${ids[changed]}": ` : "";
      refusal.textContent = before + reason(error);
      go.disabled = false;
    }
    diagnosis.refresh();
  };
  document.querySelector("main")?.append(dialog);
  dialog.showModal();
}

/** @param {string} hash is shown anew if it is the present one */
function visit(hash) {
  if (location.hash === hash) dispatchEvent(new HashChangeEvent("hashchange"));
  else location.hash = hash;
}
