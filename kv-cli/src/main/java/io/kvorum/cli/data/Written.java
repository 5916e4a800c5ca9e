// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.data;

import io.kvorum.api.Commit;
import io.kvorum.api.Mutation;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.cli.text.JsonObject;
import io.kvorum.raft.internal.group.AuditEvent;
import io.kvorum.raft.internal.group.Origin;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/** Waits for writes. */
public final class Written {

  private Written() {}

  /** Writes, and returns the commit for the terminal. */
  static String of(KeySpace keys, String action, List<Mutation> mutations, boolean json) {
    AuditEvent event =
        AuditEvent.of(action, Origin.here())
            .with("prefix", commonPrefix(mutations.stream().map(Mutation::key).toList()))
            .with("keys", mutations.size());
    Commit commit = audited(keys, event, mutations);
    return json
        ? new JsonObject().put("timestamp", commit.timestamp()).toString()
        : "committed at " + commit.timestamp();
  }

  /** Writes, and has the node log the event, unless the write was refused. */
  public static Commit audited(KeySpace keys, AuditEvent event, List<Mutation> mutations) {
    Commit commit;
    try {
      commit = await(keys.write(mutations));
    } catch (OutcomeUnknownException e) {
      keys.audit(event.with("outcome", "unknown"));
      throw e;
    }
    keys.audit(event.between(commit.timestamp() - 1, commit.timestamp()));
    return commit;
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
