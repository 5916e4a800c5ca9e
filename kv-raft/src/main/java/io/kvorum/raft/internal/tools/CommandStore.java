// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.tools;

import io.kvorum.api.Commit;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.raft.internal.client.KvClient;
import java.io.InputStream;
import java.time.Duration;
import java.util.function.LongSupplier;

/** A store, with the calls that only commands make. Thread-safe. */
public final class CommandStore {

  private final KvClient client;

  public CommandStore(KvClient client) {
    this.client = client;
  }

  public ReplicatedKv kv() {
    return client;
  }

  public CommandStore withTimeout(Duration timeout) {
    return new CommandStore(client.withTimeout(timeout));
  }

  /** See {@link KvClient#audit}. */
  public void audit(CommandEvent event) {
    client.audit(event.event());
  }

  /** See {@link KvClient#putStreamIfUnchanged}. */
  public Commit putStreamIfUnchanged(
      Mutation.Put put, InputStream value, LongSupplier unchangedSince) {
    return client.putStreamIfUnchanged(put, value, unchangedSince);
  }
}
