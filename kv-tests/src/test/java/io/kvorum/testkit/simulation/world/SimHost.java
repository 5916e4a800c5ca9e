// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation.world;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.SyncMode;
import io.kvorum.api.internal.CachedReader;
import io.kvorum.fsm.interpret.RecordInvariants;
import io.kvorum.fsm.interpret.StateReads;
import io.kvorum.fsm.wire.TransactionId;
import io.kvorum.raft.internal.net.rpc.Connection;
import io.kvorum.raft.internal.net.rpc.Network;
import io.kvorum.raft.internal.net.rpc.RpcServer;
import io.kvorum.raft.internal.net.tls.PeerIdentity;
import io.kvorum.raft.internal.net.tls.Transport;
import io.kvorum.raft.internal.node.resources.Environment;
import io.kvorum.raft.internal.node.resources.GroupSettings;
import io.kvorum.raft.internal.node.resources.NodeContext;
import io.kvorum.raft.internal.node.resources.PeerContacts;
import io.kvorum.store.DurableFiles;
import io.kvorum.store.memory.InMemoryMvccStore;
import io.kvorum.store.memory.OpenHandles;
import io.kvorum.store.rocks.ChecksFromMemory;
import io.kvorum.testkit.simulation.kernel.DiskFailure;
import io.kvorum.testkit.simulation.kernel.Kernel;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The environment of one life of a node: the simulated Raft and network, and stores in memory. A
 * store leaves an image in its directory when it is closed, and begins with that image.
 */
public final class SimHost implements Environment {

  private static final String IMAGE = "image";

  private final Endpoint endpoint;
  private final SimNetwork network;
  private final Ledger ledger;
  private final List<SimRaft> rafts = new ArrayList<>();
  private final Map<Path, InMemoryMvccStore> stores = new TreeMap<>();
  private final SimDisk disk;

  public SimHost(Endpoint endpoint, SimNetwork network, Ledger ledger) {
    this(endpoint, network, ledger, new SimDisk());
  }

  public SimHost(Endpoint endpoint, SimNetwork network, Ledger ledger, SimDisk disk) {
    this.disk = disk;
    endpoint.process.failFiles(site -> endpoint.isGone ? null : disk.errorAt(site));
    this.endpoint = endpoint;
    this.network = network;
    this.ledger = ledger;
  }

  @Override
  public Network network(Transport transport) {
    return network.of(endpoint);
  }

  @Override
  public Raft raft(NodeContext host, Network unused, Inbox inbox) {
    SimRaft raft = new SimRaft(this, host.settings(), inbox);
    rafts.add(raft);
    return raft;
  }

  @Override
  public Listening listen(GroupSettings settings, PeerContacts calls, RpcServer.Handler requests) {
    SimNetwork.Port port =
        new SimNetwork.Port() {
          @Override
          public Endpoint endpoint() {
            return endpoint;
          }

          @Override
          public Connection accept() {
            return request -> requests.answer(request, PeerIdentity.TRUSTED);
          }

          @Override
          public void receive(RaftMessage message) {
            var _ = SimRaft.isTaken(calls, message);
          }
        };
    network.listen(settings.node().bound().address(), port);
    return () -> network.close(settings.node().bound().address(), port);
  }

  @Override
  public Stores stores(StoreOptions shared) {
    return new Stores() {
      @Override
      public CheckpointableStore open(Path directory, StoreOptions options) {
        return store(directory, options);
      }

      @Override
      public Stores lean() {
        return this;
      }

      @Override
      public void close() {}
    };
  }

