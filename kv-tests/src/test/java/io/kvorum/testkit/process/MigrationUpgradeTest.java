// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.Codec;
import io.kvorum.api.KvEntry;
import io.kvorum.api.KvException;
import io.kvorum.api.KvMap;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.raft.KvorumClient;
import io.kvorum.records.Migration;
import io.kvorum.records.Table;
import io.kvorum.testkit.ThrowawayGroup;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An instance of the previous release that lacks the declaration runs through a migration. */
@Tag("slow")
class MigrationUpgradeTest {

  record Member(long id, String email) {}

  private static Table<Long, Member> members(ReplicatedKv kv) {
    return Table.builder("members", Member.class, "id", Long.class).open(kv);
  }

  @Test
  void itGetsTheRightRowsOrARefusal(@TempDir Path folder) throws Exception {
    Release release = Release.previous();
    try (ThrowawayGroup group = ThrowawayGroup.start(1, node -> {})) {
      ReplicatedKv kv = group.kv();
      Migration migration =
          Table.builder("accounts", Member.class, "email", String.class)
              .migratedFrom(members(kv), same -> same, same -> same)
              .usesOldTable()
              .open(kv)
              .migration();
      String seeds = group.cluster().address(group.node().id());
      FutureTask<String> older =
          new FutureTask<>(() -> release.run(folder, Instance.class.getName(), seeds));
      new Thread(older).start();

      List<Runnable> calls =
          List.of(migration::start, migration::rollBack, migration::start, migration::complete);
      for (int i = 0; i < calls.size(); i++) {
        Instance.await(kv, "seen " + i);
        calls.get(i).run();
        Instance.turns(kv).put("called " + i, "");
      }

      assertThat(older.get().lines().filter(line -> line.startsWith("> ")))
          .containsExactly(
              "> true, 1@, [1@], true",
              "> SchemaException, 1@, [1@], true",
              "> true, 1@, [1@], true",
              "> SchemaException, 1@, [1@], true",
              "> SchemaException, SchemaException, SchemaException, true");
    }
  }

  /** Writes, reads, lists and opens the old table after each call of the migration. */
  public static final class Instance {
    private Instance() {}

    public static void main(String[] arguments) throws InterruptedException {
      try (KvorumClient client = KvorumClient.builder().seeds(arguments[0]).start()) {
        ReplicatedKv kv = client.kv();
        Table<Long, Member> table = members(kv);
        List<Supplier<Object>> uses =
            List.of(
                () -> {
                  table.put(new Member(1, "1@"));
                  return true;
                },
                () -> table.getAll(List.of(1L)).values().iterator().next().email(),
                () -> table.entries().map(KvEntry::getValue).map(Member::email).stream().toList(),
                () -> members(kv) != null);
        for (int i = 0; i < 5; i++) {
          if (i > 0) {
            await(kv, "called " + (i - 1));
          }
          System.out.println(
              "> " + String.join(", ", uses.stream().map(Instance::outcome).toList()));
          turns(kv).put("seen " + i, "");
        }
      }
    }

    private static String outcome(Supplier<Object> use) {
      try {
        return String.valueOf(use.get());
      } catch (KvException e) {
        return e.getClass().getSimpleName();
      }
    }

    static KvMap<String, String> turns(ReplicatedKv kv) {
      return kv.map("turns/", Codec.utf8(), Codec.utf8());
    }

    static void await(ReplicatedKv kv, String turn) throws InterruptedException {
      long end = System.nanoTime() + Duration.ofMinutes(2).toNanos();
      while (turns(kv).get(turn) == null) {
        assertThat(end - System.nanoTime()).as(turn).isPositive();
        Thread.sleep(20);
      }
    }
  }
}
