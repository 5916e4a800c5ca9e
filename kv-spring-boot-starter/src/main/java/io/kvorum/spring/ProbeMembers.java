// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import io.kvorum.raft.observe.HealthAnswer;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;

/** Decides which health indicator of the node belongs to the group of each probe. */
record ProbeMembers(Environment environment) {

  static final String LIVE = "kvorumLive";
  static final String READY = "kvorumReady";

  /**
   * A client has no disk that could fail. A client still has this indicator, so that one setting
   * fits all instances.
   */
  static final HealthAnswer CLIENT_LIVES = HealthAnswer.yes("the client runs");

  private static final Map<String, String> MEMBERS = Map.of("liveness", LIVE, "readiness", READY);

  /**
   * Null if the group belongs to no probe, or if the service itself configures whether the
   * indicator is in the group.
   */
  @Nullable String addedTo(String group) {
    String member = MEMBERS.get(group);
    if (member == null) {
      return null;
    }
    Binder binder = Binder.get(environment);
    String prefix = "management.endpoint.health.group." + group;
    Bindable<Set<String>> names = Bindable.setOf(String.class);
    Set<String> excluded = binder.bind(prefix + ".exclude", names).orElseGet(Set::of);
    boolean isChosen =
        binder.bind(prefix + ".include", names).isBound()
            || excluded.contains(member)
            || excluded.contains("*");
    return isChosen ? null : member;
  }
}
