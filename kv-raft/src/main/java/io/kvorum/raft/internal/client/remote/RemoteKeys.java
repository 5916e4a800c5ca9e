// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.remote;

import io.kvorum.api.KeyRange;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.StoredEntry;
import io.kvorum.fsm.interpret.ReadKeys;
import io.kvorum.raft.internal.client.group.ReadAhead;
import io.kvorum.raft.internal.net.protocol.NodeProto.CallProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ReadProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ResultProto;
import io.kvorum.raft.internal.net.protocol.Protos;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Waiting;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One read of a list of keys from a remote group. It takes one round trip, and one more for each
 * further MiB of keys or values. One thread, which waits.
 */
final class RemoteKeys {

  private static final int REQUEST_BYTES = 1 << 20;
  private static final int REQUEST_KEYS = 20_000;

  private final Failover members;
  private final List<byte[]> keys;
  private final Deadline deadline;
  private final List<StoredEntry> found = new ArrayList<>();
  private byte @Nullable [] targetPrefix;
  private int done;
  private int window = REQUEST_KEYS;

  RemoteKeys(Failover members, List<byte[]> keys, Deadline deadline) {
    this.members = members;
    this.keys = keys;
    this.deadline = deadline;
  }

  /** Also reads the target of the first key, if it fits into the first page; null: no target. */
  RemoteKeys withTarget(byte @Nullable [] prefix) {
    targetPrefix = prefix;
    return this;
  }

  /** Reads at a timestamp that the member finds for all of the keys. */
  List<StoredEntry> read(RemoteTimestamps timestamps, ReadOptions options) {
    if (options instanceof ReadOptions.At || keys.size() == 1) {
      return readRest(() -> timestamps.read(options, deadline));
    }
    if (endOfRequest() == keys.size()) {
      ResultProto page = ask(timestamps.read(options, deadline));
      take(page);
      return readAt(page.getTimestamp());
    }
    // A read at a given timestamp has the member check that its group holds the keys.
    List<KeyRange> ranges = keys.stream().map(KeyRange::only).toList();
    long ts =
        Waiting.until(
            deadline,
            timestamps.find(new ReadKeys.Ranges(ranges), options, deadline),
            UnavailableException::new);
    return read(timestamps, ReadOptions.at(ts));
  }

  /** Reads at a timestamp that was found for these keys before. */
  List<StoredEntry> readAt(long ts) {
    return readRest(() -> Protos.applied(ts));
  }

  /** Ends after one round trip. */
  ReadAhead.Page firstPage(ReadProto.Builder read) {
    take(ask(read));
    List<byte[]> covered = new ArrayList<>(keys.subList(0, Math.min(done, keys.size())));
    if (done > keys.size() && !found.isEmpty()) {
      byte[] last = found.get(found.size() - 1).entry().key(); // the target, if that has a value
      if (keys.stream().noneMatch(key -> Arrays.equals(key, last))) {
        covered.add(last);
      }
    }
    return new ReadAhead.Page(covered, found);
  }

  private List<StoredEntry> readRest(Supplier<ReadProto.Builder> read) {
    while (done < keys.size()) {
      take(ask(read.get()));
    }
    return found;
  }

  private int endOfRequest() {
    int end = done;
    for (long bytes = 0; end < keys.size() && end - done < window && bytes < REQUEST_BYTES; end++) {
      bytes += keys.get(end).length;
    }
    return end;
  }

  private ResultProto ask(ReadProto.Builder read) {
    read.setKey(Protos.bytes(keys.get(done)));
    keys.subList(done, endOfRequest()).forEach(key -> read.addKeyList(Protos.bytes(key)));
    if (targetPrefix != null && read.getKeyListCount() == keys.size()) {
      read.setTargetPrefix(Protos.bytes(targetPrefix));
    }
    ResultProto page = members.await(CallProto.Builder::setGet, read, deadline);
    var _ = members.reached(page.getTimestamp());
    return page;
  }

  private void take(ResultProto page) {
    page.getEntriesList().forEach(entry -> found.add(Protos.stored(entry)));
    int read = page.getKeysRead();
    done += read;
    window = Math.min(REQUEST_KEYS, 8 * read); // pages of large values leave most keys unread
  }
}
