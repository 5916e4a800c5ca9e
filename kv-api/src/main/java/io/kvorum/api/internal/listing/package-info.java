// SPDX-License-Identifier: Apache-2.0
/**
 * Internal: the query engine of {@link io.kvorum.api.KvListing}.
 *
 * <p>A listing has three parts. A {@link KeySelection} holds its key ranges, in a map or in an
 * index of a table. A {@link RangeReader} reads them from a store or from a transaction. An {@link
 * ItemPipeline} filters, skips, groups and converts the entries. Each call joins the first two in a
 * {@link ListingScan}, which yields {@link Match}es through a {@link MatchCursor}.
 *
 * <h2>A page</h2>
 *
 * <ol>
 *   <li>{@link PageTokens} turns the token into a position, and the scan begins after it.
 *   <li>{@link ListingScan} reads one range of a map directly. For an index, or for a merge of
 *       several ranges, {@link IndexScan} reads a batch of keys, and then their rows from the same
 *       snapshot. {@link UniqueLookup} is the shortcut for one value of a unique index.
 *   <li>{@link ItemPipeline} takes matches until the page is full.
 * </ol>
 *
 * <h2>A count</h2>
 *
 * <ol>
 *   <li>{@link CountPlan} asks the store to count the ranges. The store also reports whether they
 *       have expiring keys, and whether they lie in several groups.
 *   <li>{@link AccessPath} decides by that report whether the store's count is the answer.
 *   <li>Otherwise the plan scans the keys, or the rows. Offsets and {@link GroupBy} use the same
 *       plan.
 * </ol>
 *
 * <h2>A removal</h2>
 *
 * <ol>
 *   <li>{@link SnapshotKeys} lists the keys at one snapshot.
 *   <li>{@link ListingRemoval} runs transactions on a {@link io.kvorum.api.internal.StepLoop}. Each
 *       reads some of these rows again, and checks that they are still in the listing.
 *   <li>The {@link io.kvorum.api.internal.listing.ListingOwner} deletes each row with its index
 *       entries.
 * </ol>
 *
 * <h2>Terms</h2>
 *
 * <dl>
 *   <dt>row, primary key
 *   <dd>The value of an index entry is the primary key of its row. The row confirms the entry if it
 *       exists, and still has the indexed values.
 *   <dt>position
 *   <dd>The place of an entry in the order of a listing. It is the entry's key, except in a merge.
 *   <dt>pinned
 *   <dd>A pinned scan makes all its reads at one timestamp.
 *   <dt>narrowed
 *   <dd>A linearizable read waits until the replica has applied the committed writes to its keys. A
 *       narrowed scan is pinned after it has waited only for writes to the selected index entries
 *       and to the schema. So it does not wait for writes to the table's other rows.
 *   <dt>widened
 *   <dd>If a row of a narrowed scan may have a newer write, the scan waits for the whole table, and
 *       begins again at the later timestamp.
 * </dl>
 *
 * <h2>Questions next to the data</h2>
 *
 * <p>A listing asks three questions next to the data ({@code KeyQuery}): count the first keys of
 * some ranges, merge ranges, and count by a component. None reads a row, and each answers in
 * bounded steps. Totals and offsets use the count cache. A merge moves one iterator from range to
 * range. A client sends the question to a member, as a part of a scan.
 *
 * <p>If the store cannot answer a merge or a count by component, the same query runs in the caller
 * on plain scans. A total or an offset has two fallbacks, and {@code AccessPath} chooses between
 * them: a scan of the keys, or a scan of the rows if these must pass a filter or confirm their
 * index entries.
 *
 * <p>A transaction corrects the store's count by its own writes, and depends on the counted range
 * as it would after a scan.
 *
 * <p>An index entry can be counted without its row, because one commit writes both with one expiry.
 * Sharded stores are an exception, even within one group, because a move keeps the difference
 * between two groups' expiries.
 *
 * <p>An entry without its row shows that a write from outside has damaged the table, and the table
 * then stops trusting such counts. But a transaction that is about to conflict may see two groups
 * at different moments. So the table first reads the entry and the row again, from one snapshot.
 *
 * <h2>A lookup by a unique index</h2>
 *
 * <p>A replica confirms a read for the keys that it names, but the key of the row is the value of
 * the index entry. So {@code getBy} takes that value from the applied state as a guess, and then
 * reads entry, row and schema in one {@code getAll}. The result counts if the entry still leads to
 * that row. Otherwise the lookup reads once more with the new value, and finally scans a snapshot.
 * A client has the member make the guess, which saves a request.
 */
@NullMarked
package io.kvorum.api.internal.listing;

import org.jspecify.annotations.NullMarked;
