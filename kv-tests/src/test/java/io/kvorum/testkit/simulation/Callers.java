// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.testkit.simulation.kernel.SimProcess;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The nodes and clients through which the {@link Load} makes its calls. */
final class Callers {

  /** A client that the load has opened, and will close. */
  record Client(ReplicatedKv kv, Runnable close) {}

  /** One life of a node or a client. */
  static final class Caller {
    final SimProcess process;
    final ReplicatedKv kv;

    /** Whether its owner has begun to close it, or it has crashed. */
    boolean isGone;

    /** A crashed process runs on while it is closed, but its answers count for nothing. */
    boolean hasCrashed;

    /** The number of actions of the load that are under way. */
    int actions;

    /** Its leases, mirrors and other objects that last, by name. */
    final Map<String, Object> kept = new TreeMap<>();

    Caller(SimProcess process, ReplicatedKv kv) {
      this.process = process;
      this.kv = kv;
    }

    /** Blocks. Call it in the caller's process. */
    void closeKept() {
      List<Object> all = List.copyOf(kept.values());
      kept.clear();
      all.forEach(Caller::close);
    }

    static void close(Object kept) {
      try {
        if (kept instanceof AutoCloseable open) {
          open.close();
        }
      } catch (Exception e) {
        throw new AssertionError("a close has failed", e);
      }
    }
  }

  private final List<Caller> all = new ArrayList<>();
  private final List<Caller> live = new ArrayList<>();
  private @Nullable Function<SimProcess, Client> clients;

  /** A node or a client takes calls from now on. The load calls it from the given process. */
  void started(SimProcess process, ReplicatedKv kv) {
    Caller caller = new Caller(process, kv);
    all.add(caller);
    live.add(caller);
  }

  /** Call this before the process's node or client is closed in order. */
  void closing(SimProcess process) {
    remove(process, false);
  }

  /** Call this when the process is cut off from its network and its disk. */
  void crashed(SimProcess process) {
    remove(process, true);
  }

  /**
   * Lets the load open clients of its own. The function runs in the given process, which is new. It
   * may block, and may throw a {@code KvException}.
   */
  void openClientsBy(Function<SimProcess, Client> open) {
    clients = open;
  }

  List<Caller> live() {
    return live;
  }

  /** Those that are gone, too. */
  List<Caller> all() {
    return all;
  }

  Optional<Function<SimProcess, Client>> clients() {
    return Optional.ofNullable(clients);
  }

  private void remove(SimProcess process, boolean hasCrashed) {
    for (Caller caller : all) {
      if (caller.process == process) {
        caller.isGone = true;
        caller.hasCrashed |= hasCrashed;
      }
    }
    live.removeIf(caller -> caller.isGone);
  }
}
