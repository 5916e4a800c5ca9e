// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.check;

import io.kvorum.api.Cancellation;
import io.kvorum.api.internal.call.Preconditions;
import io.kvorum.store.codec.StoreKeys;
import io.kvorum.store.codec.StoreRecords;
import io.kvorum.store.rocks.StoredRecords;
import java.nio.file.Path;
import java.util.List;
import java.util.function.LongConsumer;

/**
 * Verifies a store that is not open.
 *
 * <pre>{@code
 * StoreCheck.Report report = StoreCheck.check(dir); // the store must be closed
 * if (!report.isSound()) {
 *   throw new IllegalStateException(dir + " is broken: " + report.problems());
 * }
 * }</pre>
 */
public final class StoreCheck {

  private StoreCheck() {}

  /**
   * The result of a check.
   *
   * @param keys keys with at least one version
   * @param versions versions of all keys, tombstones included, except for the versions in undo
   *     records that no read can see any more
   * @param problems a sentence for each broken record, which names the record; empty when the store
   *     is sound; at most {@value RecordChecker#MAX_PROBLEMS}
   */
  public record Report(long keys, long versions, List<String> problems) {

    /** Returns whether nothing is broken. */
    public boolean isSound() {
      return problems.isEmpty();
    }
  }

  /**
   * Checks the store in a directory, every bit of its table files included. Takes time in
   * proportion to the data, and 8 to 40 bytes of memory for each key and version that is indexed as
   * garbage, and for each version of the key that is being checked.
   *
   * @throws io.kvorum.api.StoreLockedException if the store is open
   * @throws io.kvorum.api.InvalidArgumentException if the directory holds no store
   * @throws io.kvorum.api.StoreCorruptException if the store cannot be read at all, or a checksum
   *     differs
   */
  public static Report check(Path directory) {
    Preconditions.notNull(directory, "directory");
    try (StoredRecords records = StoredRecords.open(directory)) {
      return check(records, count -> {});
    }
  }

  /**
   * As {@link #check(Path)}, for a bare database that is not a complete store, such as the one in a
   * checkpoint. The caller must ensure that no other code uses the database.
   *
   * @throws io.kvorum.api.StoreCorruptException if the database cannot be read at all, or a
   *     checksum differs
   */
  public static Report checkDatabase(Path directory) {
    return checkDatabase(directory, count -> {});
  }

  /**
   * As {@link #checkDatabase(Path)}, with progress.
   *
   * @param progress takes the number of records that were checked since its last call
   * @since 0.6
   */
  public static Report checkDatabase(Path directory, LongConsumer progress) {
    Preconditions.notNull(progress, "progress");
    try (StoredRecords records = StoredRecords.openDatabase(directory)) {
      return check(records, progress);
    }
  }

  private static Report check(StoredRecords records, LongConsumer progress) {
    records.verifyTables(Cancellation.NEVER);
    byte[] format = records.get(StoreKeys.format());
    if (format == null || !StoreRecords.isKnownFormat(format)) {
      return new Report(0, 0, List.of("the format version is missing, or unknown"));
    }
    RecordChecker checker = new RecordChecker(records);
    records.forEach((key, value) -> {
      checker.check(key, value);
      progress.accept(1);
    });
    return checker.report();
  }
}
