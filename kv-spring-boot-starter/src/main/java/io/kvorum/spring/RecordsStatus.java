// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.raft.observe.HealthAnswer;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.springframework.beans.factory.ObjectProvider;

/**
 * The state of tables, queues and workers, for Actuator. This bean exists only with kv-records, so
 * its type names no class of that module.
 *
 * @param unopened the reason of each table and queue bean that is not open
 * @param ofWorkers the problems of this instance's workers
 * @param ofStore adds the problems of the tables and queues in a store to a list, and returns why
 *     there may be more
 */
record RecordsStatus(
    Supplier<List<String>> unopened,
    Supplier<List<String>> ofWorkers,
    BiFunction<ReplicatedKv, List<String>, Optional<String>> ofStore) {

  static RecordsStatus of(ObjectProvider<RecordsStatus> bean) {
    return bean.getIfAvailable(
        () -> new RecordsStatus(List::of, List::of, (kv, problems) -> Optional.empty()));
  }

  /** A service is ready when its store is, and its tables and queues are open. */
  HealthAnswer ready(HealthAnswer store) {
    List<String> reasons = unopened.get();
    return store.isYes() && !reasons.isEmpty()
        ? HealthAnswer.no(String.join("; ", reasons))
        : store;
  }
}
