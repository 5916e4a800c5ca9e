// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.records;

import static io.kvorum.testkit.records.Instances.atomically;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.KvEntry;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.records.Table;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.simulation.Simulated;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A removal at a client, beside updates of the indexed field, expiries and a lost leader. */
@Tag("slow")
@Simulated
class RemovalUnderFaultsTest {
  record Session(int id, String user, int seen) {}

  private static final int LASTING = 60;
  private static final int EXPIRING = 60;

  @ParameterizedTest
  @EnumSource(names = {"CLIENTS", "SPREAD"})
  void noRowOfTheListingStays(Instances.Setup setup) throws Exception {
    try (Instances instances = new Instances(setup)) {
      ReplicatedKv client = instances.kv(2);
      Table<Integer, Session> sessions =
          Table.builder("t", Session.class, "id", Integer.class)
              .index("user", "user", "seen")
              .open(client);
      sessions.put(new Session(-1, "bob", 0));
      LocalCluster cluster = instances.group.cluster();

      for (boolean losesLeader : new boolean[] {false, true}) {
        atomically(
            client,
            tx -> {
              for (int id = 0; id < LASTING; id++) {
                sessions.in(tx).put(new Session(id, "ann", 0));
              }
              for (int n = 1; n <= EXPIRING; n++) {
                sessions.in(tx).put(new Session(LASTING + n, "ann", n), Duration.ofMillis(5L * n));
              }
            });
        AtomicBoolean isOver = new AtomicBoolean();
        Instances.together(
            4,
            thread -> {
              if (thread == 0) {
                try {
                  assertThat(sessions.entriesBy("user").under("ann").removeAll())
                      .isBetween((long) LASTING, (long) LASTING + EXPIRING);
                } finally {
                  isOver.set(true);
                }
              } else if (thread == 1 && losesLeader) {
                cluster.stop(cluster.awaitLeader().id());
              } else {
                for (Random random = new Random(thread); !isOver.get(); ) {
                  int seen = random.nextInt();
                  sessions.update(random.nextInt(LASTING), old -> new Session(old.id, "ann", seen));
                }
              }
            });

        // An index entry may expire before its row, by the clock of another group.
        assertThat(sessions.entries().to(LASTING).map(KvEntry::getKey).stream())
            .containsExactly(-1);
        assertThat(sessions.entriesBy("user").count()).isOne();
      }
    }
  }
}
