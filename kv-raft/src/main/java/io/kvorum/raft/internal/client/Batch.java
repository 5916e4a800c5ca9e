// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client;

import io.kvorum.api.Mutation;
import java.util.ArrayList;
import java.util.List;

/**
 * Gathers mutations for one entry of a log. Keys can be long, so their number alone does not tell
 * whether a group takes them at once. Not thread-safe.
 */
public final class Batch {

  private static final int MAX_MUTATIONS = 1_000;

  /** With one more mutation, however long, a batch is still below the request limit of a group. */
  private static final long MAX_BYTES = 512 * 1024;

  private final List<Mutation> mutations = new ArrayList<>();
  private long bytes;

  public void add(Mutation mutation) {
    mutations.add(mutation);
    bytes +=
        mutation.key().length + (mutation instanceof Mutation.Put put ? put.value().length : 0);
  }

  /** The length of all keys and values. */
  public long bytes() {
    return bytes;
  }

  public boolean isEmpty() {
    return mutations.isEmpty();
  }

  /** Whether the batch must be sent before more is added. */
  public boolean isFull() {
    return mutations.size() >= MAX_MUTATIONS || bytes >= MAX_BYTES;
  }

  /** Returns the gathered mutations, and empties the batch. */
  public List<Mutation> take() {
    List<Mutation> taken = List.copyOf(mutations);
    mutations.clear();
    bytes = 0;
    return taken;
  }
}
