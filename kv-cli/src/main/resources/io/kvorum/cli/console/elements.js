// SPDX-License-Identifier: Apache-2.0
// The parts that views are built from. Strings always become text nodes, never markup.

/** @typedef {Node | string | null | false} Child */
/** @typedef {Record<string, string>} Query */

/**
 * @template {keyof HTMLElementTagNameMap} T
 * @param {T} tag
 * @param {Partial<HTMLElementTagNameMap[T]>} properties
 * @param {Child[]} children
 */
export function el(tag, properties, ...children) {
  const element = document.createElement(tag);
  Object.assign(element, properties);
  element.append(...children.filter((child) => child !== null && child !== false));
  return element;
}

/** @type {(tag: string, attributes: Query, ...children: Node[]) => SVGElement} */
export function svg(tag, attributes, ...children) {
  const element = document.createElementNS("http://www.w3.org/2000/svg", tag);
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value);
  element.append(...children);
  return element;
}

/** @type {(view: string, query: Query) => string} */
export const address = (view, query) => `#${view}?${new URLSearchParams(query)}`.replace(/\?$/, "");

/** @type {(label: Child, view: string, query?: Query) => HTMLAnchorElement} */
export const link = (label, view, query = {}) => el("a", { href: address(view, query) }, label);

/** @type {(text: string, tone: string) => Node} */
export const badge = (text, tone) => el("span", { className: `badge ${tone}` }, text);

/** @param {string} text */
export const quiet = (text) => el("span", { className: "quiet" }, text);

/** @param {string} text */
export const note = (text) => el("p", { className: "quiet" }, text);

/**
 * Stored text. Its outer spaces are marked, so that different texts look different.
 * @param {string} text
 */
function marked(text) {
  const start = text.length - text.trimStart().length;
  const end = Math.max(start, text.trimEnd().length);
  /** @param {string} spaces */
  const mark = (spaces) => spaces && el("span", { className: "spaces" }, spaces);
  return [mark(text.slice(0, start)), text.slice(start, end), mark(text.slice(end))];
}

/** @param {string} text stored text, which is shown in one line */
export const literal = (text) =>
  el("span", { className: "literal" }, ...marked(text.replaceAll("\n", "\u21b5")));

/** @param {string} text */
export const code = (text) => el("code", {}, literal(text));

/** @param {string | null} text */
export const block = (text) => (text === null ? quiet("null") : el("pre", {}, ...marked(text)));

/** @param {Child[]} path */
export const heading = (...path) =>
  el(
    "h1",
    {},
    ...path.flatMap((step, i) => [
      i > 0 && quiet(" / "),
      typeof step === "string" ? literal(step) : step,
    ]),
  );

/** @param {[string, Child][]} pairs those without a value are left out */
export const facts = (pairs) =>
  el(
    "dl",
    {},
    ...pairs.flatMap(([name, value]) => (value ? [el("dt", {}, name), el("dd", {}, value)] : [])),
  );

/**
 * @param {string[]} columns a leading # aligns a column to the right
 * @param {Child[][]} rows
 * @param {string} ifEmpty
 */
export function table(columns, rows, ifEmpty) {
  if (rows.length === 0) return note(ifEmpty);
  /** @type {(tag: "th" | "td", cells: Child[]) => Node} */
  const line = (tag, cells) =>
    el(
      "tr",
      {},
      ...columns.map((name, i) =>
        el(tag, { className: name.startsWith("#") ? "number" : "" }, cells[i] ?? null),
      ),
    );
  const head = el(
    "thead",
    {},
    line(
      "th",
      columns.map((name) => name.replace(/^#/, "")),
    ),
  );
  const body = el("tbody", {}, ...rows.map((row) => line("td", row)));
  return el("div", { className: "scroll" }, el("table", {}, head, body));
}

/** @type {Map<string, string>} by the address of a page, the address of the page before it */
const previousPages = new Map();

/** @type {(view: string, query: Query, next: string | null) => Node} */
export function pager(view, query, next) {
  const { page, ...first } = query;
  const previous = previousPages.get(address(view, query));
  /** @param {string} href */
  const forward = (href) =>
    el("a", { href, onclick: () => previousPages.set(href, address(view, query)) }, "Next page");
  return el(
    "p",
    { className: "bar" },
    !!page && link("First page", view, first),
    !!previous && el("a", { href: previous }, "Previous page"),
    next && forward(address(view, { ...first, page: next })),
  );
}

/**
 * A form that opens a view with the filled-in fields added to its query.
 * @param {string} label
 * @param {{name: string, placeholder: string, value?: string}[]} fields
 * @param {string} view
 * @param {Query} query
 */
export function lookup(label, fields, view, query) {
  const inputs = fields.map((field) =>
    el("input", {
      ...field,
      value: field.value ?? "",
      ariaLabel: `${label}: ${field.placeholder}`,
    }),
  );
  const form = el("form", {}, el("span", {}, label), ...inputs, el("button", {}, "Show"));
  form.onsubmit = (event) => {
    event.preventDefault();
    const filled = inputs.filter((input) => input.value).map((input) => [input.name, input.value]);
    location.hash = address(view, { ...query, ...Object.fromEntries(filled) });
  };
  return form;
}

/** @param {number} value */
export const count = (value) => Math.round(value).toLocaleString("en");

/** @param {number} value */
export function bytes(value) {
  const power = Math.min(4, Math.floor(Math.log2(Math.max(1, value)) / 10));
  return `${(value / 1024 ** power).toFixed(power && 1)} ${["B", "KiB", "MiB", "GiB", "TiB"][power]}`;
}

/** @param {string} instant in ISO 8601 */
export const exactTime = (instant) => instant.replace("T", " ").replace(/Z$/, " UTC");

/** @param {string | null} instant in ISO 8601 */
export const time = (instant) => (instant ? exactTime(instant.replace(/\.\d+Z$/, "Z")) : null);
