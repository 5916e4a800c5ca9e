// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.contract;

import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.kvorum.api.ForwardingKv;
import io.kvorum.api.Guard;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.testkit.LocalCluster;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Locks keep their promises on a store that offers only transactions, and when such leases meet
 * those of the state machine, as they do in an upgrade.
 */
@Timeout(180)
@Tag("slow")
@Tag("gate")
class LocksByTransactionsTest {

  @TempDir static Path folder;

  private static LocalCluster cluster;

  /** Its leases use transactions, as under a guard. Unlike a guarded store, it deletes prefixes. */
  private static final class SeemsGuarded extends ForwardingKv {
    SeemsGuarded(ReplicatedKv kv) {
      super(kv);
    }

    @Override
    protected ReplicatedKv wrap(ReplicatedKv view) {
      return new SeemsGuarded(view);
    }

    @Override
    public List<Guard> guards() {
      return List.of(any -> {});
    }
  }

  @BeforeAll
  static void start() {
    cluster = LocalCluster.start(folder, 1);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @TestFactory
  Stream<DynamicTest> promises() {
    ReplicatedKv log = cluster.awaitKv();
    ReplicatedKv plain = new SeemsGuarded(log);
    return Stream.of(
            Map.entry("transactions", List.of(plain)),
            Map.entry("transactions, then the log", List.of(plain, log)),
            Map.entry("the log, then transactions", List.of(log, plain)))
        .flatMap(stores ->
            LockPromises.all().stream()
                .filter(promise -> stores.getValue().size() == 1 || !isOfOrder(promise))
                .map(promise -> {
                  String name = stores.getKey() + ": " + promise.words();
                  return dynamicTest(name, () -> promise.check(stores.getValue(), name + "/"));
                }));
  }

  /* The log serves its own claims first. */
  private static boolean isOfOrder(KvPromise promise) {
    return promise.words().contains("waited longest");
  }
}
