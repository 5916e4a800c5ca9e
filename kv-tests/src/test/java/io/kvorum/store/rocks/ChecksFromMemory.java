// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.KeyRange;
import io.kvorum.api.LargeReference;
import io.kvorum.api.Mutation;
import io.kvorum.api.RaftBatch;
import io.kvorum.api.internal.time.Timestamps;
import io.kvorum.store.codec.VersionBytes;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Puts {@link LastChanges} in front of a store that has no such cache. The store never sees a read
 * key or range that the cache calls unchanged. A prefix delete, and any write outside a batch,
 * empty the cache.
 */
public final class ChecksFromMemory {

  private static final List<LastChanges.Limits> OFF_TINY_USUAL =
      List.of(
          new LastChanges.Limits(0, 0, 0),
          new LastChanges.Limits(2_000, 5L << Timestamps.LOGICAL_BITS, 40),
          LastChanges.Limits.USUAL);

  private final CheckpointableStore store;
  private final LastChanges.Limits limits;
  private LastChanges changes;
  private long knownTs;

  /**
   * @param choice any number; decides whether the cache is off, tiny or as usual
   */
  public ChecksFromMemory(CheckpointableStore store, int choice) {
    this.store = store;
    this.limits = OFF_TINY_USUAL.get(Math.floorMod(choice, OFF_TINY_USUAL.size()));
    this.changes = emptyCache();
  }

  private LastChanges emptyCache() {
    knownTs = store.lastCommitTs();
    return new LastChanges(limits, Long.MAX_VALUE, knownTs, store::expiringKeys);
  }

  public RaftBatch openRaftBatch() {
    RaftBatch batch = store.openRaftBatch();
    if (batch.lastCommitTs() != knownTs) {
      changes = emptyCache();
    }
    return (RaftBatch)
        Proxy.newProxyInstance(
            getClass().getClassLoader(), new Class<?>[] {RaftBatch.class}, new Batch(batch));
  }

  private final class Batch implements InvocationHandler {
    private final RaftBatch batch;
    private final Map<HashedKey, byte[]> written = new HashMap<>();
    private boolean deletesPrefix;

    Batch(RaftBatch batch) {
      this.batch = batch;
    }

    @Override
    @SuppressWarnings("unchecked") // the lists of mutations and keys
    public @Nullable Object invoke(Object self, Method method, Object[] arguments)
        throws Throwable {
      if (method.getName().equals("firstConflict") && !deletesPrefix) {
        arguments[1] =
            doubtful((List<byte[]>) arguments[1], (long) arguments[2], (long) arguments[3]);
      }
      if (method.getName().equals("firstKeyChanged") && isKnownUnchanged(arguments)) {
        return null;
      }
      Object result;
      try {
        result = method.invoke(batch, arguments);
      } catch (InvocationTargetException e) {
        throw e.getCause();
      }
      switch (method.getName()) {
        case "applyMutationsRaft" -> {
          for (Mutation mutation : (List<Mutation>) arguments[0]) {
            wrote(mutation.key(), Mutations.version(mutation, (long) arguments[3]));
          }
        }
        case "putLargeRaft" ->
            wrote(
                (byte[]) arguments[0],
                VersionBytes.large(
                    (long) arguments[2], (LargeReference) arguments[1], (long) arguments[3]));
        case "deletePrefixAtRaft" -> deletesPrefix = true;
        case "commit" -> committed();
        default -> {}
      }
      return result;
    }

    private List<byte[]> doubtful(List<byte[]> keys, long ts, long until) {
      return keys.stream()
          .map(HashedKey::new)
          .filter(key -> written.containsKey(key) || !changes.isUnchanged(key, ts, until))
          .map(HashedKey::bytes)
          .toList();
    }

    private boolean isKnownUnchanged(Object[] check) {
      KeyRange range = (KeyRange) check[0];
      return !deletesPrefix
          && (int) check[3] == Integer.MAX_VALUE
          && (long) check[1] >= batch.minRetainedTs()
          && written.keySet().stream().map(HashedKey::bytes).noneMatch(range::contains)
          && changes.isUnchanged(range, (long) check[1], (long) check[2], batch.lastCommitTs());
    }

    private void wrote(byte[] key, byte[] version) {
      written.put(new HashedKey(key.clone()), version);
    }

    private void committed() {
      written.forEach(changes::wrote);
      knownTs = store.lastCommitTs();
      if (deletesPrefix) {
        changes = emptyCache();
      }
    }
  }
}
