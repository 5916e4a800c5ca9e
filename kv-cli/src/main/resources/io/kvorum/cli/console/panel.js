// SPDX-License-Identifier: Apache-2.0
// A section of the page that keeps itself up to date, and says so when it cannot.
import { el, note } from "./elements.js";

/** @import { Child, Query } from "./elements.js" */

const RETRY_MILLIS = 2000;
const OVERDUE_MILLIS = 6000;
const TIMEOUT_MILLIS = 60000;

let view = new AbortController();

/** Ends the requests of all panels. */
export function closePanels() {
  view.abort();
  view = new AbortController();
}

/**
 * @param {string} call
 * @param {Query} query
 * @param {RequestInit} options
 */
export async function ask(call, query, options = {}) {
  const limits = [AbortSignal.timeout(TIMEOUT_MILLIS), ...(options.signal ? [options.signal] : [])];
  const url = `api/${call}?${new URLSearchParams(query)}`;
  const response = await fetch(url, { ...options, signal: AbortSignal.any(limits) }).catch(() => {
    throw new Error("kv console does not answer");
  });
  const text = await response.text();
  if (!response.ok) throw new Error(text);
  return text;
}

/** @param {unknown} error */
export const reason = (error) => (error instanceof Error ? error.message : String(error));

/**
 * @template T
 * @param {string} title
 * @param {string} call
 * @param {Query} query
 * @param {(answer: T) => Child[]} render
 * @param {(answer: T, tookMillis: number) => number} pause by default, costly calls are rare
 */
export function panel(
  title,
  call,
  query,
  render,
  pause = (_, took) => Math.min(Math.max(10000, 50 * took), 30000),
) {
  const { signal } = view;
  const asOf = el("small", {});
  const notice = el("p", { className: "notice", role: "status" });
  const content = el("div", { className: "content" }, note("Loading\u2026"));
  const section = el("section", { id: call }, el("h2", {}, title, asOf), notice, content);
  let shown = "";

  /** @param {string} why empty if the content is fresh */
  function markStale(why) {
    section.classList.toggle("stale", !!why);
    notice.textContent = why && `${shown ? "Out of date" : "Not available"}: ${why}`;
    if (why && !shown) content.replaceChildren();
  }

  async function refresh() {
    if (signal.aborted) return;
    let next = RETRY_MILLIS;
    const selection = getSelection();
    const isSelected = selection?.type === "Range" && content.contains(selection.anchorNode);
    if (shown && (document.hidden || isSelected)) {
      asOf.textContent = asOf.textContent.replace("as of", "paused since");
    } else {
      const began = performance.now();
      const overdue = setTimeout(
        () => notice.textContent || markStale("waiting for an answer"),
        OVERDUE_MILLIS,
      );
      try {
        const text = await ask(call, query, { signal });
        const answer = JSON.parse(text);
        next = pause(answer, performance.now() - began);
        if (text !== shown) replace(content, render(answer));
        shown = text;
        asOf.textContent = `as of ${new Date().toISOString().slice(11, 19)} UTC`;
        markStale("");
      } catch (error) {
        markStale(reason(error));
      }
      clearTimeout(overdue);
    }
    setTimeout(refresh, next);
  }

  refresh();
  return section;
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
