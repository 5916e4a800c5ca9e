// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.chaos;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.internal.time.HostTime;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.internal.client.Router;
import io.kvorum.raft.internal.node.replica.LocalGroup;
import java.io.IOException;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/** A wrong replica: its read lease never ends, as if its clocks stood still. */
final class ReplicaThatKeepsItsLease {
  private ReplicaThatKeepsItsLease() {}

  public static void main(String[] arguments) throws IOException {
    System.exit(
        ChaosReplica.run(
            arguments, builder -> builder, ReplicaThatKeepsItsLease::spoilt, Map.of()));
  }

  private static ReplicatedKv spoilt(KvNode node) {
    try {
      LocalGroup group = (LocalGroup) ((Router) valueOf(node.kv(), "router")).group();
      Object lease = valueOf(group.replica().readTimestamps(), "lease");
      Object held = field(lease, "held").get(lease);
      if (held != null) {
        Constructor<?> endless = held.getClass().getDeclaredConstructors()[0];
        endless.setAccessible(true);
        HostTime until = HostTime.now().plusNanos(TimeUnit.HOURS.toNanos(1));
        field(lease, "held")
            .set(lease, endless.newInstance(valueOf(held, "term"), valueOf(held, "floor"), until));
      }
      return node.kv();
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("this control no longer fits the product", e);
    }
  }

  private static Object valueOf(Object owner, String name) throws ReflectiveOperationException {
    return Objects.requireNonNull(field(owner, name).get(owner));
  }

  private static Field field(Object owner, String name) throws NoSuchFieldException {
    Field field = owner.getClass().getDeclaredField(name);
    field.setAccessible(true);
    return field;
  }
}
