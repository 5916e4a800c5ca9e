// SPDX-License-Identifier: Apache-2.0
import { now } from "./clock.js";
import {
  address,
  badge,
  block,
  bytes,
  code,
  count,
  el,
  emptyPage,
  exactTime,
  facts,
  heading,
  link,
  literal,
  lookup,
  note,
  pager,
  quiet,
  search,
  svg,
  table,
  time,
} from "./elements.js";
import { problemsOf } from "./health.js";
import { panel, poll } from "./panel.js";

/** @import { Child, Query } from "./elements.js" */
/**
 * @typedef {{name: string, fields: string[], isUnique: boolean, isReady: boolean}} Index
 * @typedef {{name: string, key: string, keyForm: string | null, isClosed: boolean,
 *   migration: string | null, indexes: Index[], fields: {name: string, type: string}[]}} Schema
 * @typedef {{prefix: string, keys: number, bytes: number, isEstimate: boolean}} Prefix
 * @typedef {{ref: string, key: string, expiry: string | null}} Item
 * @typedef {Item & {bytes: number, value: string | null}} Entry
 * @typedef {Item & {cells: (string | null)[] | null}} Row
 * @typedef {{name: string, now: string | null, earlier: string | null, differs: boolean}} Field
 * @typedef {{exists: boolean, existed: boolean, at: string | null,
 *   expiry: string | null, earlierExpiry: string | null, error: string | null, fields: Field[]}} Versions
 */

const NUMBERS = /^(byte|short|int|integer|long|float|double|bigdecimal|biginteger)$/i;
const home = () => link("Data", "data");

/** Sizes come from samples of the store, which take a node some time. */
const sizesPause = () => 120000;

/** @param {Query} query */
export const data = (query) => [
  heading("Data"),
  search("Tables", "data", query),
  panel("Tables", "tables", poll("tables", query), (page) => tables(query, page)),
  search("Keys", "keys", {}),
  prefixPanel(""),
];

/** @param {string} prefix */
const prefixPanel = (prefix) =>
  panel("Prefixes by size", "prefixes", poll("prefixes", { prefix }, sizesPause), prefixes);

/**
 * A table whose first column is the key. If an item expires, a column of expiries follows it.
 * @type {(columns: string[], items: Item[], rows: Child[][], ifEmpty: string) => Node}
 */
function itemTable([key, ...columns], items, rows, ifEmpty) {
  if (!items.some((item) => item.expiry)) return table([key, ...columns], rows, ifEmpty);
  return table(
    [key, "Expires at", ...columns],
    rows.map(([first, ...cells], i) => [first, expiry(items[i].expiry), ...cells]),
    ifEmpty,
  );
}

/** @param {string | null} instant */
const expiry = (instant) => time(instant) ?? quiet("never");

/** @type {(view: string, query: Query, texts: (string | null)[]) => Child} */
const wholeLink = (view, query, texts) =>
  !query.whole &&
  texts.some((text) => text?.includes("\u2026")) &&
  el("p", {}, link("Show long values whole", view, { ...query, whole: "1" }));

/** @type {(query: Query, page: {items: Schema[], next: string | null}) => Child[]} */
const tables = (query, { items, next }) => [
  table(
    ["Table", "Primary key", "Fields", "Indexes"],
    items.map(({ name, key, isClosed, migration, fields, indexes }) => [
      el(
        "span",
        {},
        link(name, "rows", { table: name }),
        " ",
        isClosed && badge("closed", "bad"),
        migration && quiet(migration),
      ),
      key,
      fields.map((field) => field.name).join(", "),
      indexes.map((index) => index.name).join(", "),
    ]),
    emptyPage(
      query,
      next,
      "tables",
      query.prefix ? "No table has this prefix." : "The store has no tables.",
    ),
  ),
  pager("data", query, next),
];

/** @param {{items: Prefix[], isCut: boolean}} found */
const prefixes = ({ items, isCut }) => [
  table(
    ["Prefix", "#Keys", "#Size", ""],
    items.map((each) => [
      link(code(each.prefix), "keys", { prefix: each.prefix }),
      (each.isEstimate ? "~" : "") + count(each.keys),
      (each.isEstimate ? "~" : "") + bytes(each.bytes),
      svg(
        "svg",
        { class: "share" },
        svg("rect", { height: "6", width: `${(100 * each.bytes) / (items[0].bytes || 1)}%` }),
      ),
    ]),
    "No keys share a prefix here.",
  ),
  isCut && note("Smaller prefixes are left out; kv sizes lists more."),
];

/** @param {Query} query */
export function keys(query) {
  const prefix = query.prefix ?? "";
  /** @param {{items: Entry[], next: string | null}} page */
  const entries = ({ items, next }) => [
    itemTable(
      ["Key", "Value", "#Size"],
      items,
      items.map((entry) => [
        link(code(entry.key), "value", { ref: entry.ref }),
        entry.value === null ? quiet("large value") : code(entry.value),
        bytes(entry.bytes),
      ]),
      emptyPage(query, next, "keys", "No key has this prefix."),
    ),
    pager("keys", query, next),
  ];
  return [
    heading(home(), prefix || "all keys"),
    search("Keys", "keys", query),
    ...(query.page ? [] : [prefixPanel(prefix)]),
    panel("Keys", "keys", poll("keys", query), entries),
  ];
}

