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

/** @param {string} text stored data, whose escapes are marked */
const marked = (text) =>
  text
    .split(/(\\(?:x[0-9a-f]{2}|u[0-9a-f]{4}|.))/)
    .map((part, i) =>
      i % 2 ? el("span", { className: part === "\\n" ? "escape newline" : "escape" }, part) : part,
    );

/** @param {string} text stored data, which is shown in one line */
export const literal = (text) => el("span", { className: "literal" }, ...marked(text));

/** @param {string} text */
export const code = (text) => el("code", {}, literal(text));

/** @param {string | null} text */
export function block(text) {
  if (text === null) return quiet("null");
  const lines = el("pre", {});
  for (const part of marked(text)) lines.append(part); // too many for the arguments of one call
  return lines;
}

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

/**
 * The tab remembers the address of the page before each page, also over a reload.
 * @type {(view: string, query: Query, next: string | null) => Node}
 */
export function pager(view, query, next) {
  const { page, ...first } = query;
  const previous = page && sessionStorage.getItem(address(view, { ...first, page }));
  /** @param {string} href */
  const forward = (href) =>
    el(
      "a",
      { href, onclick: () => sessionStorage.setItem(href, address(view, query)) },
      "Next page",
    );
  return el(
    "p",
    { className: "bar" },
    !!page && link("First page", view, first),
    !!previous && el("a", { href: previous }, "Previous page"),
    next && forward(address(view, { ...first, page: next })),
  );
}

/**
 * The text for a page without items. Only a first page that is also the last proves an empty list.
 * @type {(query: Query, next: string | null, items: string, ifNone: string) => string}
 */
export function emptyPage(query, next, items, ifNone) {
  if (next) return `No ${items} on this page; the next one may have some.`;
  return query.page ? `No more ${items}.` : ifNone;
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

/** @type {(label: string, view: string, query: Query) => Node} */
export const search = (label, view, { prefix }) =>
  lookup(label, [{ name: "prefix", placeholder: "prefix", value: prefix }], view, {});

/** @param {string} word */
export const capital = (word) => word.charAt(0).toUpperCase() + word.slice(1);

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
