// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.raft.observe.HealthAnswer;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import org.springframework.beans.factory.ObjectProvider;

/**
 * The state of tables, queues and workers, for Actuator. This bean exists only with kv-records, so
 * its type names no class of that module.
 *
 * @param unopened the reason of each table and queue bean that is not open
 * @param ofWorkers the problems of this instance's workers
 * @param ofStore reads the problems of all tables and queues in a store
 */
record RecordsStatus(
    Supplier<List<String>> unopened,
    Supplier<List<String>> ofWorkers,
    Function<ReplicatedKv, List<String>> ofStore) {

  static RecordsStatus of(ObjectProvider<RecordsStatus> bean) {
    return bean.getIfAvailable(() -> new RecordsStatus(List::of, List::of, kv -> List.of()));
  }

  /** A service is ready when its store is, and its tables and queues are open. */
  HealthAnswer ready(HealthAnswer store) {
    List<String> reasons = unopened.get();
    return store.isYes() && !reasons.isEmpty()
        ? HealthAnswer.no(String.join("; ", reasons))
        : store;
  }
}