/** @param {Query} query */
export function value(query) {
  /** @param {Entry | null} entry */
  const details = (entry) => [
    entry
      ? facts([
          ["Key", block(entry.key)],
          ["Size", bytes(entry.bytes)],
          ["Expires at", expiry(entry.expiry)],
          ["Value", entry.value === null ? "A large value; kv get reads it." : block(entry.value)],
        ])
      : note("This key has no value."),
    entry && wholeLink("value", query, [entry.key, entry.value]),
  ];
  return [heading(home(), "value"), panel("Entry", "value", poll("value", query), details)];
}

/** @param {Query} query */
export function rows(query) {
  const own = { table: query.table };
  /** @param {Index} index */
  function indexForm({ name, fields, isUnique, isReady }) {
    const label = `${isUnique ? "Unique index" : "Index"} ${name}`;
    const inputs = fields.map((placeholder, i) => ({
      name: `v${i}`,
      placeholder,
      value: query.index === name ? query[`v${i}`] : "",
    }));
    return isReady
      ? lookup(label, inputs, "rows", { ...own, index: name })
      : note(`${label} is not built yet.`);
  }
  /** @param {Schema} schema */
  const definition = ({ key, keyForm, isClosed, migration, fields, indexes }) => [
    migration && el("p", {}, quiet(migration)),
    isClosed &&
      el("p", {}, badge("closed", "bad"), " An undo or an import keeps the application out."),
    el(
      "p",
      { className: "bar" },
      ...fields.map(({ name, type }) => el("span", {}, `${name} `, quiet(type))),
    ),
    lookup("Primary key", [{ name: "key", placeholder: key }], "row", own),
    keyForm && el("p", {}, quiet("Write the key as JSON: "), el("code", {}, keyForm)),
    ...indexes.map(indexForm),
  ];
  /** @param {{schema: Schema, items: Row[], next: string | null}} page */
  function list({ schema, items, next }) {
    const others = schema.fields.filter(({ name }) => name !== schema.key);
    const ifEmpty = query.index ? "No row matches." : "The table has no rows.";
    return [
      itemTable(
        [schema.key, ...others.map(({ name, type }) => (NUMBERS.test(type) ? "#" : "") + name)],
        items,
        items.map(({ ref, key, cells }) => [
          link(literal(key), "row", { ...own, key, ref }),
          ...(cells?.map((cell) => (cell === null ? quiet("null") : literal(cell))) ?? [
            badge("damaged", "bad"),
          ]),
        ]),
        emptyPage(query, next, "rows", ifEmpty),
      ),
      pager("rows", query, next),
    ];
  }
  return [
    heading(
      home(),
      ...(query.index ? [link(query.table, "rows", own), query.index] : [query.table]),
    ),
    problemsOf("rows", query.table),
    panel("Size", "size", poll("size", own, sizesPause), size),
    panel("Fields and indexes", "schema", poll("schema", own), definition),
    panel("Rows", "rows", poll("rows", query), list),
  ];
}

/** @param {{rows: number, bytes: number, isEstimate: boolean}} found */
function size(found) {
  const about = found.isEstimate ? "~" : "";
  const rows = found.rows === 1 ? "1 row" : `${count(found.rows)} rows`;
  return [el("p", {}, `${about}${rows}, ${about}${bytes(found.bytes)} without indexes`)];
}

/** @param {Query} query */
export function row(query) {
  const { at: typed, ...present } = query;
  /** @param {[string, number]} age counts from the click */
  function shortcut([label, seconds]) {
    const onclick = () => {
      const at = new Date(now() - 1000 * seconds).toISOString();
      location.hash = address("row", { ...present, at });
    };
    return el("button", { onclick }, `${label} ago`);
  }
  /** @param {Versions} versions */
  function compare(versions) {
    const { exists, existed, at, error, fields } = versions;
    /** @type {(name: Child, value: Child, earlier: Child, differs: boolean) => Child[]} */
    const line = (name, value, earlier, differs) => [
      name,
      exists ? value : quiet("no row"),
      existed ? earlier : quiet("no row"),
      differs && badge("changed", "changed"),
    ];
    const lines = fields.map((each) =>
      line(each.name, block(each.now), block(each.earlier), each.differs),
    );
    if (versions.expiry || versions.earlierExpiry) {
      const { expiry: end, earlierExpiry: earlier } = versions;
      lines.push(line(quiet("Expires at"), expiry(end), expiry(earlier), end !== earlier));
    }
    const shortcuts = Object.entries({ "10 s": 10, "1 min": 60, "5 min": 300 }).map(shortcut);
    return [
      error && el("p", { className: "notice" }, error),
      table(
        ["Field", "Now", ...(at ? [`At ${exactTime(at)}`, ""] : [])],
        lines,
        "There is no such row.",
      ),
      wholeLink(
        "row",
        query,
        fields.flatMap((each) => [each.now, each.earlier]),
      ),
      el("p", { className: "bar" }, quiet("Compare with"), ...shortcuts),
    ];
  }
  return [
    heading(home(), link(query.table, "rows", { table: query.table }), query.key ?? ""),
    panel("Row", "row", poll("row", query), compare),
    lookup(
      "Earlier time",
      [{ name: "at", placeholder: time(new Date().toISOString()) ?? "", value: typed }],
      "row",
      present,
    ),
  ];
}
