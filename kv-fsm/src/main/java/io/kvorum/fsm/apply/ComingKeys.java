// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.apply;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvException;
import io.kvorum.api.Mutation;
import io.kvorum.api.internal.Prefetching;
import io.kvorum.fsm.wire.Command;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.TransactionRequest;
import java.util.ArrayList;
import java.util.List;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Tells a cold store which keys the coming entries will look up, so that it reads them in parallel.
 * An entry is announced when it is appended: its reads then overlap the fsync and the commit. A
 * replica that replays its log or catches up is far behind its appends, so each apply batch names
 * its keys too. Thread-safe.
 */
public final class ComingKeys {

  /** The blocks of an entry that is further ahead might be evicted before it is applied. */
  static final int MAX_ENTRIES_AHEAD = 16;

  /** A batch names the keys of further entries until it has so many. */
  static final int BATCH_KEYS = 512;

  private final Prefetching store;

  public ComingKeys(Prefetching store) {
    this.store = store;
  }

  /**
   * An entry is appended. Does not wait, and decodes nothing in this thread.
   *
   * @param ahead its index minus the applied one
   */
  public void appended(long ahead, ByteString logData) {
    if (ahead > 0 && ahead <= MAX_ENTRIES_AHEAD && store.isCold()) {
      store.begin(() -> of(logData), logData.size());
    }
  }

  /**
   * Names the keys of some commands to a batch, if the store is cold.
   *
   * @return the index of the first command that is left for a later call
   */
  int prefetch(EntryBatch batch, List<@Nullable Command> commands, int from) {
    if (!store.isCold()) {
      return from + 1;
    }
    List<byte[]> keys = new ArrayList<>();
    int next = from;
    while (next < commands.size() && keys.size() < BATCH_KEYS) {
      Command command = commands.get(next++);
      if (command != null) {
        command.requests().forEach(request -> add(request, keys));
      }
    }
    batch.prefetch(keys);
    return next;
  }

  private static List<byte[]> of(ByteString logData) {
    List<byte[]> keys = new ArrayList<>();
    try {
      Commands.decode(logData).requests().forEach(request -> add(request, keys));
    } catch (KvException | InvalidArgumentException e) {
      // The apply refuses the entry, or stops.
    }
    return keys;
  }

  /*
   * In the order of the lookups. A commit finds the keys of its prepare cached. The check of a read
   * key seldom needs a lookup, but a transaction of several groups asks when each of them expires.
   */
  private static void add(Request request, List<byte[]> keys) {
    switch (request) {
      case Request.Once once -> add(once.request(), keys);
      case Request.Write write -> {
        add(write.mutations(), keys);
        write.updates().forEach(update -> keys.add(update.key()));
      }
      case Request.OnePhase onePhase -> add(onePhase.transaction(), keys);
      case Request.Prepare prepare -> {
        add(prepare.transaction(), keys);
        if (prepare.isOfSeveral() && !prepare.decides()) {
          keys.addAll(prepare.transaction().readKeys());
        }
      }
      case Request.Received received -> add(received.mutations(), keys);
      default -> {}
    }
  }

  private static void add(TransactionRequest transaction, List<byte[]> keys) {
    add(transaction.mutations(), keys);
    transaction.updates().forEach(update -> keys.add(update.key()));
  }

  private static void add(List<Mutation> mutations, List<byte[]> keys) {
    mutations.forEach(mutation -> keys.add(mutation.key()));
  }
}
