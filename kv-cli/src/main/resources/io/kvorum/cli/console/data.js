// SPDX-License-Identifier: Apache-2.0
import {
  badge,
  block,
  bytes,
  code,
  count,
  el,
  facts,
  heading,
  link,
  lookup,
  note,
  pager,
  quiet,
  svg,
  table,
  time,
} from "./elements.js";
import { panel } from "./panel.js";

/** @import { Query } from "./elements.js" */
/**
 * @typedef {{name: string, fields: string[], isUnique: boolean, isReady: boolean}} Index
 * @typedef {{name: string, key: string, isClosed: boolean, indexes: Index[],
 *   fields: {name: string, type: string}[]}} Schema
 * @typedef {{prefix: string, keys: number, bytes: number, isEstimate: boolean}} Prefix
 * @typedef {{ref: string, key: string, bytes: number, value: string | null}} Entry
 * @typedef {{ref: string, key: string, cells: (string | null)[] | null}} Row
 * @typedef {{name: string, now: string | null, earlier: string | null, differs: boolean}} Field
 * @typedef {{clock: number, exists: boolean, existed: boolean,
 *   error: string | null, fields: Field[]}} Versions
 */

const NUMBERS = /^(byte|short|int|integer|long|float|double|bigdecimal|biginteger)$/i;
const home = () => link("Data", "data");

/** Sizes come from samples of the store, which take a node some time. */
const sizesPause = () => 120000;

export const data = () => [
  heading("Data"),
  panel("Tables", "tables", {}, tables),
  panel("Prefixes by size", "prefixes", {}, prefixes, sizesPause),
  prefixForm(""),
];

/** @param {string} value */
const prefixForm = (value) =>
  lookup("Keys", [{ name: "prefix", placeholder: "prefix", value }], "keys", {});

/** @param {{items: Schema[], isCut: boolean}} found */
const tables = ({ items, isCut }) => [
  table(
    ["Table", "Primary key", "Fields", "Indexes"],
    items.map(({ name, key, isClosed, fields, indexes }) => [
      el("span", {}, link(name, "rows", { table: name }), " ", isClosed && badge("closed", "bad")),
      key,
      fields.map((field) => field.name).join(", "),
      indexes.map((index) => index.name).join(", "),
    ]),
    "The store has no tables.",
  ),
  isCut && note("There may be more; kv tables lists all."),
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
    table(
      ["Key", "Value", "#Size"],
      items.map((entry) => [
        link(code(entry.key), "value", { ref: entry.ref }),
        entry.value === null ? quiet("large value") : code(entry.value),
        bytes(entry.bytes),
      ]),
      "No key has this prefix.",
    ),
    pager("keys", query, next),
  ];
  return [
    heading(home(), prefix || "all keys"),
    prefixForm(prefix),
    ...(query.page
      ? []
      : [panel("Prefixes by size", "prefixes", { prefix }, prefixes, sizesPause)]),
    panel("Keys", "keys", query, entries),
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
          ["Value", entry.value === null ? "A large value; kv get reads it." : block(entry.value)],
        ])
      : note("This key has no value."),
  ];
  return [heading(home(), "value"), panel("Entry", "value", query, details)];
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
  const definition = ({ key, fields, indexes }) => [
    el(
      "p",
      { className: "bar" },
      ...fields.map(({ name, type }) => el("span", {}, `${name} `, quiet(type))),
    ),
    lookup("Primary key", [{ name: "key", placeholder: key }], "row", own),
    ...indexes.map(indexForm),
  ];
  /** @param {{schema: Schema, items: Row[], next: string | null}} page */
  function list({ schema, items, next }) {
    const others = schema.fields.filter(({ name }) => name !== schema.key);
    return [
      table(
        [schema.key, ...others.map(({ name, type }) => (NUMBERS.test(type) ? "#" : "") + name)],
        items.map(({ ref, key, cells }) => [
          link(key || '""', "row", { ...own, key, ref }),
          ...(cells?.map((cell) => cell ?? quiet("null")) ?? [badge("damaged", "bad")]),
        ]),
        query.index ? "No row matches." : "The table has no rows.",
      ),
      pager("rows", query, next),
    ];
  }
  return [
    heading(
      home(),
      ...(query.index ? [link(query.table, "rows", own), query.index] : [query.table]),
    ),
    panel("Fields and indexes", "schema", own, definition),
    panel("Rows", "rows", query, list),
  ];
}

/** @param {Query} query */
export function row(query) {
  const { at, ...present } = query;
  /** @param {Versions} versions */
  function compare({ clock, exists, existed, error, fields }) {
    const isCompared = !!at && !error;
    const shortcuts = Object.entries({ "10 s": 10, "1 min": 60, "5 min": 300 })
      .map(([age, seconds]) => [age, new Date(clock - 1000 * seconds).toISOString()])

      .map(([age, moment]) => link(`${age} ago`, "row", { ...present, at: moment }));
    return [
      error && el("p", { className: "notice" }, error),
      table(
        ["Field", "Now", ...(isCompared ? [`At ${time(at)}`, ""] : [])],
        fields.map(({ name, now, earlier, differs }) => [
          name,
          exists ? block(now) : quiet("no row"),
          existed ? block(earlier) : quiet("no row"),
          differs && badge("changed", "changed"),
        ]),
        "There is no such row.",
      ),
      el("p", { className: "bar" }, quiet("Compare with"), ...shortcuts),
    ];
  }
  return [
    heading(home(), link(query.table, "rows", { table: query.table }), query.key ?? ""),
    panel("Row", "row", query, compare),
    lookup(
      "Earlier time",
      [{ name: "at", placeholder: new Date().toISOString(), value: at }],
      "row",
      present,
    ),
  ];
}
