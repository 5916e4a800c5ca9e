// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.blob;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.wire.Blob;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Blobs come and go with the references of the groups. */
@Timeout(60)
final class BlobRepairTest {

  @TempDir Path folder;
  private BlobStore store;
  private final BlobReaders readers = new BlobReaders(Scheduler.SYSTEM);
  private final Set<String> groups = ConcurrentHashMap.newKeySet();
  private final Group first = new Group();
  private final Group second = new Group();
  private BlobRepair keeper;

  /* A group whose log and store are a few fields. */
  private final class Group implements BlobUser {

    final Set<Blob> blobs = ConcurrentHashMap.newKeySet();
    final AtomicInteger looks = new AtomicInteger();
    final BlobBacklog backlog = new BlobBacklog("n1", () -> 0, Set::of, System::nanoTime);
    volatile long open = Long.MAX_VALUE;
    volatile boolean hasLeader = true;
    volatile Runnable beforeLook = () -> {};

    @Override
    public long catchUp(Deadline deadline) {
      if (!hasLeader) {
        throw new UnavailableException("no leader", null);
      }
      return 100;
    }

    @Override
    public long visit(Consumer<Blob> visitor) {
      beforeLook.run();
      blobs.forEach(visitor);
      looks.incrementAndGet();
      return open;
    }

    @Override
    public BlobBacklog backlog() {
      return backlog;
    }

    @Override
    public boolean fetch(Blob blob, Deadline deadline) {
      for (int seed = 0; seed < 10; seed++) {
        if (blob(seed).equals(blob)) {
          store.store(blob, ByteBuffer.wrap(TestNodes.content(seed)));
          return true;
        }
      }
      throw new UnavailableException("nobody has it", null);
    }
  }

  @BeforeEach
  void start() {
    store = BlobStore.open(folder);
    groups.addAll(Set.of("first", "second"));
    Duration soon = Duration.ofMillis(20);
    keeper = new BlobRepair("n1", store, readers, () -> groups, soon, soon, Scheduler.SYSTEM);
    keeper.add("first", first);
    keeper.add("second", second);
  }

  @AfterEach
  void close() {
    keeper.close();
  }

  @Test
  void whatIsMissingIsFetchedThoughSomeCannotBe() {
    first.blobs.add(new Blob("0".repeat(64), 1));
    first.blobs.addAll(Set.of(blob(1), blob(2)));
    second.blobs.add(blob(3));
    keeper.start();
    await().until(() -> store.has(blob(1)) && store.has(blob(2)) && store.has(blob(3)));
  }

  @Test
  void whatNoGroupRefersToIsDeleted() {
    store(1);
    store(2);
    store(3);
    first.blobs.add(blob(1));
    second.blobs.add(blob(2));
    keeper.start();
    await().until(() -> !store.has(blob(3)));
    second.blobs.clear();
    await().until(() -> !store.has(blob(2)));
    awaitLooks();
    assertThat(store.has(blob(1))).isTrue();
  }

  @Test
  void nothingIsDeletedWhileAValueIsBeingWrittenThatMayUseIt() {
    store(1);
    second.open = 100;
    keeper.start();
    awaitLooks();
    assertThat(store.has(blob(1))).isTrue();
    second.open = 101; // it began later, and what it uses is remembered
    await().until(() -> !store.has(blob(1)));
  }

  @Test
  void nothingIsDeletedWhileAGroupIsClosedOrHasNoLeader() {
    store(1);
    keeper.remove("second");
    second.hasLeader = false;
    keeper.start();
    awaitLooks();
    assertThat(store.has(blob(1))).isTrue();
    keeper.add("second", second);
    awaitLooks();
    assertThat(store.has(blob(1))).isTrue();
    second.hasLeader = true;
    await().until(() -> !store.has(blob(1)));
  }

  @Test
  void nothingIsDeletedThatAReaderMayStillRead() {
    store(1);
    BlobReaders.Reader reader = readers.begin();
    keeper.start();
    awaitLooks();
    assertThat(store.has(blob(1))).isTrue();
    store(2);
    reader.keepOnly(visitor -> visitor.accept(blob(1)));
    await().until(() -> !store.has(blob(2)));
    awaitLooks();
    assertThat(store.has(blob(1))).isTrue();
    reader.close();
    await().until(() -> !store.has(blob(1)));
  }

  /** It is in the new group before it leaves the old one, and the first look sees neither. */
  @Test
  void aPartThatMovesToAnotherGroupStays() {
    store(1);
    first.blobs.add(blob(1));
    AtomicInteger moves = new AtomicInteger();
    Group[] order = {first, second};
    for (int i = 0; i < 2; i++) {
      Group self = order[i];
      Group other = order[1 - i];
      self.beforeLook =
          () -> {
            // Whichever is looked at: the blob has just gone to the other one, once in two looks.
            if (self.blobs.contains(blob(1)) && moves.incrementAndGet() % 3 == 1) {
              other.blobs.add(blob(1));
              self.blobs.remove(blob(1));
            }
          };
    }
    keeper.start();
    await().until(() -> moves.get() > 60);
    assertThat(store.has(blob(1))).isTrue();
  }

  private void awaitLooks() {
    int before = first.looks.get();
    await().until(() -> first.looks.get() > before + 20);
  }

  private void store(int seed) {
    store.store(blob(seed), ByteBuffer.wrap(TestNodes.content(seed)));
  }

  private static Blob blob(int seed) {
    return Blob.of(ByteBuffer.wrap(TestNodes.content(seed)));
  }
}
