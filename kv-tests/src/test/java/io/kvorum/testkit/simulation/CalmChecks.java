// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import static io.kvorum.testkit.simulation.Load.MILLI;
import static io.kvorum.testkit.simulation.Load.SECOND;

import io.kvorum.api.Codec;
import io.kvorum.api.KvException;
import io.kvorum.api.KvMap;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.lock.HeldLock;
import io.kvorum.api.lock.Lease;
import io.kvorum.testkit.contract.Decorated;
import io.kvorum.testkit.history.Latin;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Promises of progress, which a fault may break for a while. They take longer than an action, so
 * the first quiet stretch of a seed waits for them.
 */
final class CalmChecks {

  private static final Duration LEASE = Duration.ofSeconds(4);

  /** They lie in ranges that the operator moves apart. */
  private static final List<byte[]> HOT = List.of(Latin.bytes("p/0~"), Latin.bytes("p/3~"));

  private final Load load;
  private int slowTransactions;

  CalmChecks(Load load) {
    this.load = load;
  }

  /**
   * The checks of this seed, which run side by side.
   *
   * @param isOfNewestLevel whether the oldest of conflicting transactions must commit
   */
  List<Consumer<Session>> draw(boolean isOfNewestLevel) {
    List<Consumer<Session>> checks = new ArrayList<>();
    if (load.limits.areTight()) {
      return checks; // any call may be refused
    }
    if (load.random.nextInt(3) == 0) {
      checks.add(session -> outlastLease(session, session.kv(), "log"));
      checks.add(session -> outlastLease(session, Decorated.of(session.kv()), "transactions"));
    }
    if (isOfNewestLevel && load.random.nextBoolean()) {
      slowTransactions = 3;
      for (int i = 0; i < slowTransactions; i++) {
        checks.add(this::commitSlowly);
        checks.add(this::writeQuickly);
      }
    }
    return checks;
  }

  private void outlastLease(Session session, ReplicatedKv store, String name) {
    KvMap<String, Long> map = session.kv().map("lasting/", Codec.utf8(), Codec.int64());
    try (Lease lease = Lease.open(store, LEASE);
        HeldLock lock = lease.lock("lasting " + name, Session.LONG_TIMEOUT)) {
      lease.announce(map, name, 1L);
      lease.announce(map, name + " taken", 1L);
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

  /* The session fails the seed if this takes long. */
  private void commitSlowly(Session session) {
    long thinks = load.oneOf(20, 60) * MILLI;
    boolean unused =
        session.call(
            "a slow transaction",
            kv ->
                kv.transact(
                    tx -> {
                      boolean exist = HOT.stream().allMatch(tx::exists);
                      load.kernel.sleep(thinks);
                      tx.put(Latin.bytes("slow/" + session.name()), new byte[0]);
                      return exist;
                    }));
    slowTransactions--;
  }

  /* In transactions, because plain writes ignore reservations. */
  private void writeQuickly(Session session) {
    while (slowTransactions > 0) {
      byte[] key = HOT.get(load.random.nextInt(HOT.size()));
      try {
        boolean unused =
            session
                .kv()
                .transact(
                    tx -> {
                      boolean exists = tx.exists(key);
                      tx.put(key, key);
                      return exists;
                    });
      } catch (KvException e) {
        load.kernel.fail(new AssertionError("slow transactions keep a write out", e));
      }
      load.kernel.sleep(load.random.nextLong(15 * MILLI));
    }
  }
}
