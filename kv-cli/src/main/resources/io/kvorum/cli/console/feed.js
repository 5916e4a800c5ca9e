// SPDX-License-Identifier: Apache-2.0
// The calls to kv console, and their answers over time.

/** @import { Query } from "./elements.js" */

const RETRY_MILLIS = 2000;
const OVERDUE_MILLIS = 6000;
const TIMEOUT_MILLIS = 60000;

let changedAt = Number.NEGATIVE_INFINITY;

/** Shortens all pauses for a while, because the effects of a change take some seconds. */
export function noteChange() {
  changedAt = performance.now();
}

const longestPause = () => Math.max(RETRY_MILLIS, (performance.now() - changedAt) / 4);

export class CallError extends Error {
  /**
   * @param {string} message
   * @param {number} status of HTTP; 0 if there was no answer
   */
  constructor(message, status) {
    super(message);
    this.status = status;
  }
}

/**
 * @param {string} call
 * @param {Query} query
 * @param {RequestInit} options
 */
export async function ask(call, query, options = {}) {
  const limits = [AbortSignal.timeout(TIMEOUT_MILLIS), ...(options.signal ? [options.signal] : [])];
  const url = `api/${call}?${new URLSearchParams(query)}`;
  const lost = () => Promise.reject(new CallError("kv console does not answer", 0));
  const response = await fetch(url, { ...options, signal: AbortSignal.any(limits) }).catch(lost);
  const text = await response.text().catch(lost);
  if (!response.ok) throw new CallError(text, response.status);
  return JSON.parse(text);
}

/** @param {unknown} error */
export const reason = (error) => (error instanceof Error ? error.message : String(error));

/**
 * A value that changes.
 * @template T
 */
export class Source extends EventTarget {
  /** @type {T | undefined} */
  value = undefined;
  asOf = new Date();
  /** Why the value is missing or out of date; empty if it is neither. */
  trouble = "";

  /** @type {(value: T, asOf?: Date) => void} */
  publish(value, asOf = new Date()) {
    Object.assign(this, { value, asOf, trouble: "" });
    this.dispatchEvent(new Event("change"));
  }

  /** @param {string} trouble */
  fail(trouble) {
    this.trouble = trouble;
    this.dispatchEvent(new Event("change"));
  }

  /**
   * Calls the listener now, and after each change.
   * @param {() => void} listener
   * @param {AbortSignal} [signal]
   */
  watch(listener, signal) {
    this.addEventListener("change", listener, { signal });
    listener();
  }
}

/**
 * The answer to a call that is repeated while the tab is visible.
 * @template T
 * @extends {Source<T>}
 */
export class Feed extends Source {
  #refreshes = 0;
  #refreshesAnswered = 0;
  #wake = () => {};

  /**
   * @param {string} call
   * @param {Query} query
   * @param {(answer: T, tookMillis: number) => number} pause
   * @param {AbortSignal} [signal] ends the calls
   */
  constructor(call, query, pause, signal) {
    super();
    document.addEventListener("visibilitychange", () => this.#wake(), { signal });
    this.#poll(() => ask(call, query, { signal }), pause, signal);
  }

  /** Asks again as soon as no call is under way. */
  refresh() {
    this.#refreshes++;
    this.#wake();
  }

  /** Whether the answer is to a call that began after the last refresh. */
  get isCurrent() {
    return this.value !== undefined && this.#refreshesAnswered === this.#refreshes;
  }

  /**
   * @param {() => Promise<T>} call
   * @param {(answer: T, tookMillis: number) => number} pause
   * @param {AbortSignal} [signal]
   */
  async #poll(call, pause, signal) {
    while (!signal?.aborted) {
      const refreshes = this.#refreshes;
      let next = RETRY_MILLIS;
      if (document.hidden && this.value !== undefined) {
        this.fail("the tab was hidden");
      } else {
        const began = performance.now();
        const overdue = setTimeout(
          () => this.trouble || this.fail("waiting for an answer"),
          OVERDUE_MILLIS,
        );
        try {
          const answer = await call();
          next = Math.min(pause(answer, performance.now() - began), longestPause());
          this.#refreshesAnswered = refreshes;
          this.publish(answer);
        } catch (error) {
          this.fail(reason(error));
        }
        clearTimeout(overdue);
      }
      await new Promise((resume) => {
        this.#wake = () => resume(null);
        setTimeout(resume, refreshes === this.#refreshes ? next : 0);
      });
    }
  }
}
