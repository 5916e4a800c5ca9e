// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.process;

import io.kvorum.api.LogPosition;
import io.kvorum.api.internal.call.Blocking;
import io.kvorum.raft.ReplicaHash;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;

/**
 * Finds a log position at which all replicas have the same hash. The log of a group grows by
 * itself, as time passes and values expire, and a hash takes longer the larger the replica is. So
 * all replicas are queried at once, and their earlier responses count, too.
 */
final class EqualHashes {

  private final List<String> ids;
  private final Map<LogPosition, Map<String, String>> known = new HashMap<>();

  EqualHashes(List<String> ids) {
    this.ids = ids;
  }

  /**
   * Asks each replica once more.
   *
   * @return the hash that all replicas have had; empty if they have not been at the same position
   *     yet
   * @throws IllegalStateException if two replicas differ at the same position
   */
  Optional<ReplicaHash> compare(Function<String, ReplicaHash> replicas) {
    Map<String, CompletableFuture<ReplicaHash>> asked = new TreeMap<>();
    for (String id : ids) {
      asked.put(
          id,
          CompletableFuture.supplyAsync(
              () -> replicas.apply(id), task -> new Thread(task, "hash of " + id).start()));
    }
    Optional<ReplicaHash> same = Optional.empty();
    for (Map.Entry<String, CompletableFuture<ReplicaHash>> answer : asked.entrySet()) {
      ReplicaHash hash = join(answer.getValue());
      Map<String, String> there = known.computeIfAbsent(hash.position(), at -> new TreeMap<>());
      there.put(answer.getKey(), hash.sha256());
      if (there.values().stream().distinct().count() > 1) {
        throw new IllegalStateException(
            "the replicas hold different bytes at log position " + hash.position() + ": " + there);
      } else if (there.size() == ids.size()) {
        same = Optional.of(hash);
      }
    }
    return same;
  }

  private static ReplicaHash join(CompletableFuture<ReplicaHash> hash) {
    try {
      return Blocking.join(hash);
    } catch (CompletionException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : e;
    }
  }
}
