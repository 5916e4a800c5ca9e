// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.diagnosis;

import io.kvorum.api.KeyRange;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.StoreReader;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.internal.client.group.GroupClient;
import io.kvorum.raft.internal.cluster.shard.moves.RangeSample;
import io.kvorum.raft.internal.net.protocol.NodeProto.SizeProto;
import io.kvorum.raft.internal.net.protocol.Protos;
import io.kvorum.raft.internal.runtime.Deadline;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. The store does not know the prefixes of maps, so they are guessed from the
 * keys: one seek finds a key, and the next seek begins behind its prefix. Keys without a separator
 * would each take a seek. So once many names share their first byte, their common beginning
 * replaces them. That bounds the seeks, and RangeSample bounds the reads within each prefix.
 */
/**
 * The keys and bytes of a store by prefix, at one timestamp.
 *
 * @param fileBytes about how many bytes of table files some keys take
 * @param deadline at which each method throws UnavailableException
 */
public record PrefixSizes(
    StoreReader store, ToLongFunction<KeyRange> fileBytes, long ts, Deadline deadline) {

  /** The most names that share their first byte. */
  static final int MAX_NAMES = 24;

  private static final int MAX_NAME_BYTES = 100;

  /** The prefixes share this many samples, and each gets at least one. */
  private static final int SAMPLES = 128;

  private static final long SAMPLE_BYTES = 128 << 10;

  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Name(byte[] bytes, boolean isKey) {

    KeyRange keys() {
      return isKey ? KeyRange.only(bytes) : KeyRange.prefix(bytes);
    }
  }

  /** Of the newest state of a replica's group. */
  public static PrefixSizes ofNewest(GroupClient group, Deadline deadline) {
    long ts = group.timestamps().awaitNewest(deadline);
    return new PrefixSizes(group.store(), group::fileBytes, ts, deadline);
  }

  /**
   * The length of the prefix that ends with the next '/' or ':' of a key; 0 if there is none. A
   * control character before it shows that the byte is part of a number.
   */
  static int separated(byte[] key, int from) {
    for (int i = from; i < Math.min(key.length, from + MAX_NAME_BYTES); i++) {
      if (key[i] == '/' || key[i] == ':') {
        return i + 1;
      } else if (Byte.toUnsignedInt(key[i]) < ' ') {
        break;
      }
    }
    return 0;
  }

  /** The longer prefixes below a prefix, in their order. Each key of the range counts in one. */
  public List<SizeProto> below(byte[] prefix, KeyRange range) {
    KeyRange keys = range.intersection(KeyRange.prefix(prefix));
    List<Name> names = names(prefix.length, keys);
    return names.stream()
        .map(name ->
            measure(name.keys().intersection(keys), Math.max(1, SAMPLES / names.size()))
                .setPrefix(Protos.bytes(name.bytes()))
                .setIsKey(name.isKey())
                .build())
        .toList();
  }

  /** The sum of a range, from so many samples. */
  SizeProto.Builder measure(KeyRange keys, int samples) {
    SizeProto.Builder sum = SizeProto.newBuilder();
    new RangeSample(store, fileBytes, samples, SAMPLE_BYTES)
        .measure(
            keys,
            ts,
            deadline,
            new RangeSample.Sink() {
              @Override
              public void add(byte[] key, long bytes) {
                sum.setKeys(sum.getKeys() + 1).setBytes(sum.getBytes() + bytes);
              }

              @Override
              public void skip(byte[] from, long count, long bytes) {
                sum.setKeys(sum.getKeys() + count)
                    .setBytes(sum.getBytes() + bytes)
                    .setIsEstimate(true);
              }
            });
    return sum;
  }

  private List<Name> names(int from, KeyRange keys) {
    List<Name> names = new ArrayList<>();
    int run = 0; // the names from here on share their first byte
    byte[] key = edge(keys, false);
    while (key != null) {
      if (run < names.size() && Arrays.mismatch(names.get(run).bytes(), key) == from) {
        run = names.size();
      }
      Name name = nameOf(key, from);
      if (names.size() - run == MAX_NAMES) {
        name = commonBeginning(names.get(run), from, keys);
        names.subList(run, names.size()).clear();
      }
      names.add(name);
      byte[] end = name.keys().end();
      key = end == null ? null : edge(keys.intersection(KeyRange.from(end)), false);
    }
    return names;
  }

  private static Name nameOf(byte[] key, int from) {
    int length = separated(key, from);
    return length == 0 && key.length < from + MAX_NAME_BYTES
        ? new Name(key, true)
        : new Name(Arrays.copyOf(key, length == 0 ? from + MAX_NAME_BYTES : length), false);
  }

  private Name commonBeginning(Name first, int from, KeyRange keys) {
    KeyRange run = KeyRange.prefix(Arrays.copyOf(first.bytes(), from + 1)).intersection(keys);
    byte[] last = Objects.requireNonNull(edge(run, true));
    return new Name(Arrays.copyOf(last, Arrays.mismatch(first.bytes(), last)), false);
  }

  private byte @Nullable [] edge(KeyRange keys, boolean isLast) {
    if (deadline.hasPassed()) {
      throw new UnavailableException("timed out measuring the sizes of the key prefixes", null);
    }
    try (MvccCursor cursor = store.openCursor(keys, ts, isLast)) {
      return cursor.next() ? cursor.key() : null;
    }
  }
}
