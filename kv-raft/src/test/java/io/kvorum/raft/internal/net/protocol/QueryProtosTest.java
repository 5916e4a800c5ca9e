// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.internal.range.KeyCount;
import io.kvorum.api.internal.range.KeyMerge;
import io.kvorum.api.internal.range.KeyQuery;
import io.kvorum.raft.internal.net.protocol.NodeProto.QueryProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ReadProto;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

final class QueryProtosTest {

  private static final KeyRange A = KeyRange.prefix(new byte[] {'a'});
  private static final KeyRange B = KeyRange.prefix(new byte[] {'b'});

  @Test
  void risingRangesWithinTheReadAreAccepted() {
    assertThat(read(KeyRange.all(), count(A, B))).isEqualTo(new KeyCount(List.of(A, B), false, 5));
    assertThat(read(A, count(A).setMerge(QueryProto.Merge.newBuilder().addPrefixLengths(1))))
        .isInstanceOf(KeyMerge.class);
  }

  @Test
  void anUnknownKindIsNoQuery() {
    assertThat(read(A, count(A).clearKind())).isNull();
  }

  @Test
  void aRangeOutsideTheReadIsRefused() {
    assertThatThrownBy(() -> read(A, count(B))).isInstanceOf(InvalidArgumentException.class);
  }

  @ParameterizedTest
  @MethodSource
  void aMalformedQueryIsRefused(QueryProto.Builder query) {
    assertThatThrownBy(() -> read(KeyRange.all(), query))
        .isInstanceOf(InvalidArgumentException.class);
  }

  static List<QueryProto.Builder> aMalformedQueryIsRefused() {
    return List.of(
        count(),
        count(A).setLimit(0),
        count(B, A),
        count(A, A),
        count(KeyRange.all(), B),
        count(A, B).setMerge(QueryProto.Merge.newBuilder().addPrefixLengths(1)),
        count(A).setMerge(QueryProto.Merge.newBuilder().addPrefixLengths(2)),
        count(A, B).setGroups(QueryProto.Groups.newBuilder().setOffset(1)),
        count(A).setGroups(QueryProto.Groups.newBuilder().setOffset(-1)));
  }

  private static QueryProto.Builder count(KeyRange... ranges) {
    return QueryProto.newBuilder()
        .addAllRanges(Stream.of(ranges).map(Protos::range).toList())
        .setLimit(5)
        .setCount(QueryProto.Count.getDefaultInstance());
  }

  private static @Nullable KeyQuery read(KeyRange keys, QueryProto.Builder query) {
    return QueryProtos.query(
        ReadProto.newBuilder().setKeys(Protos.range(keys)).setQuery(query).build());
  }
}
