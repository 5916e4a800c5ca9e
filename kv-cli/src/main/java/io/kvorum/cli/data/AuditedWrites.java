// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.data;

import io.kvorum.api.Commit;
import io.kvorum.api.KeyValue;
import io.kvorum.api.Mutation;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.Transaction;
import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.text.JsonObject;
import io.kvorum.raft.internal.tools.CommandEvent;
import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.tools.Schemas;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Waits for writes. */
public final class AuditedWrites {

  private AuditedWrites() {}

  /** Writes, and returns the commit for the terminal. */
  static String of(KeySpace keys, String action, List<Mutation> mutations, boolean json) {
    checkUnowned(keys, action, mutations);
    CommandEvent event =
        CommandEvent.of(action)
            .with("prefix", commonPrefix(mutations.stream().map(Mutation::key).toList()))
            .with("keys", mutations.size());
    return line(audited(keys, event, mutations), json);
  }

  /* A write of single keys would bypass the indexes of a table, or the counters of a queue. */
  private static void checkUnowned(KeySpace keys, String action, List<Mutation> mutations) {
    Schemas schemas = Schemas.of(keys.kv());
    List<Description> owners = keys.owners(mutations.stream().map(Mutation::key).toList());
    if (!owners.isEmpty()) {
      Description owner = owners.get(0);
      throw new InvalidInputException(
          "the keys under "
              + owner.name()
              + "/ belong to "
              + owner
              + ", so nothing was changed; use "
              + (owner.isQueue() ? "kv queues" : "kv tables " + action + " " + owner.name()));
    }
    for (Mutation each : mutations) {
      if (each instanceof Mutation.Put put
          && schemas.describe(new KeyValue(put.key(), put.value())).isPresent()) {
        throw new InvalidInputException(
            "the value is the schema of a table or queue, which cannot be written as a plain key; nothing was changed. To restore a table or queue, run 'kv undo', or run 'kv import' with its whole export");
      }
    }
  }

  /** A commit for the terminal. */
  public static String line(Commit commit, boolean json) {
    return json
        ? new JsonObject().with("timestamp", commit.timestamp()).toString()
        : "committed at " + commit.timestamp();
  }

  /** Writes, and has the node log the event, unless the write was refused. */
  public static Commit audited(KeySpace keys, CommandEvent event, List<Mutation> mutations) {
    return audited(keys, event, () -> Optional.of(await(keys.write(mutations)))).orElseThrow();
  }

  /** Likewise for a transaction. Returns its commit; empty if it has written nothing. */
  public static Optional<Commit> audited(
      KeySpace keys, CommandEvent event, Consumer<Transaction> body) {
    return audited(
        keys,
        event,
        () -> {
          List<Commit> commits = new ArrayList<>();
          keys.kv()
              .transact(tx -> {
                body.accept(tx);
                tx.onCommit(commits::add);
                return null;
              });
          return commits.stream().findFirst();
        });
  }

  private static Optional<Commit> audited(
      KeySpace keys, CommandEvent event, Supplier<Optional<Commit>> write) {
    Optional<Commit> result;
    try {
      result = write.get();
    } catch (OutcomeUnknownException e) {
      keys.audit(event.with("outcome", "unknown"));
      throw e;
    }
    result.ifPresent(
        commit -> keys.audit(event.between(commit.timestamp() - 1, commit.timestamp())));
    return result;
  }

  /** The longest prefix of all these keys, of which there is at least one. */
  public static byte[] commonPrefix(List<byte[]> keys) {
    byte[] prefix = keys.get(0);
    for (byte[] key : keys) {
      int differs = Arrays.mismatch(prefix, key);
      prefix = differs < 0 ? prefix : Arrays.copyOf(prefix, differs);
    }
    return prefix;
  }

  /**
   * Waits for the commit. If the write was refused or has failed, throws the exception that says
   * why.
   */
  public static Commit await(CompletableFuture<Commit> write) {
    try {
      return write.join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof RuntimeException known ? known : e;
    }
  }
}
