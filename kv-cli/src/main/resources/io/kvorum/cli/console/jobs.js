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
  lookup,
  note,
  pager,
  table,
  time,
} from "./elements.js";
import { ask, panel, reason } from "./panel.js";

/** @import { Query } from "./elements.js" */
/**
 * @typedef {{name: string, depth: number, running: number, dead: number, age: string,
 *   workers: number, isUnattended: boolean}} Queue
 * @typedef {{id: string, jobs: number, heartbeat: string | null, isAlive: boolean}} Process
 * @typedef {{name: string, schedule: string, next: string, payload: string}} Recurring
 * @typedef {{id: string, state: string, due: string, attempts: number, payload: string,
 *   error: string | null, worker: string | null, orderingKey: string | null,
 *   headers: string | null, actions: string[]}} Job
 */

const STATES = ["waiting", "running", "delayed", "blocked", "dead"];

/** @type {Query} */
const EFFECTS = {
  retry: "It will run again, with all its attempts.",
  cancel: "It will be deleted, and will not run.",
  discard: "It will be deleted, with its payload and error.",
};

const home = () => link("Jobs", "queues");

/** @param {string} word */
const capital = (word) => word.charAt(0).toUpperCase() + word.slice(1);

/** @param {Queue[]} all */
const summary = (all) =>
  table(
    ["Queue", "#Depth", "#Running", "#Age", "#Busy processes", "#Dead letters"],
    all.map(({ name, depth, running, age, workers, dead, isUnattended }) => [
      link(name, "queue", { queue: name }),
      count(depth),
      count(running),
      age,
      isUnattended ? badge("no workers", "bad") : count(workers),
      dead ? link(badge(count(dead), "bad"), "queue", { queue: name, state: "dead" }) : "0",
    ]),
    "The store has no queues.",
  );

export function queues() {
  /** @param {{items: Queue[], isCut: boolean}} found */
  const list = ({ items, isCut }) => [
    summary(items),
    isCut && note("There may be more; kv queues list prints all."),
  ];
  return [heading("Jobs"), panel("Queues", "queues", {}, list)];
}

/** @param {{status: Queue, workers: Process[], recurring: Recurring[]}} queue */
const overview = ({ status, workers, recurring }) => [
  summary([status]),
  table(
    ["Worker process", "Last heartbeat", "#Jobs"],
    workers.map((each) => [
      el("span", {}, code(each.id), " ", !each.isAlive && badge("lost", "bad")),
      time(each.heartbeat),
      count(each.jobs),
    ]),
    "No process holds a job.",
  ),
  recurring.length > 0 &&
    table(
      ["Recurring job", "Schedule", "Next run", "Payload"],
      recurring.map((each) => [
        each.name,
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
  const state = query.state ?? "waiting";
  const tabs = STATES.map((each) =>
    el(
      "a",
      {
        href: address("queue", { ...own, state: each }),
        ariaCurrent: each === state ? "page" : null,
      },
      capital(each),
    ),
  );
  /** @param {{items: Job[], next: string | null}} page */
  const list = ({ items, next }) => [
    table(
      ["Job", "Due", "#Attempts", "Payload", "Last error"],
      items.map(({ id, due, attempts, payload, error }) => [
        link(code(id), "job", { ...own, id }),
        time(due),
        count(attempts),
        code(payload),
        error,
      ]),
      `No job is ${state}.`,
    ),
    pager("queue", query, next),
  ];
  return [
    heading(home(), query.queue),
    panel("Queue", "queue", own, overview),
    el("nav", { ariaLabel: "States" }, ...tabs),
    panel(`${capital(state)} jobs`, "jobs", { ...query, state }, list),
    lookup("Job", [{ name: "id", placeholder: "id" }], "job", own),
  ];
}

/** @param {Query} query */
export function job(query) {
  /** @param {Job | null} found */
  function details(found) {
    if (!found) return [note("There is no such job. A completed job leaves no record.")];
    const buttons = found.actions.map((action) =>
      el(
        "button",
        { onclick: () => confirmChange(action, query.queue, found) },
        `${capital(action)}\u2026`,
      ),
    );
    return [
      facts([
        ["State", badge(found.state, found.state === "dead" ? "bad" : "accent")],
        ["Due", time(found.due)],
        ["Attempts", count(found.attempts)],
        ["Worker process", found.worker],
        ["Ordering key", found.orderingKey],
        ["Headers", found.headers && block(found.headers)],
        ["Payload", block(found.payload)],
        ["Last error", found.error && block(found.error)],
      ]),
      el("p", { className: "bar" }, ...buttons),
    ];
  }
  return [
    heading(home(), link(query.queue, "queue", { queue: query.queue }), query.id ?? ""),
    panel("Job", "job", query, details),
  ];
}

/** @type {(action: string, queue: string, job: Job) => void} */
function confirmChange(action, queue, { id, state }) {
  const question = `${capital(action)} the job "${id}"?`;
  const failure = el("p", { className: "bad", role: "alert" });
  const back = el("button", { onclick: () => dialog.close() }, "Back");
  const go = el("button", { className: "accent" }, `${capital(action)} the job`);
  const dialog = el(
    "dialog",
    { ariaLabel: question },
    el("strong", {}, question),
    note(EFFECTS[action]),
    failure,
    el("div", { className: "bar" }, back, go),
  );
  dialog.onclose = () => dialog.remove();
  go.onclick = async () => {
    go.disabled = true;
    try {
      await ask(action, { queue, id }, { method: "POST" });
      location.hash = address("queue", { queue, state });
    } catch (error) {
      failure.textContent = reason(error);
    }
  };
  document.querySelector("main")?.append(dialog);
  dialog.showModal();
}
