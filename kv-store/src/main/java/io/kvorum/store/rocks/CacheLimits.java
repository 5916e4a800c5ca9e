// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

/**
 * How much a generation keeps in memory. No result depends on it; tests choose other limits.
 *
 * @param newestBytes of newest versions, as far as the memory budget allows
 * @param recordBytes of single state records, such as totals and sessions
 * @param tailBytes of the {@link RecordTail}, which has the recent commits
 * @param residentBytes of each {@link ResidentSpace}
 * @param batchBytes a {@link PendingBatch} of this size keeps no further values that it only reads
 *     or replaces
 * @param collectedBytes of the keys that the {@link Collector} has just handled
 * @param deadRanges the most {@link DeadRanges}
 * @param lastChanges of the {@link LastChanges}
 * @param countBytes of {@link RangeCounts}, as far as the memory budget allows
 * @param blockKeys a count remembers blocks of so many keys
 */
record CacheLimits(
    long newestBytes,
    long recordBytes,
    long tailBytes,
    long residentBytes,
    long batchBytes,
    long collectedBytes,
    int deadRanges,
    LastChanges.Limits lastChanges,
    long countBytes,
    int blockKeys) {

  static final CacheLimits USUAL =
      new CacheLimits(
          Long.MAX_VALUE,
          64 * 1024,
          256 * 1024,
          512 * 1024,
          32 << 20,
          LastKeys.MAX_BYTES,
          DeadRanges.MAX_RANGES,
          LastChanges.Limits.USUAL,
          RangeCounts.MAX_BYTES,
          RangeCounts.BLOCK_KEYS);

  /** These limits, with other ones for the remembered counts. */
  CacheLimits counting(long bytes, int keys) {
    return new CacheLimits(
        newestBytes,
        recordBytes,
        tailBytes,
        residentBytes,
        batchBytes,
        collectedBytes,
        deadRanges,
        lastChanges,
        bytes,
        keys);
  }
}