  @Override
  public CheckpointableStore store(Path directory, StoreOptions options) {
    InMemoryMvccStore store = InMemoryMvccStore.create(options);
    if (Files.exists(directory.resolve(IMAGE))) {
      store.installCheckpoint(directory.resolve(IMAGE));
    } else {
      save(directory, store);
    }
    stores.put(directory, store);
    return (CheckpointableStore)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {CheckpointableStore.class},
            new OnDisk(directory, store));
  }

  /** The call site that stands for all calls of a store's method. */
  public static int siteOf(String method) {
    return method.hashCode();
  }

  /** As on a real disk, a store stops for good at its first failed write. */
  private final class OnDisk implements InvocationHandler {
    private final Path directory;
    private final InMemoryMvccStore store;
    private final ChecksFromMemory checks;
    private Consumer<StoreFailedException> listener = failure -> {};
    private @Nullable StoreFailedException failure;
    private int cachedReads;

    OnDisk(Path directory, InMemoryMvccStore store) {
      this.directory = directory;
      this.store = store;
      this.checks = new ChecksFromMemory(store, disk.salt());
    }

    @Override
    @SuppressWarnings("unchecked") // the parameter of onFailure
    public Object invoke(Object self, Method method, Object[] arguments) throws Throwable {
      switch (method.getName()) {
        case "close" -> close();
        case "onFailure" -> listener = (Consumer<StoreFailedException>) arguments[0];
        case "openRaftBatch", "applyMutations", "compact" -> write(method);
        default -> checkNotFailed();
      }
      if (method.getName().equals("cached") && ++cachedReads % 3 == 0) {
        return new CachedReader(); // as if the read needed a file
      } else if (method.getName().equals("openRaftBatch")) {
        return checks.openRaftBatch();
      }
      try {
        return method.invoke(store, arguments);
      } catch (InvocationTargetException e) {
        throw e.getCause();
      }
    }

    private void write(Method method) {
      checkNotFailed();
      DiskFailure error = endpoint.isGone ? null : disk.errorAt(siteOf(method.getName()));
      if (error != null) {
        Kernel.current().count("rare: a store fails");
        failure = new StoreFailedException("the store has failed: " + error.getMessage(), error);
        listener.accept(failure);
        throw failure;
      }
    }

    private void checkNotFailed() {
      if (failure != null) {
        throw new StoreFailedException(String.valueOf(failure.getMessage()), failure);
      }
    }

    private void close() {
      if (stores.remove(directory, store)
          && !endpoint.isGone
          && (failure == null || store.syncMode() == SyncMode.SYNC)) {
        save(directory, store);
      }
    }
  }

  private static void save(Path directory, InMemoryMvccStore store) {
    try {
      DurableFiles.deleteTree(Files.createDirectories(directory).resolve(IMAGE));
      var _ = store.checkpoint(directory.resolve(IMAGE));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Leaves in the directory what a crash leaves. A replicated store that does not fsync falls back
   * to where it was opened, and its replica replays checkpoint and log.
   */
  public void crash() throws IOException {
    new TreeMap<>(stores)
        .forEach((directory, store) -> {
          if (store.syncMode() == SyncMode.SYNC) {
            save(directory, store);
          }
        });
    for (SimRaft raft : rafts) { // last: a store's code can stall, and the node goes on meanwhile
      raft.crash();
    }
  }

  /** The transactions that are prepared in any of its stores. */
  public List<TransactionId> prepared() {
    return stores.values().stream().flatMap(store -> StateReads.prepared(store).stream()).toList();
  }

  /** Fails unless the state records of each store fit together. */
  public void checkRecords() {
    Kernel.current()
        .unobserved(() -> stores.values().forEach(store -> RecordInvariants.check(store, true)));
  }

  /** What its stores hold for callers, counted by kind. */
  public Map<String, Long> held() {
    Map<String, ToLongFunction<InMemoryMvccStore>> kinds =
        Map.of(
            "open cursors",
            OpenHandles::of,
            "prepared transactions",
            store -> StateReads.prepared(store).size(),
            "decisions to tell",
            store -> StateReads.unsettled(store, 1_000).size(),
            "leases",
            RecordInvariants::leases);
    Map<String, Long> held = new TreeMap<>();
    Kernel.current()
        .unobserved(() ->
            kinds.forEach(
                (what, count) -> held.put(what, stores.values().stream().mapToLong(count).sum())));
    return held;
  }

  public boolean leadsAGroup() {
    return rafts.stream().anyMatch(SimRaft::leadsAGroup);
  }

  long diskStallNanos() {
    return disk.delayNanos();
  }

  public Endpoint endpoint() {
    return endpoint;
  }

  SimNetwork network() {
    return network;
  }

  Ledger ledger() {
    return ledger;
  }
}
