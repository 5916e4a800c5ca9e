// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.mockito.AdditionalAnswers.delegatesTo;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.spy;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.lock.HeldLock;
import io.kvorum.api.lock.Lease;
import io.kvorum.raft.KvNode;
import io.kvorum.records.Table;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.aop.framework.ProxyFactory;

/** The proxies of Spring and the spies of Mockito lead to their store. */
@Tag("slow")
class ProxiedStoreTest {
  private static final Duration HOUR = Duration.ofHours(1);

  record Seat(int id, String user) {}

  @Test
  void tablesAndLocksWorkOnProxiesAndSpies(@TempDir Path dir) {
    try (KvNode node = KvNode.open(dir)) {
      ReplicatedKv real = node.kv().withTimeout(Duration.ofMinutes(1));
      for (ReplicatedKv kv :
          List.of(
              spy(real),
              mock(ReplicatedKv.class, delegatesTo(real)),
              (ReplicatedKv) new ProxyFactory(real).getProxy())) {
        Table<Integer, Seat> seats =
            Table.builder("seats", Seat.class, "id", Integer.class)
                .uniqueIndex("user", "user")
                .open(kv);
        seats.put(new Seat(1, "ann"), HOUR);
        seats.update(1, seat -> new Seat(1, "bob"));

        assertThat(seats.getBy("user", "bob")).isEqualTo(new Seat(1, "bob"));
        assertThat(seats.entriesBy("user").count()).isOne();
        assertThat(seats.expiryOf(1)).isPresent();
        try (Lease lease = Lease.open(kv, HOUR);
            Lease rival = Lease.open(real, HOUR);
            HeldLock lock = lease.lock("lock", HOUR)) {
          assertThat(rival.tryLock(lock.name())).isNull();
        }
      }
    }
  }

  @Test
  void aMockWithoutAStoreActsAsAClosedNode() {
    try (Lease lease = Lease.open(mock(ReplicatedKv.class), HOUR)) {
      assertThatThrownBy(() -> lease.tryLock("lock")).isInstanceOf(UnavailableException.class);
    }
  }
}
