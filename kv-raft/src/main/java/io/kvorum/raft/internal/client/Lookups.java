// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.MvccStore;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.internal.StoredEntry;
import io.kvorum.api.internal.call.DefaultRead;
import io.kvorum.raft.internal.client.group.GroupReads;
import io.kvorum.raft.internal.client.group.ReadAhead;
import io.kvorum.raft.internal.client.group.RemoteLookups;
import io.kvorum.raft.internal.runtime.Deadline;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The steps of {@link io.kvorum.api.internal.ListingReads} under one version of the routes. */
record Lookups(Routing routing, Deadline deadline) {

  /** Below a member's page, so that a call asks for no second page just to fill up. */
  private static final long ENOUGH_BYTES = 512 << 10;

  /** Whatever the replica has applied: no round, and no wait. */
  private static final ReadOptions APPLIED = ReadOptions.atLeast(0);

  /** Reads keys and target in one request; empty unless one remote group holds all of them. */
  Optional<List<KeyValue>> atMember(List<byte[]> keys, byte[] targetPrefix) {
    ReadOptions options = DefaultRead.OPTIONS;
    GroupReads reads = routing.readsOf(keys.get(0), options);
    return reads instanceof RemoteLookups remote
            && keys.stream().allMatch(key -> routing.readsOf(key, options).equals(reads))
            && routing.pieces(KeyRange.prefix(targetPrefix), options).stream()
                .allMatch(piece -> piece.reads().equals(reads))
        ? Optional.of(remote.getAllWithTarget(keys, targetPrefix, options, deadline))
        : Optional.empty();
  }

  /** The keys, and the likely target of the first one. */
  List<byte[]> withGuess(List<byte[]> keys, byte[] targetPrefix) {
    List<byte[]> all = new ArrayList<>(keys);
    for (KeyValue link : applied(keys.get(0))) {
      long length = targetPrefix.length + link.valueLength();
      if (!link.isLarge() && length <= MvccStore.MAX_KEY_BYTES) {
        all.add(ByteBuffer.allocate((int) length).put(targetPrefix).put(link.value()).array());
      }
    }
    return all;
  }

  private List<KeyValue> applied(byte[] key) {
    try {
      return routing.readsOf(key, APPLIED).getAll(List.of(key), APPLIED, deadline);
    } catch (ReadTimestampCompactedException e) {
      return List.of(); // the replica is catching up, so there is no guess
    }
  }

  /** See {@link io.kvorum.api.internal.ListingReads#leadingEntries}. */
  List<@Nullable KeyValue> leadingEntries(List<byte[]> keys, ReadOptions.At at) {
    Map<ByteBuffer, Optional<KeyValue>> fetched = new HashMap<>();
    List<@Nullable KeyValue> values = new ArrayList<>();
    long bytes = 0;
    for (byte[] key : keys) {
      ByteBuffer wanted = ByteBuffer.wrap(key);
      if (bytes >= ENOUGH_BYTES && !fetched.containsKey(wanted)) {
        break;
      } else if (!fetched.containsKey(wanted)) {
        fetchPage(keys.subList(values.size(), keys.size()), at, fetched);
      }
      KeyValue entry = fetched.getOrDefault(wanted, Optional.empty()).orElse(null);
      values.add(entry);
      bytes += entry == null || entry.isLarge() ? 0 : entry.valueLength();
    }
    return values;
  }

  /* Reads the first key, and of a remote group as many further keys as the same request allows. */
  private void fetchPage(
      List<byte[]> keys, ReadOptions.At at, Map<ByteBuffer, Optional<KeyValue>> fetched) {
    GroupReads reads = routing.readsOf(keys.get(0), at);
    List<KeyValue> found;
    if (reads instanceof RemoteLookups remote) {
      List<byte[]> own =
          keys.stream().filter(key -> routing.readsOf(key, at).equals(reads)).toList();
      ReadAhead.Page page = remote.firstPage(own, at, deadline);
      page.keys().forEach(key -> fetched.put(ByteBuffer.wrap(key), Optional.empty()));
      found = StoredEntry.plain(page.entries());
    } else {
      found = reads.getAll(keys.subList(0, 1), at, deadline);
    }
    found.forEach(entry -> fetched.put(ByteBuffer.wrap(entry.key()), Optional.of(entry)));
  }
}
