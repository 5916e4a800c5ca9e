// SPDX-License-Identifier: Apache-2.0
// The cluster's clock, and the ages that follow it.
import { count, el, time } from "./elements.js";

/** @type {[string, number][]} */
const UNITS = [
  ["days", 86400],
  ["h", 3600],
  ["min", 60],
];

let offsetMillis = 0;

/** @param {string} instant the present time of the cluster */
export function setClock(instant) {
  offsetMillis = Date.parse(instant) - Date.now();
}

export const now = () => Date.now() + offsetMillis;

/** @param {string} instant */
function age(instant) {
  const seconds = Math.max(0, (now() - Date.parse(instant)) / 1000);
  const [unit, length] = UNITS.find(([, length]) => seconds >= 2 * length) ?? ["s", 1];
  return `${count(Math.floor(seconds / length))} ${unit} ago`;
}

/** @param {string | null} instant */
export const timeAndAge = (instant) =>
  instant
    ? el(
        "span",
        {},
        `${time(instant)} `,
        el("time", { className: "age quiet", dateTime: instant }, age(instant)),
      )
    : "unknown";

export function updateAges() {
  for (const each of document.querySelectorAll("time.age")) {
    const text = age(/** @type {HTMLTimeElement} */ (each).dateTime);
    if (each.textContent !== text) each.textContent = text;
  }
}
