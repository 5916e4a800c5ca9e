// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.blob;

import io.kvorum.api.UnavailableException;
import io.kvorum.raft.internal.group.raft.Voters;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.rpc.Peers;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;

/**
 * Finds out whether enough replicas hold the large values of a group.
 *
 * @param peers asks any replica, this one included
 */
public record BlobHolders(Peers peers) {

  /**
   * Completes when a majority of the voters holds the blobs that the log refers to up to an entry;
   * fails with an {@link UnavailableException} if it does not.
   *
   * @param upload whose blobs count; 0: all
   */
  public CompletableFuture<Void> check(Voters voters, long index, long upload) {
    Set<String> all = new TreeSet<>(voters.current());
    all.addAll(voters.previous());
    Set<String> holders = ConcurrentHashMap.newKeySet();
    SortedMap<String, String> failures = new ConcurrentSkipListMap<>();
    CompletableFuture<Void> end = new CompletableFuture<>();
    List<CompletableFuture<?>> asked = new ArrayList<>();
    for (String voter : all) {
      asked.add(
          peers
              .call(voter, new PeerRequest.HoldsBlobs(index, upload))
              .thenApply(response -> {
                if (response.isAnswered()) {
                  holders.add(voter);
                } else {
                  failures.put(voter, response.why());
                }
                return voters.isMajority(holders) && end.complete(null);
              }));
    }
    CompletableFuture<Boolean> _ =
        CompletableFuture.allOf(asked.toArray(CompletableFuture<?>[]::new))
            .thenApply(nothing ->
                end.completeExceptionally(
                    new UnavailableException(
                        "some large values are not yet replicated to a majority of the voters "
                            + all
                            + ": "
                            + failures,
                        null)));
    return end;
  }
}
