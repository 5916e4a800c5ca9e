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
 */
@NullMarked
package io.kvorum.api.internal.listing;

import org.jspecify.annotations.NullMarked;
