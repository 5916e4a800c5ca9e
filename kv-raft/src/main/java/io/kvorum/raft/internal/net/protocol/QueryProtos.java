// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.protocol;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.MvccStore;
import io.kvorum.api.internal.codec.ComponentLayout;
import io.kvorum.api.internal.range.KeyCount;
import io.kvorum.api.internal.range.KeyGroups;
import io.kvorum.api.internal.range.KeyMerge;
import io.kvorum.api.internal.range.KeyQuery;
import io.kvorum.api.internal.range.Position;
import io.kvorum.api.internal.range.Ranges;
import io.kvorum.raft.internal.net.protocol.NodeProto.EntryProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.QueryAnswerProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.QueryProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ReadProto;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A {@link KeyQuery} and its answer as messages. */
public final class QueryProtos {
  private QueryProtos() {}

  public static QueryProto query(KeyQuery query) {
    QueryProto.Builder proto = QueryProto.newBuilder().setReverse(query.reverse());
    query.ranges().forEach(range -> proto.addRanges(Protos.range(range)));
    switch (query) {
      case KeyMerge merge -> {
        QueryProto.Merge.Builder kind = QueryProto.Merge.newBuilder().setIsIndex(merge.isIndex());
        Arrays.stream(merge.prefixLengths()).forEach(kind::addPrefixLengths);
        if (merge.after() != null) {
          kind.setAfter(Protos.bytes(merge.after().bytes()));
        }
        proto.setLimit(merge.limit()).setMerge(kind);
      }
      case KeyGroups groups ->
          proto
              .setLimit(groups.limit())
              .setGroups(
                  QueryProto.Groups.newBuilder()
                      .setOffset(groups.offset())
                      .setLength(groups.layout().length())
                      .setHasNullMark(groups.layout().hasNullMark()));
      case KeyCount count ->
          proto.setLimit(count.limit()).setCount(QueryProto.Count.getDefaultInstance());
    }
    return proto.build();
  }

  /**
   * The query of a scan; null if it has none that this release knows.
   *
   * @throws InvalidArgumentException if the query breaks the rules of its kind
   */
  public static @Nullable KeyQuery query(ReadProto read) {
    QueryProto proto = read.getQuery();
    if (proto.getKindCase() == QueryProto.KindCase.KIND_NOT_SET) {
      return null;
    }
    List<KeyRange> ranges = proto.getRangesList().stream().map(Protos::range).toList();
    check(!ranges.isEmpty() && proto.getLimit() > 0);
    KeyRange rest = Protos.range(read.getKeys());
    for (KeyRange range : ranges) { // a disorder would put wrong counts into the replica's cache
      check(!range.isEmpty() && range.intersection(rest).equals(range));
      byte[] end = range.end();
      rest = end == null ? KeyRange.of(null, new byte[0]) : Ranges.beyond(rest, end, false);
    }
    int limit = (int) Math.min(proto.getLimit(), Integer.MAX_VALUE);
    if (proto.hasMerge()) {
      QueryProto.Merge merge = proto.getMerge();
      int[] lengths = merge.getPrefixLengthsList().stream().mapToInt(length -> length).toArray();
      check(lengths.length == ranges.size());
      for (int i = 0; i < lengths.length; i++) {
        checkPrefix(ranges.get(i), lengths[i]);
      }
      Position after = merge.hasAfter() ? Position.of(merge.getAfter().toByteArray()) : null;
      return new KeyMerge(ranges, lengths, proto.getReverse(), merge.getIsIndex(), after, limit);
    } else if (proto.hasGroups()) {
      QueryProto.Groups groups = proto.getGroups();
      check(ranges.size() == 1 && groups.getLength() <= MvccStore.MAX_KEY_BYTES);
      checkPrefix(ranges.get(0), groups.getOffset());
      return new KeyGroups(
          ranges.get(0),
          proto.getReverse(),
          groups.getOffset(),
          new ComponentLayout(groups.getLength(), groups.getHasNullMark()),
          limit);
    }
    return new KeyCount(ranges, proto.getReverse(), proto.getLimit());
  }

  public static QueryAnswerProto answer(KeyQuery.Answer answer) {
    QueryAnswerProto.Builder proto =
        QueryAnswerProto.newBuilder().setFirstExpiry(answer.firstExpiry());
    for (KeyValue entry : answer.entries()) {
      proto.addEntries(
          EntryProto.newBuilder()
              .setKey(Protos.bytes(entry.key()))
              .setValue(Protos.bytes(entry.value())));
    }
    Arrays.stream(answer.counts()).forEach(proto::addCounts);
    if (answer.stop() != null) {
      proto.setStop(Protos.bytes(answer.stop()));
    }
    return proto.build();
  }

  public static KeyQuery.Answer answer(QueryAnswerProto proto) {
    return new KeyQuery.Answer(
        proto.getEntriesList().stream().map(Protos::entry).toList(),
        proto.getCountsList().stream().mapToLong(count -> count).toArray(),
        proto.hasStop() ? proto.getStop().toByteArray() : null,
        proto.getFirstExpiry());
  }

  private static void checkPrefix(KeyRange range, int length) {
    byte[] start = range.start();
    check(
        start != null
            && length >= 0
            && length <= start.length
            && range.intersection(KeyRange.prefix(Arrays.copyOf(start, length))).equals(range));
  }

  private static void check(boolean holds) {
    if (!holds) {
      throw new InvalidArgumentException("the query of a listing is malformed");
    }
  }
}
