// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.data;

import io.kvorum.api.Codec;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.Mutation;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.api.internal.KeyPages;
import io.kvorum.api.internal.Step;
import io.kvorum.api.internal.codec.Hashes;
import io.kvorum.cli.folder.RunFolder;
import io.kvorum.cli.text.Terminal;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A temporary file by which {@code kv undo} tells the writes of an import from all others. It
 * outlives the import. One thread at a time.
 *
 * <pre>
 *   journal = MAGIC before (change* COMMIT commitTs)* change*        all are 64-bit numbers
 *   change  = {@link #hash} of the key, {@link #change} of its value
 * </pre>
 *
 * <p>A change is recorded before its commit, so the journal of a killed import is complete. The
 * changes at its end may or may not have committed.
 */
public final class ImportJournal implements AutoCloseable {

  public static final long MAGIC = 0x6b76_6a6f_7572_6e31L; // "kvjourn1"
  public static final long COMMIT = 0;

  private final ReplicatedKv kv;
  private final Terminal terminal;
  private final RandomAccessFile file;
  private final UndoRequest undo;
  private long length;
  private long committedLength;

  /**
   * Prints the undo command, because a killed import says nothing more.
   *
   * @param before a timestamp below all commits of the import
   */
  public ImportJournal(ReplicatedKv kv, Terminal terminal, byte[] prefix, long before) {
    this.kv = kv;
    this.terminal = terminal;
    try {
      Path path = Files.createTempFile("kv-import", ".journal").toAbsolutePath();
      file = new RandomAccessFile(path.toFile(), "rw");
      undo = new UndoRequest(prefix, before, 0, false, path, List.of());
    } catch (IOException e) {
      throw RunFolder.noTemporaryFile(e);
    }
    append(MAGIC, before);
    committedLength = length;
    terminal.say("if the import is interrupted, run it again, or revert its writes " + undo);
  }

  /** Begins a run of a transaction's body, and forgets the changes of a run that has failed. */
  private void begin(Transaction tx) {
    dropUncommitted();
    tx.onCommit(commit -> {
      append(COMMIT, commit.timestamp());
      committedLength = length;
    });
  }

  /** Writes and records puts, unless the check throws. It runs first in each transaction. */
  public ConditionalWrite.Result commit(List<Mutation> puts, Consumer<Transaction> check) {
    List<ConditionalWrite> writes = puts.stream().map(put -> recorded((Mutation.Put) put)).toList();
    return ConditionalWrite.commit(
        kv,
        writes,
        tx -> {
          begin(tx);
          check.accept(tx);
        });
  }

  private ConditionalWrite recorded(Mutation.Put put) {
    return new ConditionalWrite(
        put,
        old -> {
          append(hash(put.key()), change(digest(old), hash(put.value())));
          return true;
        });
  }

  /** Runs code that gives each of these keys a value in a step, and records that. Any thread. */
  public void record(Transaction tx, Step step, List<byte[]> keys, Runnable writes) {
    List<Long> old = new ArrayList<>();
    KeyPages.forEach(tx, keys, (entry, i) -> old.add(digest(entry)));
    writes.run();
    ByteBuffer changes = ByteBuffer.allocate(2 * Long.BYTES * keys.size());
    KeyPages.forEach(
        tx,
        keys,
        (entry, i) ->
            changes.putLong(hash(keys.get(i))).putLong(change(old.get(i), digest(entry))));
    step.awaitTurn();
    begin(tx);
    append(changes.array());
  }

  /** Follows the last commit, and prints the undo command again. */
  public void conclude(String sentence) {
    dropUncommitted();
    terminal.say(sentence + " " + undo);
  }

  @Override
  public void close() {
    try {
      file.close();
    } catch (IOException e) {
      throw RunFolder.noTemporaryFile(e);
    }
  }

  /** A hash that is positive. */
  public static long hash(byte[] bytes) {
    return ByteBuffer.wrap(Hashes.sha256().digest(bytes)).getLong() >>> 1 | 1;
  }

  /** Stands for the step from one {@link #digest} to another. It is not negative. */
  public static long change(long from, long to) {
    return (31 * from + to) & Long.MAX_VALUE;
  }

  /** Stands for a value, or for none. A large value is known by its commit. */
  public static long digest(@Nullable KeyValue entry, LongSupplier commitTs) {
    return entry == null
        ? 0
        : hash(entry.isLarge() ? Codec.int64().encode(commitTs.getAsLong()) : entry.value());
  }

  private long digest(@Nullable KeyValue entry) {
    return entry == null ? 0 : digest(entry, () -> commitOf(entry.key()));
  }

  private long commitOf(byte[] key) {
    try (MvccCursor cursor = kv.openCursor(KeyRange.only(key))) {
      return cursor.next() ? cursor.commitTs() : 0;
    }
  }

  private void append(long first, long second) {
    append(ByteBuffer.allocate(2 * Long.BYTES).putLong(first).putLong(second).array());
  }

  private void append(byte[] numbers) {
    try {
      file.write(numbers);
      length += numbers.length;
    } catch (IOException e) {
      throw RunFolder.noTemporaryFile(e);
    }
  }

  private void dropUncommitted() {
    try {
      file.setLength(committedLength);
      length = committedLength;
    } catch (IOException e) {
      throw RunFolder.noTemporaryFile(e);
    }
  }
}
