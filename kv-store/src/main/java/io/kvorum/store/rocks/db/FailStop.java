// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks.db;

import io.kvorum.api.DiskError;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.internal.call.ApplicationCode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/** Keeps a store's first failure; nothing works after it. Thread-safe. */
public final class FailStop {

  private static final String DAMAGED =
      "; the files are damaged: move the directory away and restore it from a snapshot or from"
          + " another replica";

  private static final String MISSING =
      "; if the volume is not mounted, mount it and open the store again. If the file is lost,"
          + " move the directory away and restore it from a snapshot or from another replica";

  private final Path directory;
  private final AtomicReference<@Nullable StoreFailedException> first = new AtomicReference<>();
  private final AtomicReference<@Nullable Consumer<StoreFailedException>> listener =
      new AtomicReference<>();

  public FailStop(Path directory) {
    this.directory = directory;
  }

  /** Has this listener told of the first failure, once; of several listeners the last counts. */
  public void onFailure(Consumer<StoreFailedException> newListener) {
    listener.set(newListener);
    tell();
  }

  private void tell() {
    StoreFailedException failure = first.get();
    if (failure != null) {
      Consumer<StoreFailedException> told = listener.getAndSet(null);
      if (told != null) {
        Throwable thrown = ApplicationCode.failureOf(() -> told.accept(failure));
        if (thrown != null) { // the caller must still learn that the store has failed
          failure.addSuppressed(
              new IllegalStateException(
                  "the failure listener threw " + ApplicationCode.describe(thrown)));
        }
      }
    }
  }

  /** Whether the store has failed. */
  public boolean hasFailed() {
    return first.get() != null;
  }

  /** Throws if the store has failed. */
  public void check() {
    StoreFailedException failure = first.get();
    if (failure != null) {
      throw new StoreFailedException(
          "the store in " + directory + " has stopped: " + failure.getMessage(), failure);
    }
  }

  /** Keeps the failure if it is the first, and returns the exception to throw. */
  public StoreFailedException fail(String action, RocksDBException e) {
    return fail(translate(directory, action, e));
  }

  /** As {@link #fail(String, RocksDBException)} for records that contradict each other. */
  public StoreFailedException damaged(String what) {
    return fail(new StoreCorruptException(what + ", in " + directory + DAMAGED, null));
  }

  /** As {@link #fail(String, RocksDBException)} for a failure that RocksDB did not notice. */
  public StoreFailedException fail(StoreFailedException failure) {
    if (first.compareAndSet(null, failure)) {
      tell();
    }
    return failure;
  }

  /** The typed form of a RocksDB error, with a sentence that helps. */
  public static StoreFailedException translate(Path directory, String action, RocksDBException e) {
    String what = action + " failed in " + directory + ": " + e.getMessage();
    if (isDiskFull(e)) {
      return new StoreFailedException(what + "; free disk space, then open the store again", e);
    }
    if (isMissing(e)) {
      return new StoreCorruptException(what + MISSING, e);
    }
    if (isCorruption(e)) {
      return new StoreCorruptException(what + DAMAGED, e);
    }
    return new StoreFailedException(what, e);
  }

  /** The typed form of an error of the file system. */
  public static StoreFailedException translate(Path directory, String action, IOException e) {
    String what = action + " failed in " + directory + ": " + DiskError.reason(e);
    return DiskError.isFull(e)
        ? new StoreFailedException(what + "; free disk space, then open the store again", e)
        : new StoreFailedException(what, e);
  }

  private static boolean isDiskFull(RocksDBException e) {
    Status status = e.getStatus();
    return (status != null && status.getSubCode() == Status.SubCode.NoSpace) || DiskError.isFull(e);
  }

  private static boolean isCorruption(RocksDBException e) {
    Status status = e.getStatus();
    String text = text(e);
    return (status != null && status.getCode() == Status.Code.Corruption)
        || text.contains("corruption");
  }

  private static boolean isMissing(RocksDBException e) {
    return text(e).contains("no such file") || text(e).contains("does not exist");
  }

  private static String text(RocksDBException e) {
    String message = e.getMessage();
    return message == null ? "" : message.toLowerCase(Locale.ROOT);
  }
}
