// SPDX-License-Identifier: Apache-2.0
/*
 * Implementation notes. The package io.kvorum.store.codec specifies the directory and the bytes.
 *
 * From the outside in:
 *
 * - RocksMvccStore: the directory, the life of the store, and which calls may run concurrently;
 * - Engine: reads and writes of one generation, that is of one RocksDB database;
 * - PendingBatch: a group of writes while it is built, on top of the recent writes in NewestCache;
 *   PendingVersions: its versions of one key; UndoWriter: where replaced versions go;
 *   OlderVersions: how they are found again;
 * - LastChanges, ChangedKeys: prove from memory that a key or a scanned range is unchanged;
 * - RangeCounts: the numbers of keys in counted ranges, as CountedBlocks in two BlockMaps;
 *   BlockCount: its reader, for QueriedKeys and for a long RangeCheck;
 * - DeadRanges: where nothing is live, so that walks do not step over deleted keys;
 * - PrefixDeletes and Collector: the two writers that need more than one batch; TombstoneWriter:
 *   the thread of the first; Overlay: how reads see its work done;
 * - ColdKeys, Prefetcher: read keys from a slow disk in parallel; LookupCosts: tells when;
 * - Flusher, FlushAlarms: bring memory to disk in nowal mode;
 * - BackgroundWork: the threads on which all databases of the process flush and merge;
 * - Database, RecordIterator, View: the owners of native objects, counted by NativeHandles;
 *   StoreMemory: the memory budget; CacheTraffic, NativeHeap: keep the process within it; Scans:
 *   keeps long scans out of the block cache; RepeatedScans: lets some of them in;
 * - StoredRecords, ShadowDatabase: a look from outside that changes nothing.
 *
 * Invariants (D numbers are those of docs/design/durability.md):
 *
 * - R1 (D1). The data of one call, the timestamps and the applied position are one RocksDB write.
 *   Only undo records may precede it.
 * - R2 (D2). A direct write returns after RocksDB has fsynced its log. RocksDB syncs all live logs
 *   then, so every earlier raft write that has a log record is durable too. In nowal mode raft
 *   writes have none: they are flushed before the direct write is made.
 * - R3 (D3). Logs that are not synced must not come back with a gap. RocksDB's option
 *   track_and_verify_wals makes recovery stop at a log whose predecessor lost its end. Inside one
 *   log WalTail cuts off the remains of an interrupted write, before RocksDB reads it, and refuses
 *   damage.
 * - R4 (D6). The first failure of a read, write, sync or flush is kept; every later call throws,
 *   its owner is told, and nothing is flushed when it closes. RocksDB may not retry failed
 *   background work.
 * - R5. One write runs at a time: the holder of the write mutex may read, decide and write.
 * - R6. A generation takes force by the rename of CURRENT, after it is complete and fsynced. A
 *   directory that CURRENT does not name is rubbish and is deleted when the store opens. When the
 *   rename reports an error, which generation is in force is in doubt: both stay, and the store
 *   stops.
 * - R7. No native object is used after it was closed: each call counts as a user; a call that
 *   replaces or closes the database first waits for all users, then closes cursors and snapshots.
 * - R8 (D3, D4). In nowal mode the durable position is the position that a read of the table files
 *   alone finds. A batch goes into one memtable as a whole, so any flush, however it was triggered,
 *   leaves the effect of a prefix of the log, and its position with it.
 * - R9 (D4). A checkpoint holds the writes that were done at one moment. RocksDB copies its logs
 *   later than it lists its files, and in nowal mode the logs lack the unlogged writes between
 *   their records; so such a checkpoint has empty logs, and files that hold all writes from before
 *   the checkpoint began.
 */

/** The multi-version store on RocksDB, see {@link io.kvorum.store.rocks.RocksMvccStore}. */
@NullMarked
package io.kvorum.store.rocks;

import org.jspecify.annotations.NullMarked;
