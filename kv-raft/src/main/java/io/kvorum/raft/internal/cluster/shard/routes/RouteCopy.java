// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.shard.routes;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.Mutation;
import io.kvorum.api.MvccStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The newest catalog that this node has seen, in a store of its own. With this copy a node finds
 * the groups while its replica of the first group gets its data anew. The copy is written by the
 * direct family: a version that was saved stays, in every sync mode, and no copy of a replicated
 * store takes its place. Thread-safe.
 */
public final class RouteCopy implements AutoCloseable {

  private static final byte[] KEY = "routes".getBytes(UTF_8);

  private final Path folder;
  private final Function<Path, ? extends MvccStore> opener;
  private final Object mutex = new Object();

  // guarded by mutex
  private @Nullable MvccStore store; // null until there are routes
  private boolean closed;

  /**
   * @param folder need not exist; it is made with the first version
   * @param opener opens a store
   */
  public RouteCopy(Path folder, Function<Path, ? extends MvccStore> opener) {
    this.folder = folder;
    this.opener = opener;
  }

  private MvccStore open() {
    synchronized (mutex) {
      MvccStore known = store;
      if (known == null) {
        known = opener.apply(folder);
        store = known;
      }
      return known;
    }
  }

  /** The version that was saved last; empty if none was. */
  Optional<RouteTable> load() {
    synchronized (mutex) {
      if (store == null && !Files.isDirectory(folder)) {
        return Optional.empty();
      }
      MvccStore known = open();
      byte[] content = known.get(KEY);
      return content == null
          ? Optional.empty()
          : Optional.of(RouteFormat.decode(known.lastCommitTs(), content));
    }
  }

  /** Saves a version, if it is newer; the version is its timestamp. */
  void save(RouteTable table) {
    synchronized (mutex) {
      if (closed) {
        return; // the next start saves it
      }
      MvccStore known = open();
      if (table.version() > known.lastCommitTs()) {
        known.applyMutations(
            List.of(Mutation.put(KEY, RouteFormat.encode(table))),
            List.of(),
            known.lastCommitTs(),
            table.version());
      }
    }
  }

  @Override
  public void close() {
    synchronized (mutex) {
      MvccStore known = store;
      closed = true;
      store = null;
      if (known != null) {
        known.close();
      }
    }
  }
}
