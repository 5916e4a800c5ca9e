// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.Codec;
import io.kvorum.api.KvListing;
import io.kvorum.api.KvMap;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.UnavailableException;
import io.kvorum.testkit.KvorumTest;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import org.junit.jupiter.api.Test;

/** What an iterator does after a function of its listing has thrown. */
@KvorumTest
final class FailedJoinTest {

  private final Queue<RuntimeException> failures = new ArrayDeque<>();

  private int join(int id) {
    if (id == 2 && !failures.isEmpty()) {
      throw failures.remove();
    }
    return id;
  }

  @Test
  void anItemComesAgainAfterAnOutageButNotAfterAnotherFailure(ReplicatedKv kv) {
    KvMap<Integer, String> orders = kv.map("orders/", Codec.int32(), Codec.utf8());
    orders.putAll(Map.of(1, "", 2, "", 3, ""));
    for (KvListing<Integer> listing :
        List.of(
            orders.keys().filter(id -> join(id) > 0),
            orders.keys().map(this::join),
            orders.keys().filter(id -> id > 0).map(this::join))) {
      RuntimeException outage = new UnavailableException("no leader", null);
      assertThat(restAfter(listing, outage, outage)).toIterable().containsExactly(2, 3);
      assertThat(restAfter(listing, new ArithmeticException())).toIterable().containsExactly(3);
    }
  }

  private Iterator<Integer> restAfter(KvListing<Integer> listing, RuntimeException... thrown) {
    failures.addAll(List.of(thrown));
    Iterator<Integer> items = listing.stream().iterator();
    assertThat(items.next()).isOne();
    for (RuntimeException failure : thrown) {
      assertThatThrownBy(items::hasNext).isSameAs(failure);
    }
    return items;
  }
}
