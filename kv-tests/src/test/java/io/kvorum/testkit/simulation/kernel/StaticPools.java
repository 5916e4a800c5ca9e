// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation.kernel;

import java.lang.reflect.Method;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutorService;

/**
 * The executors that the product keeps in static fields, once for each process. Otherwise their
 * threads would outlive a seed, and pause with the process that has happened to start them.
 */
final class StaticPools {

  /** The copy of a class's initialiser that hands its executors to {@link #keep}. */
  static final String INITIALISER = "$createPools";

  private final Map<String, Object> byField = new LinkedHashMap<>();

  Object get(Class<?> owner, String field) {
    if (!byField.containsKey(field)) {
      try {
        Method initialiser = owner.getDeclaredMethod(INITIALISER);
        initialiser.setAccessible(true);
        initialiser.invoke(null);
      } catch (ReflectiveOperationException e) {
        throw new LinkageError("cannot create " + field + " for a process", e);
      }
    }
    return Objects.requireNonNull(byField.get(field), field);
  }

  void keep(String field, Object pool) {
    byField.put(field, pool);
  }

  void shutDown() {
    for (Object pool : List.copyOf(byField.values())) {
      if (pool instanceof ExecutorService service) {
        service.shutdownNow();
      }
    }
  }
}
