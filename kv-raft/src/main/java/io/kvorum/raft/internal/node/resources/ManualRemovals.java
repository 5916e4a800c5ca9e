// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.resources;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The members that a test has removed by hand. With placement, a removed node rejoins. The nodes of
 * a test group share this object, so that such a node stops instead. Thread-safe.
 */
public final class ManualRemovals {

  /** The builder of a node, as kv-testkit sees it. */
  public interface Target {
    void share(ManualRemovals removals);
  }

  private final Set<String> ids = ConcurrentHashMap.newKeySet();

  public void add(String id) {
    ids.add(id);
  }

  public void forget(String id) {
    ids.remove(id);
  }

  public boolean contains(String id) {
    return ids.contains(id);
  }
}
