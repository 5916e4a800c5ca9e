// SPDX-License-Identifier: Apache-2.0
// A section of the page that keeps itself up to date, and says so when it cannot.
import { el, note } from "./elements.js";
import { Feed } from "./feed.js";

/** @import { Child, Query } from "./elements.js" */
/** @import { Source } from "./feed.js" */

let view = new AbortController();

/** Ends the requests and the updates of all panels. */
export function closePanels() {
  view.abort();
  view = new AbortController();
}

/**
 * A feed that ends with the view. The function that renders it declares the type of its answers.
 * @param {string} call
 * @param {Query} query
 * @param {(answer: unknown, tookMillis: number) => number} pause by default, costly calls are rare
 * @returns {Feed<any>}
 */
export const poll = (
  call,
  query,
  pause = (_, took) => Math.min(Math.max(10000, 50 * took), 30000),
) => new Feed(call, query, pause, view.signal);

/**
 * @template T
 * @param {string} title
 * @param {string} id
 * @param {Source<T>} source
 * @param {(value: T) => Child[]} render
 */
export function panel(title, id, source, render) {
  const asOf = el("small", {});
  const notice = el("p", { className: "notice", role: "status" });
  const content = el("div", { className: "content" }, note("Loading\u2026"));
  const section = el("section", { id }, el("h2", {}, title, asOf), notice, content);
  let shown = "";

  function update() {
    const { value } = source;
    const json = JSON.stringify(value) ?? "";
    const isHeld = !!shown && json !== shown && isSelected(content);
    if (value !== undefined && !isHeld) {
      if (json !== shown) replace(content, render(value));
      shown = json;
      asOf.textContent = `as of ${source.asOf.toISOString().slice(11, 19)} UTC`;
    }
    const trouble = isHeld ? "this section is paused while you select its text" : source.trouble;
    const warning = trouble && `${shown ? "Out of date" : "Not available"}: ${trouble}`;
    section.classList.toggle("stale", !!trouble);
    if (notice.textContent !== warning) notice.textContent = warning;
    if (trouble && !shown) content.replaceChildren();
  }

  source.watch(update, view.signal);
  document.addEventListener("selectionchange", () => isSelected(section) || update(), {
    signal: view.signal,
  });
  return section;
}

/** @param {Node} part */
function isSelected(part) {
  const selection = getSelection();
  return selection?.type === "Range" && selection.containsNode(part, true);
}

/**
 * Keeps the keyboard's focus and the scroll positions.
 * @type {(content: HTMLElement, children: Child[]) => void}
 */
function replace(content, children) {
  const focused = content.querySelector(":focus");
  const offsets = [...content.querySelectorAll(".scroll")].map((each) => each.scrollLeft);
  content.replaceChildren(...el("div", {}, ...children).childNodes);
  content.querySelectorAll(".scroll").forEach((each, i) => {
    each.scrollLeft = offsets[i] ?? 0;
  });
  const successor = [...content.querySelectorAll("a, button")].find(
    (each) => each.textContent === focused?.textContent,
  );
  if (successor instanceof HTMLElement) successor.focus({ preventScroll: true });
}
