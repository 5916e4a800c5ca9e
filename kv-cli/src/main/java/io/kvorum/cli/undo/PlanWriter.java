// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.undo;

import io.kvorum.api.Commit;
import io.kvorum.api.ConflictKind;
import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.api.WriteConflictException;
import io.kvorum.cli.data.ConditionalWrite;
import io.kvorum.cli.data.Expiries;
import io.kvorum.cli.text.Progress;
import io.kvorum.cli.text.Shown;
import io.kvorum.raft.internal.tools.CommandStore;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/** Makes changes in a running cluster, many in a commit. One thread. */
final class PlanWriter {

  private static final int BATCH_KEYS = 1_000;
  private static final int BATCH_BYTES = 1 << 20;

  private final CommandStore store;
  private final ReplicatedKv kv;
  private final boolean overwrites;
  private final LongSupplier millis;
  private final Progress progress;
  private final List<ConditionalWrite> batch = new ArrayList<>();
  private Consumer<Transaction> check = tx -> {};
  private boolean writesRows;
  private long writtenRows;
  private long batchBytes;
  private long written;
  private long raced;
  private long lastCommitTs;

  /**
   * @param overwrites whether a key is written although it has changed since the comparison
   * @param millis the cluster's clock
   */
  PlanWriter(CommandStore store, boolean overwrites, LongSupplier millis, Progress progress) {
    this.store = store;
    this.kv = store.kv();
    this.overwrites = overwrites;
    this.millis = millis;
    this.progress = progress;
  }

  /**
   * Makes all changes of a plan; they are durable on return.
   *
   * @param check runs in the transaction of each batch, and throws to stop the undo
   */
  void write(PlanFile plan, Consumer<Transaction> check, boolean areRows) throws IOException {
    write(plan, check, key -> areRows);
  }

  void write(PlanFile plan, Consumer<Transaction> check, Predicate<byte[]> isRow)
      throws IOException {
    this.check = check;
    plan.forEach((change, value) -> {
      if (isRow.test(change.key()) != writesRows) {
        flush(); // a commit counts as rows or as keys
        writesRows = !writesRows;
      }
      add(change, value);
    });
    flush();
  }

  private ConditionalWrite conditional(Mutation mutation, Expected expected) {
    return new ConditionalWrite(mutation, entry -> expected.matches(entry, kv));
  }

  private void add(PlanFile.Change change, InputStream value) throws IOException {
    if (change.deletes() || Expiries.isOver(change.expireAt(), millis.getAsLong())) {
      add(Mutation.delete(change.key()), change.expected(), 0);
    } else if (change.isLarge()) {
      flush(); // its entries could expire while the stream is sent
      stream(change, new SequenceInputStream(value, checkedEnd()));
    } else {
      add(
          new Mutation.Put(
              change.key(), value.readNBytes((int) change.length()), change.expireAt()),
          change.expected(),
          change.length());
    }
  }

  private void add(Mutation mutation, Expected expected, long valueBytes) {
    long bytes = 2L * mutation.key().length + valueBytes; // a transaction reads the key, too
    if (batch.size() == BATCH_KEYS || batchBytes + bytes > BATCH_BYTES) {
      flush();
    }
    batch.add(
        conditional(
            mutation instanceof Mutation.Put put
                ? Expiries.accepted(put, millis.getAsLong())
                : mutation,
            expected));
    batchBytes += bytes;
  }

  private void flush() {
    if (batch.isEmpty()) {
      return;
    }
    ConditionalWrite.Result result =
        overwrites
            ? ConditionalWrite.force(kv, batch, check)
            : ConditionalWrite.commit(kv, batch, check);
    count(batch.size(), result);
    batch.clear();
    batchBytes = 0;
  }

  /* A stream cannot join a transaction, so the check runs between its last byte and its commit. */
  private InputStream checkedEnd() {
    return new InputStream() {
      @Override
      public int read() {
        return kv.transact(tx -> {
          check.accept(tx);
          return -1;
        });
      }

      @Override
      public int read(byte[] into, int offset, int length) {
        return length == 0 ? 0 : read();
      }
    };
  }

  private void stream(PlanFile.Change change, InputStream value) {
    Mutation.Put put =
        Expiries.accepted(
            new Mutation.Put(change.key(), new byte[0], change.expireAt()), millis.getAsLong());
    try {
      Commit commit;
      if (!overwrites) {
        commit = store.putStreamIfUnchanged(put, value, () -> unchangedSince(change));
      } else if (put.timeToLiveMillis() != 0) {
        commit = kv.putStream(put.key(), value, Duration.ofMillis(put.timeToLiveMillis()));
      } else {
        commit = kv.putStream(put.key(), value, put.expireAt());
      }
      count(1, new ConditionalWrite.Result(1, commit.timestamp()));
    } catch (WriteConflictException newer) {
      count(1, new ConditionalWrite.Result(0, 0));
    }
  }

  private long unchangedSince(PlanFile.Change change) {
    try (MvccCursor cursor = kv.openCursor(KeyRange.only(change.key()))) {
      if (!change.expected().matches(cursor.next() ? cursor.entry() : null, kv)) {
        throw new WriteConflictException(ConflictKind.WRITE, change.key());
      }
      return cursor.readTimestamp();
    }
  }

  private void count(int keys, ConditionalWrite.Result result) {
    written += result.written();
    writtenRows += writesRows ? result.written() : 0;
    raced += keys - result.written();
    committed(result.commitTs());
    progress.reached(written + raced);
  }

  /** Notes a commit of the undo. */
  void committed(long commitTs) {
    lastCommitTs = Math.max(lastCommitTs, commitTs);
  }

  /** How much was written, as a sentence without its full stop. */
  String summary() {

    if (writtenRows == 0) {
      return written + " keys were changed"; // as released, even for one key
    }
    return Shown.count(writtenRows, "row")
        + (written == writtenRows ? "" : " and " + Shown.count(written - writtenRows, "key"))
        + (written == 1 ? " was" : " were")
        + " changed";
  }

  long written() {
    return written;
  }

  /** How many keys had changed since the comparison, and were kept. */
  long raced() {
    return raced;
  }

  /** The timestamp of the last commit; 0 if there is none. */
  long lastCommitTs() {
    return lastCommitTs;
  }
}
