// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.txn;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.StoreOptions;
import io.kvorum.raft.internal.runtime.ManualClock;
import io.kvorum.store.ArgumentChecks;
import io.kvorum.store.memory.InMemoryMvccStore;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A read in a transaction takes no more memory than outside of one, but for the cache. */
final class SnapshotCacheTest {

  private static final int VALUE_BYTES = 200_000;
  private static final long SLACK = SnapshotCache.MAX_BYTES + (2 << 20);
  private static final List<byte[]> KEYS =
      IntStream.range(0, 120).mapToObj(number -> new byte[] {(byte) number}).toList();

  private final InMemoryMvccStore store = InMemoryMvccStore.create(StoreOptions.defaults());
  private final OpenTransaction run =
      new OpenTransaction(store, new ArgumentChecks(100), 10, new ManualClock());

  @BeforeEach
  void fill() {
    KEYS.forEach(key -> store.putAt(key, new byte[VALUE_BYTES], 5, key[0] == 119 ? 20 : 0));
  }

  @AfterEach
  void close() {
    store.close();
  }

  @Test
  void aScanCopiesOnlyWhatStaysCached() {
    assertThat(allocatedBy(() -> run.scan(KeyRange.all(), 200), 120))
        .isLessThan(120 * VALUE_BYTES + SLACK);
    assertThat(run.canAdvanceTo(19)).isTrue();
    assertThat(run.canAdvanceTo(20)).as("an entry that was not cached expires").isFalse();
  }

  @Test
  void aListOfKeysCopiesOnlyWhatStaysCached() {
    assertThat(allocatedBy(() -> run.getAll(KEYS), 120)).isLessThan(120 * VALUE_BYTES + SLACK);
    assertThat(run.canAdvanceTo(20)).as("an entry that was not cached expires").isFalse();
  }

  @Test
  void anOwnDeleteCostsAScanOneMoreEntryAndNotAnotherPage() {
    run.delete(KEYS.get(0));

    assertThat(allocatedBy(() -> run.scan(KeyRange.all(), 50), 50))
        .isLessThan(52 * VALUE_BYTES + SLACK);
  }

  @Test
  void theCallerOwnsAllArrays() {
    run.scan(KeyRange.all(), 200).forEach(entry -> entry.value()[0] = 1);
    run.getAll(KEYS).forEach(entry -> entry.value()[0] = 2);

    assertThat(run.getAll(KEYS)).allMatch(entry -> entry.value()[0] == 0);
  }

  private static long allocatedBy(Supplier<List<KeyValue>> read, int entries) {
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long before = threads.getCurrentThreadAllocatedBytes();
    int found = read.get().size();
    long allocated = threads.getCurrentThreadAllocatedBytes() - before;
    assertThat(found).isEqualTo(entries);
    return allocated;
  }
}
