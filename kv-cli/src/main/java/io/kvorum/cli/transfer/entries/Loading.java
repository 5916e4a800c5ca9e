// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.entries;

import io.kvorum.api.Commit;
import io.kvorum.api.Mutation;
import io.kvorum.api.Transaction;
import io.kvorum.cli.data.AuditedWrites;
import io.kvorum.cli.data.ConditionalWrite;
import io.kvorum.cli.data.Expiries;
import io.kvorum.cli.data.ImportJournal;
import io.kvorum.cli.data.KeySpace;
import io.kvorum.cli.transfer.format.EntryVisitor;
import io.kvorum.cli.transfer.format.Place;
import io.kvorum.records.internal.tools.ImportMark;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Writes many entries, many in a commit, and some commits at a time. Entries with the same key must
 * be equal. One thread.
 */
final class Loading implements EntryVisitor {

  private static final int BATCH_ENTRIES = 1_000;
  private static final int BATCH_BYTES = 1 << 20;
  private static final int MAX_UNDER_WAY = 4;

  /** A commit that is not known to be durable yet. */
  private record Sent(int entries, CompletableFuture<Commit> write) {}

  private final KeySpace keys;
  private final boolean keepsExisting;
  private final Function<byte[], @Nullable ImportMark> reservations;
  private final @Nullable ImportJournal journal;
  private final Deque<Sent> underWay = new ArrayDeque<>();
  private Map<ByteBuffer, Mutation.Put> batch = new LinkedHashMap<>();
  private int batchBytes;
  private long written;
  private long expired;
  private long kept;
  private long lastCommitTs;

  /**
   * @param reservations gives the reservation that the commit of a key must check, if any
   */
  Loading(
      KeySpace keys,
      boolean keepsExisting,
      Function<byte[], @Nullable ImportMark> reservations,
      @Nullable ImportJournal journal) {
    this.journal = journal;
    this.reservations = reservations;
    this.keepsExisting = keepsExisting;
    this.keys = keys;
  }

  @Override
  public void visit(Mutation.Put entry, Place place) {
    int bytes = entry.key().length + entry.value().length;
    if (batch.size() == BATCH_ENTRIES || batchBytes + bytes > BATCH_BYTES) {
      send();
    }
    batch.put(ByteBuffer.wrap(entry.key()), entry);
    batchBytes += bytes;
    if (bytes > BATCH_BYTES) {
      finish(); // a long value has a commit of its own, and no second one is held in memory
    }
  }

  private void send() {
    if (underWay.size() == MAX_UNDER_WAY) {
      awaitFirst();
    }
    long now = keys.millis(); // after the wait: a replica refuses an expiry that is long over
    int all = batch.size();
    batch.values().removeIf(put -> Expiries.isOver(put.expireAt(), now));
    expired += all - batch.size();
    List<Mutation> puts =
        batch.values().stream().<Mutation>map(put -> Expiries.accepted(put, now)).toList();
    if (journal != null) {
      count(puts, journal.commit(puts, checkOf(puts)));
    } else if (keepsExisting || !reservationsOf(puts).isEmpty()) {
      commit(puts, !keepsExisting);
    } else if (!puts.isEmpty()) {
      underWay.add(new Sent(puts.size(), keys.write(puts)));
    }
    batch = new LinkedHashMap<>();
    batchBytes = 0;
  }

  private List<ImportMark> reservationsOf(List<Mutation> puts) {
    return puts.stream()
        .flatMap(put -> Stream.ofNullable(reservations.apply(put.key())))
        .distinct()
        .toList();
  }

  /** Writes entries in one transaction, and waits for it. */
  void commit(List<Mutation> puts, boolean overwrites) {
    List<ConditionalWrite> writes =
        puts.stream().map(put -> new ConditionalWrite(put, Objects::isNull)).toList();
    count(
        puts,
        overwrites
            ? ConditionalWrite.force(keys.kv(), writes, checkOf(puts))
            : ConditionalWrite.commit(keys.kv(), writes, checkOf(puts)));
  }

  private Consumer<Transaction> checkOf(List<Mutation> puts) {
    return tx -> reservationsOf(puts).forEach(each -> each.checkOwner(tx));
  }

  private void count(List<Mutation> puts, ConditionalWrite.Result result) {
    written += result.written();
    kept += puts.size() - result.written();
    committed(result.commitTs());
  }

  /** Counts an entry that needs no write, because the store has it. */
  void countStored() {
    if (keepsExisting) {
      kept++;
    } else {
      written++;
    }
  }

  /** Notes a commit of the import. */
  void committed(long commitTs) {
    lastCommitTs = Math.max(lastCommitTs, commitTs);
  }

  private void awaitFirst() {
    Sent first = underWay.remove();
    committed(AuditedWrites.await(first.write()).timestamp());
    written += first.entries();
  }

  /** Writes the rest, and waits until everything is durable. */
  void finish() {
    send();
    while (!underWay.isEmpty()) {
      awaitFirst();
    }
  }

  /** After a failure: waits for the commits that are still under way, and counts them, too. */
  long settle() {
    while (!underWay.isEmpty()) {
      try {
        awaitFirst();
      } catch (RuntimeException e) {
        // The first failure is told; this only asks what is there.
      }
    }
    return written;
  }

  /** How many entries it has left out, because their time was over. */
  long expired() {
    return expired;
  }

  /** How many entries it has left out, because their keys had values. */
  long kept() {
    return kept;
  }

  /** The timestamp of its last commit; 0 if there is none. */
  long lastCommitTs() {
    return lastCommitTs;
  }

  /** How many entries are known to be durable. */
  long written() {
    return written;
  }
}
