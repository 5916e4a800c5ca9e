// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.contract;

import static io.kvorum.testkit.contract.EveryStore.bytes;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.kvorum.api.Codec;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvMap;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.lock.HeldLock;
import io.kvorum.api.lock.Lease;
import io.kvorum.raft.KvorumClient;
import io.kvorum.records.SchemaException;
import io.kvorum.records.Table;
import io.kvorum.records.WorkQueue;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.Seeds;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SortedSet;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Nodes and clients use owners with random nested names, beside a model of who has which keys. No
 * call touches a stranger's keys, and only a call whose keys overlap somebody's is refused.
 */
@Tag("slow")
@Timeout(600)
final class OwnersModelTest {

  private static final int STEPS = 500;
  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final List<String> PARTS = List.of("a", "b", "a/", "b/");

  record Row(long id) {}

  private enum Kind {
    MAP,
    SEQUENCE,
    TABLE,
    QUEUE,
    LOCKS
  }

  private record Owner(Kind kind, String name) {
    boolean covers(Owner other) {
      return kind == Kind.SEQUENCE ? equals(other) : other.name.startsWith(name);
    }
  }

  private static final Owner LOCKS = new Owner(Kind.LOCKS, "kvorum.lock/");

  private final Random random = new Random(Seeds.of(OwnersModelTest.class));

  /** The owners that have keys, each with what it has stored. */
  private final Map<Owner, SortedSet<String>> model = new LinkedHashMap<>();

  private final List<String> history = new ArrayList<>();
  private int refusals;

  @Test
  void noCallTouchesAStrangerAndNoneIsRefusedWithoutOne(@TempDir Path folder) {
    model.put(LOCKS, new TreeSet<>());
    try (LocalCluster cluster =
            LocalCluster.start(folder, 3, node -> node.requestTimeout(PATIENCE));
        KvorumClient holder = client(cluster);
        Lease lease = Lease.open(holder.kv(), Duration.ofMinutes(10));
        HeldLock lock = lease.lock("a/b", PATIENCE)) {
      cluster.awaitLeader().cluster().raiseFeatureLevel(6, PATIENCE);
      cluster.awaitConverged();
      for (int step = 0; step < STEPS; step++) {
        String id = cluster.ids().get(random.nextInt(3));
        if (step % 100 == 99) {
          cluster.restart(id).awaitLeader(PATIENCE);
        }
        if (random.nextInt(8) > 0) {
          step(cluster.node(id).kv());
        } else {
          try (KvorumClient client = client(cluster)) {
            step(client.kv());
          }
        }
        checkStore(holder.kv());
      }
      assertThat(lock.isHeld()).isTrue();
      assertThat(lease.tryLock("a/b")).isNull();
    }
    assertThat(refusals).isBetween(STEPS / 10, STEPS * 9 / 10);
  }

  private static KvorumClient client(LocalCluster cluster) {
    String seeds = String.join(",", cluster.ids().stream().map(cluster::address).toList());
    return KvorumClient.builder().seeds(seeds).requestTimeout(PATIENCE).start();
  }

  private Owner anyOwner() {
    List<Owner> present = List.copyOf(model.keySet());
    if (present.size() > 1 && random.nextInt(3) == 0) {
      return present.get(1 + random.nextInt(present.size() - 1));
    }
    String name =
        String.join("", random.ints(1 + random.nextInt(3), 0, 4).mapToObj(PARTS::get).toList());
    return switch (random.nextInt(12)) {
      case 0 -> new Owner(Kind.TABLE, name.replace("/", "") + "/");
      case 1 -> new Owner(Kind.QUEUE, name.replace("/", "") + "/");
      case 2 -> new Owner(Kind.SEQUENCE, name);
      case 3 -> new Owner(Kind.MAP, LOCKS.name.substring(0, 1 + random.nextInt(12)));
      default -> new Owner(Kind.MAP, name);
    };
  }

  private void step(ReplicatedKv kv) {
    Owner owner = anyOwner();
    int verb = random.nextInt(6);
    String key = PARTS.get(random.nextInt(4)) + PARTS.get(random.nextInt(4));
    history.add(owner + " " + verb + " " + key);
    boolean overlaps =
        model.keySet().stream()
            .anyMatch(
                other -> !other.equals(owner) && (other.covers(owner) || owner.covers(other)));
    Throwable refusal = catchThrowable(() -> call(kv, owner, verb, key));
    if (refusal != null) {
      assertThat(refusal)
          .as("%s", history)
          .isInstanceOfAny(InvalidArgumentException.class, SchemaException.class);
      assertThat(overlaps).as("%s after %s", refusal, history).isTrue();
      refusals++;
    }
    model.entrySet().removeIf(one -> one.getValue().isEmpty() && !one.getKey().equals(LOCKS));
    assertThat(overlaps && model.containsKey(owner)).as("overlap after %s", history).isFalse();
  }

  private void call(ReplicatedKv kv, Owner owner, int verb, String key) {
    SortedSet<String> stored = model.computeIfAbsent(owner, first -> new TreeSet<>());
    String name = owner.name;
    if (owner.kind == Kind.MAP) {
      callMap(kv, kv.map(name, Codec.utf8(), Codec.utf8()), stored, verb, key);
    } else if (verb > 3 && !stored.isEmpty()) {
      var _ = owner.kind == Kind.SEQUENCE ? kv.counter(name).reset() : kv.deletePrefix(bytes(name));
      stored.clear();
    } else {
      String table = name.substring(0, name.length() - 1);
      long count =
          switch (owner.kind) {
            case TABLE -> {
              var rows = Table.builder(table, Row.class, "id", Long.class).open(kv);
              rows.insert(new Row(stored.size()));
              yield rows.entries().count();
            }
            case QUEUE -> {
              var jobs = WorkQueue.builder(table, Row.class).open(kv);
              jobs.enqueue(new Row(stored.size()));
              yield jobs.statistics().depth();
            }
            default -> kv.sequence(name, 1).next();
          };
      stored.add("" + stored.size());
      assertThat(count).isEqualTo(stored.size());
    }
  }

  private static void callMap(
      ReplicatedKv kv, KvMap<String, String> map, SortedSet<String> stored, int verb, String key) {
    switch (verb) {
      case 0 -> map.put(key, map.prefix());
      case 1 -> kv.transact(tx -> map.in(tx).compute(key, (same, old) -> map.prefix()));
      case 2 -> map.remove(key);
      case 3 -> assertThat(map.keys().stream()).containsExactlyElementsOf(stored);
      case 4 -> map.keys().filter(any -> true).removeAll();
      default -> map.clear();
    }
    if (verb < 2) {
      stored.add(key);
    } else if (verb != 3) {
      stored.removeIf(one -> verb > 3 || one.equals(key));
    }
  }

  private void checkStore(ReplicatedKv kv) {
    Map<String, String> found = new LinkedHashMap<>();
    kv.entries(KeyRange.all()).stream()
        .forEach(one -> found.put(new String(one.key(), UTF_8), new String(one.value(), UTF_8)));
    model.forEach((owner, stored) -> {
      assertThat(found.keySet()).as("%s", history).anyMatch(key -> key.startsWith(owner.name));
      if (owner.kind == Kind.MAP) {
        stored.forEach(key ->
            assertThat(found.remove(owner.name + key)).as("%s", history).isEqualTo(owner.name));
      } else {
        found.keySet().removeIf(key -> owner.covers(new Owner(Kind.SEQUENCE, key)));
      }
    });
    assertThat(found).as("%s", history).isEmpty();
  }
}
