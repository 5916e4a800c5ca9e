// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import io.kvorum.raft.internal.group.raft.RaftGroup;
import io.kvorum.raft.internal.net.rpc.Network;
import io.kvorum.raft.internal.node.resources.Environment;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.lang.ref.Reference;
import java.lang.reflect.Field;
import java.nio.file.Path;
import java.util.List;
import java.util.function.LongSupplier;

/** Passes the seams to nodes, clients and tools, which users cannot. */
public final class SimulatedStart {

  private SimulatedStart() {}

  /** A node with a disk that never fills. */
  public static KvNode.Builder node(Scheduler scheduler, Environment environment) {
    return node(scheduler, environment, () -> 1L << 40);
  }

  public static KvNode.Builder node(
      Scheduler scheduler, Environment environment, LongSupplier freeBytes) {
    return new NodeBuilder().simulated(scheduler, environment).freeBytes(freeBytes);
  }

  /** Puts a node with this host's clock and threads on another environment. */
  public static void runOn(KvNode.Builder node, Environment environment) {
    var _ = ((NodeBuilder) node).simulated(Scheduler.SYSTEM, environment);
  }

  public static KvorumClient.Builder client(Scheduler scheduler, Network network) {
    return KvorumClient.builder().simulated(scheduler, network);
  }

  /** The first group, as a handle like those of the others. */
  public static KvGroup first(KvNode node) {
    return node.first();
  }

  /** The Raft of the first group. */
  public static RaftGroup raft(KvNode node) {
    return node.groups().first().server();
  }

  /** Gives a node the sign that the JVM gives before any OutOfMemoryError. */
  public static void exhaustHeap(KvNode node) {
    Object owner = node.groups().first().context().scheduler();
    try {
      for (String name : List.of("failures", "watchdog", "heapRanOut", "canary")) {
        Field field = owner.getClass().getDeclaredField(name);
        field.setAccessible(true);
        owner = field.get(owner);
      }
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("the heap sensor has moved", e);
    }
    ((Reference<?>) owner).clear();
  }

  public static Recovery recovery(Path dataDir, Scheduler scheduler, Environment environment) {
    return Recovery.open(dataDir, null, scheduler, environment);
  }

  public static Recovery recovery(
      Path dataDir, String group, Scheduler scheduler, Environment environment) {
    return Recovery.open(dataDir, group, scheduler, environment);
  }
}
