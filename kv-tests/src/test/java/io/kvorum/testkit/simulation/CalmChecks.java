// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import static io.kvorum.testkit.simulation.Load.MILLI;
import static io.kvorum.testkit.simulation.Load.SECOND;

import io.kvorum.api.Codec;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.KvException;
import io.kvorum.api.KvMap;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.api.lock.HeldLock;
import io.kvorum.api.lock.Lease;
import io.kvorum.testkit.history.Latin;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Promises of progress, which a fault may break for a while. They take longer than an action, so
 * the first quiet stretch of a seed waits for them.
 */
final class CalmChecks {

  private static final Duration LEASE = Duration.ofSeconds(4);

  /** They lie in ranges that the operator moves apart. */
  private static final List<byte[]> HOT =
      Stream.of("p/0~a", "p/0~b", "p/0~c", "p/3~a", "p/3~b", "p/3~c").map(Latin::bytes).toList();

  private final Load load;
  private int slowTransactions;

  CalmChecks(Load load) {
    this.load = load;
  }

  /** The checks of this seed, which run side by side. */
  List<Consumer<Session>> draw() {
    List<Consumer<Session>> checks = new ArrayList<>();
    if (load.limits.refuseSmallWrites()) {
      return checks;
    }
    if (load.random.nextInt(3) == 0) {
      checks.add(session -> outlastLease(session, session.kv(), "log"));
      checks.add(
          session -> outlastLease(session, session.kv().guardedBy(any -> {}), "transactions"));
    }
    if (load.random.nextBoolean()) {
      boolean keepsSnapshots = load.limits.retention().toSeconds() > 1;
      long thinks = load.oneOf(20, 60, keepsSnapshots ? 1_200 : 60) * MILLI;
      slowTransactions = thinks < SECOND ? 3 : 1;
      checks.addAll(
          Collections.nCopies(slowTransactions, session -> commitSlowly(session, thinks)));
      checks.addAll(Collections.nCopies(3, session -> writeQuickly(session, thinks / 2)));
    }
    return checks;
  }

  private void outlastLease(Session session, ReplicatedKv store, String name) {
    KvMap<String, Long> map = session.kv().map("lasting/", Codec.utf8(), Codec.int64());
    try (Lease lease = Lease.open(store, LEASE);
        HeldLock lock = lease.lock("lasting " + name, Session.LONG_TIMEOUT)) {
      lease.register(map, name, 1L);
      lease.register(map, name + " taken", 1L);
      map.put(name + " taken", 2L);
      load.kernel.sleep(LEASE.toNanos() + SECOND);
      load.check(
          map.getOrDefault(name + " taken", 0L) == 2,
          () -> "a lease of the " + name + " overwrites the value of another writer");
      load.check(
          lock.isHeld() && map.guardedBy(lock).replace(name, 1L, 1L),
          () -> "a lease of the " + name + " is not renewed");
    }
  }

  private void commitSlowly(Session session, long thinks) {
    boolean scans = load.random.nextBoolean();
    Function<Transaction, Integer> body =
        tx -> {
          List<KeyValue> found =
              scans ? tx.scan(KeyRange.prefix(Latin.bytes("p/0~")), HOT.size()) : tx.getAll(HOT);
          load.kernel.sleep(thinks);
          tx.put(Latin.bytes("slow/" + session.name()), new byte[0]);
          return found.size();
        };
    try {
      var _ = session.kv().withTimeout(Duration.ofNanos(3 * SECOND + 4 * thinks)).transact(body);
    } catch (KvException e) {
      load.kernel.fail(new AssertionError("quick transactions keep a slow one out", e));
    }
    slowTransactions--;
  }

  /* In transactions, because a reservation only delays plain writes. */
  private void writeQuickly(Session session, long longestPause) {
    while (slowTransactions > 0) {
      byte[] key = HOT.get(load.random.nextInt(HOT.size()));
      try {
        boolean _ =
            session
                .kv()
                .transact(tx -> {
                  boolean exists = tx.exists(key);
                  tx.put(key, key);
                  return exists;
                });
      } catch (KvException e) {
        load.kernel.fail(new AssertionError("slow transactions keep a write out", e));
      }
      load.kernel.sleep(load.random.nextLong(longestPause));
    }
  }
}
