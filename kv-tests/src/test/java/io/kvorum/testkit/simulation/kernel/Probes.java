// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation.kernel;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** The methods of the product whose calls are counted. A probe stays for the life of the JVM. */
final class Probes {

  private static final Set<String> ADDED = new HashSet<>();
  private static final Map<String, List<String>> BY_METHOD = new ConcurrentHashMap<>();

  private Probes() {}

  static void add(String what, String name) {
    if (!ADDED.contains(what + " at " + name)) {
      ProductMethod method = ProductMethod.parse(name);
      ADDED.add(what + " at " + name);
      BY_METHOD
          .computeIfAbsent(method.owner() + "." + method.name(), _ -> new ArrayList<>())
          .add(what);
      Agent.rewrite(method.owner());
    }
  }

  /** The counts that a call of this method raises. */
  static List<String> of(String owner, String method) {
    return BY_METHOD.isEmpty()
        ? List.of()
        : BY_METHOD.getOrDefault(owner + "." + method, List.of());
  }
}
