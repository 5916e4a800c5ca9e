// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.data;

import io.kvorum.api.Commit;
import io.kvorum.api.Mutation;
import io.kvorum.cli.text.JsonObject;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/** Waits for writes. */
public final class Written {

  private Written() {}

  /** The commit, for the terminal. */
  static String of(KeySpace keys, List<Mutation> mutations, boolean json) {
    Commit commit = await(keys.write(mutations));
    return json
        ? new JsonObject().put("timestamp", commit.timestamp()).toString()
        : "committed at " + commit.timestamp();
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
