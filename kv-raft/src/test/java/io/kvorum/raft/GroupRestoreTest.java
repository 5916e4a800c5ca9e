// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static io.kvorum.raft.ThreeGroups.BOUND;
import static io.kvorum.raft.ThreeGroups.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.fsm.ReplicaListener;
import io.kvorum.fsm.interpret.Lineage;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.raft.internal.cluster.shard.routes.GroupForks;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Which backups may take the place of a lost group. */
@Timeout(240)
@Tag("slow")
@SuppressWarnings("NullAway.Init")
class GroupRestoreTest {

  private static final byte[] KEY = bytes("b1");

  @TempDir Path dir;
  private ThreeGroups store;
  private KvGroups groups;

  @BeforeEach
  void start() {
    store = new ThreeGroups(dir.resolve("node"));
    groups = store.node.groups();
  }

  @AfterEach
  void stop() {
    store.close();
  }

  @Test
  void keysThatWereAwaySinceTheBackupAreNoticed() {
    Path backup = backUp(store, "before");
    groups.move(KeyRange.only(KEY), "c", BOUND);
    groups.move(KeyRange.only(KEY), "b", BOUND);

    assertThatThrownBy(() -> loseAndRestore(backup))
        .isInstanceOf(InvalidArgumentException.class)
        .hasMessageContaining("have moved since");
  }

  @Test
  void theSameGroupOfAnotherStoreIsRefused() {
    Path backup;
    try (ThreeGroups other = new ThreeGroups(dir.resolve("other"))) {
      backup = backUp(other, "foreign");
    }
    awaitHistory(store);

    assertThatThrownBy(() -> loseAndRestore(backup))
        .isInstanceOf(InvalidArgumentException.class)
        .hasMessageContaining("does not belong to group b of this store");
    assertThat(dir.resolve("node/outdated")).doesNotExist();
  }

  @Test
  void aSecondRestoreCountsThoughTheFirstBeganAheadOfTheClock() {
    Path older = backUp(store, "older");
    long ahead = LogTime.after(store.timeOf("b"), 3_600_000);
    store.leap("b", ahead);
    loseAndRestore(backUp(store, "newer"));
    GroupForks forks = groups.sharding().forks();
    await().atMost(BOUND).until(() -> forks.forkedAt("b") > ahead);

    loseAndRestore(older);

    assertThat(forks.isOutdated("b", lineage(store))).isFalse();
    assertThat(store.kv.get(KEY)).isEqualTo(bytes("older"));
  }

  private Path backUp(ThreeGroups of, String value) {
    awaitHistory(of);
    var _ = of.kv.put(KEY, bytes(value));
    return of.node.backup(dir.resolve(value)).path().resolve("groups/b");
  }

  private void loseAndRestore(Path backup) {
    ReplicaListener replica = store.replica("b").state().events();
    replica.failed(new IllegalStateException("lost"));
    var _ = groups.restore("b", backup);
  }

  private static void awaitHistory(ThreeGroups of) {
    await().atMost(BOUND).until(() -> lineage(of).current().isPresent());
  }

  private static Lineage lineage(ThreeGroups of) {
    return Lineage.of(of.replica("b").state().store());
  }
}
