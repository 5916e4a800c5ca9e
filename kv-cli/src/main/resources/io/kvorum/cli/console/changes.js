// SPDX-License-Identifier: Apache-2.0
// Confirms a change of jobs, makes it, and reports what it did.
import { address, capital, count, el, note } from "./elements.js";
import { ask, CallError, noteChange, reason } from "./feed.js";
import { diagnosis } from "./health.js";

/** @import { Query } from "./elements.js" */
/**
 * @typedef {{items: string[], isCut?: boolean}} Ids
 * @typedef {{action: string, state: string, list: Query}} Change
 *   The state is the one that the page has shown. The list is shown afterwards.
 * @typedef {{changed: number, passed: number, left: number, trouble: string}} Result
 */

/** @type {Record<string, {effect: string, done: string}>} */
const ACTIONS = {
  retry: {
    effect: "A dead letter gets all its attempts again. A failing job runs now.",
    done: "Retried",
  },
  cancel: { effect: "It will be deleted, and will not run.", done: "Cancelled" },
  discard: { effect: "It will be deleted, with its payload and error.", done: "Discarded" },
};

const STATE_CHANGED = 409;
const REFUSALS = [400, 403, 503];

/** The report of a change, until the next view has shown it. */
let pending = { text: "", tone: "" };

export function outcome() {
  const { text, tone } = pending;
  pending = { text: "", tone: "" };
  return el("p", { id: "outcome", className: tone, role: "status" }, text || null);
}

/** @param {number} number */
const jobs = (number) => (number === 1 ? "1 job" : `${count(number)} jobs`);

/** @type {(label: string, subject: string, change: Change, choose: () => Promise<Ids>) => Node} */
export const button = (label, subject, change, choose) =>
  el("button", { onclick: () => confirmChange(subject, change, choose) }, `${label}\u2026`);

/** @type {(subject: string, change: Change, choose: () => Promise<Ids>) => void} */
function confirmChange(subject, change, choose) {
  const question = `${capital(change.action)} ${subject}?`;
  const progress = el("p", { role: "status" });
  const back = el("button", { onclick: () => dialog.close() }, "Back");
  const go = el("button", { className: "accent" }, `Yes, ${change.action}`);
  const dialog = el(
    "dialog",
    { ariaLabel: question, onclose: () => dialog.remove() },
    el("strong", {}, question),
    note(ACTIONS[change.action].effect),
    progress,
    el("div", { className: "bar" }, back, go),
  );
  go.onclick = async () => {
    const origin = location.hash;
    go.disabled = true;
    back.textContent = "Stop";
    let next = origin;
    try {
      const chosen = await choose();
      const result = await apply(change, chosen.items, (done) => {
        progress.textContent = `${count(done)} of ${jobs(chosen.items.length)}`;
        return dialog.isConnected;
      });
      pending = report(change, chosen, result);
      if (!result.trouble) next = address("queue", change.list);
    } catch (error) {
      pending = { text: `Nothing was changed: ${reason(error)}`, tone: "bad" };
    }
    noteChange();
    diagnosis.refresh();
    if (location.hash === origin) visit(next);
  };
  document.querySelector("main")?.append(dialog);
  dialog.showModal();
}

/**
 * Changes each job in a commit of its own. Only a failure, or the operator, ends the run early.
 * @type {(change: Change, ids: string[], goesOn: (done: number) => boolean) => Promise<Result>}
 */
async function apply({ action, state, list }, ids, goesOn) {
  const result = { changed: 0, passed: 0, left: ids.length, trouble: "" };
  for (const id of ids) {
    if (result.trouble || !goesOn(ids.length - result.left)) break;
    try {
      await ask(action, { queue: list.queue, id, state }, { method: "POST" });
      result.changed++;
    } catch (error) {
      const status = error instanceof CallError ? error.status : 0;
      if (status === STATE_CHANGED) {
        result.passed++;
      } else if (REFUSALS.includes(status)) {
        return { ...result, trouble: `The job ${id} was not changed: ${reason(error)}` };
      } else {
        result.trouble = `The outcome for the job ${id} is unknown: ${reason(error)}. Check its state before you try again.`;
      }
    }
    result.left--;
  }
  return result;
}

/** @type {(change: Change, chosen: Ids, result: Result) => {text: string, tone: string}} */
function report({ action }, { items, isCut }, { changed, passed, left, trouble }) {
  const subject = changed === 1 && items.length === 1 ? `the job ${items[0]}` : jobs(changed);
  const sentences = [
    (changed > 0 || !trouble) && `${ACTIONS[action].done} ${subject}.`,
    passed > 0 && `Passed over ${jobs(passed)}: running, or handled meanwhile.`,
    left > 0 && items.length > 1 && `Left ${jobs(left)} unchanged.`,
    isCut && "There are more; kv queues retry --failing takes all.",
    trouble,
  ];
  const tone = trouble ? "bad" : passed || left || isCut ? "warn" : "good";
  return { text: sentences.filter(Boolean).join(" "), tone };
}

/** @param {string} hash is shown anew if it is the present one */
function visit(hash) {
  if (location.hash === hash) dispatchEvent(new HashChangeEvent("hashchange"));
  else location.hash = hash;
}
