// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import io.kvorum.api.AddressInUseException;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvException;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.api.StoreFailedException;
import io.kvorum.raft.internal.node.Bootstrap;
import io.kvorum.raft.internal.node.DefaultId;
import io.kvorum.raft.internal.node.DeferredFork;
import io.kvorum.raft.internal.node.Host;
import io.kvorum.raft.internal.node.Joining;
import io.kvorum.raft.internal.node.ListenAddress;
import io.kvorum.raft.internal.node.LoneStart;
import io.kvorum.raft.internal.node.NodeMemory;
import io.kvorum.raft.internal.node.NodeSettings;
import io.kvorum.raft.internal.node.Opened;
import java.io.IOException;
import java.net.BindException;

/**
 * Starts a replica: what its groups share, the group's state, the port. When a step fails, what the
 * earlier ones opened is closed again, so nothing is left behind.
 */
final class NodeStart {

  private static final int PORT_ATTEMPTS = 5;

  private final NodeSettings settings;
  private final Opened opened = new Opened();

  /** Opens the groups of a node on what they share. */
  interface Opening {
    KvNode open(Host host, Opened opened) throws IOException;
  }

  private NodeStart(NodeSettings settings) {
    this.settings = settings;
  }

  static KvNode start(NodeSettings given, Opening node) {

    DeferredFork.finish(given, given.allowedLevel());
    NodeSettings settings = given.bootstrap() == Bootstrap.LONE ? LoneStart.resolve(given) : given;
    if (DefaultId.isOfGroupOfOne(settings)) {
      return grow(settings, node);
    }
    if (!settings.join().isEmpty()) {
      return new NodeStart(Joining.withMembers(settings)).run(node);
    }
    if (settings.self().port() != 0) {
      return new NodeStart(settings).run(node);
    }
    // Between choosing a free port and listening on it another process may take it.
    for (int attempt = 1; ; attempt++) {
      try {
        return new NodeStart(settings.withPort(ListenAddress.probe(settings.self()))).run(node);
      } catch (AddressInUseException e) {
        if (attempt == PORT_ATTEMPTS) {
          throw e;
        }
      }
    }
  }

  private static KvNode grow(NodeSettings settings, Opening node) {
    DefaultId.checkBeforeStart(settings);
    KvNode started = new NodeStart(Joining.withMembers(settings)).run(node);
    Opened running = new Opened();
    KvNode unused = running.add(started);
    try {
      DefaultId.checkAfterStart(settings);
    } catch (RuntimeException | Error e) {
      running.undo(e);
      throw e;
    }
    return started;
  }

  private KvNode run(Opening node) {
    NodeMemory memory = NodeMemory.of(settings);
    try {
      return node.open(Host.open(settings, memory, opened), opened);
    } catch (IOException | RuntimeException | Error e) {
      opened.undo(e);
      if (e instanceof KvException || e instanceof InvalidArgumentException) {
        throw (RuntimeException) e;
      } else if (e instanceof Error error) {
        throw error;
      }
      throw explained(e);
    }
  }

  private RuntimeException explained(Throwable failure) {
    for (Throwable t = failure; t != null && t != t.getCause(); t = t.getCause()) {
      if (t instanceof KvException known) {
        return known;
      }
      if (t instanceof BindException) {
        return ListenAddress.taken(settings.bound(), t);
      }
    }
    for (Throwable t = failure; t != null && t != t.getCause(); t = t.getCause()) {
      String name = t.getClass().getSimpleName();
      if (name.startsWith("Corrupt") || name.startsWith("Checksum")) {
        return new StoreCorruptException(
            "the Raft data of replica "
                + settings.self().id()
                + " in "
                + settings.dataDir()
                + " is damaged: "
                + t.getMessage()
                + "; move the data directory away and start the replica again: it gets a copy from"
                + " the other replicas",
            failure);
      }
    }
    return new StoreFailedException(
        "replica "
            + settings.self().id()
            + " in "
            + settings.dataDir()
            + " could not be started: "
            + failure.getMessage()
            + "; if its files are damaged, move the data directory away and start the replica"
            + " again: it gets a copy from the other replicas",
        failure);
  }
}
