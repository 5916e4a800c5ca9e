// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.contract;

import static io.kvorum.store.contract.StoreSuite.b;
import static io.kvorum.store.contract.StoreSuite.state;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.kvorum.api.Cancellation;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.LogPosition;
import io.kvorum.api.Mutation;
import io.kvorum.api.MvccSnapshot;
import io.kvorum.api.RaftBatch;
import io.kvorum.api.StoreCorruptException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.AbstractList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** A mistake of the caller changes nothing, and the store goes on. */
public interface MistakeContract extends StoreSuite {

  private void survives(Class<? extends Throwable> thrown, ThrowingCallable mistake) {
    store().put(b("k"), b("before"));
    byte[] before = state(store());
    assertThatThrownBy(mistake).isInstanceOf(thrown);
    assertThat(state(store())).isEqualTo(before);
    goesOn();
  }

  /** In another thread, which gets no lock that this one has kept. */
  private void goesOn() {
    CompletableFuture.runAsync(
            () -> {
              store().put(b("k"), b("after"));
              store().compact(store().minRetainedTs(), Cancellation.NEVER);
              store().restore(new ByteArrayInputStream(state(store())));
            })
        .join();
    assertThat(store().get(b("k"))).isEqualTo(b("after"));
  }

  @Test
  @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  default void codeOfTheCallerMayThrowAnything() {
    throwing(ArithmeticException.class, () -> Math.floorDiv(1, b("").length));
    throwing(
        StackOverflowError.class,
        () -> {
          throw new StackOverflowError();
        });
  }

  private void throwing(Class<? extends Throwable> thrown, Runnable fault) {
    survives(thrown, () -> store().restore(streamThatRuns(fault)));
    survives(
        thrown,
        () -> {
          try (MvccSnapshot snapshot = store().snapshot()) {
            snapshot.writeTo(
                new OutputStream() {
                  @Override
                  public void write(int b) {
                    fault.run();
                  }
                });
          }
        });
    survives(
        thrown,
        () ->
            store()
                .compact(
                    0,
                    () -> {
                      fault.run();
                      return false;
                    }));
    // The first walk over the list checks the arguments; the later ones run under the write lock.
    survives(thrown, () -> store().applyMutations(listThatRuns(fault), List.of(), 90, 90));
    survives(
        thrown,
        () ->
            store()
                .applyMutationsRaft(new LogPosition(1, 1), listThatRuns(fault), List.of(), 90, 90));
  }

  private static List<Mutation> listThatRuns(Runnable fault) {
    AtomicInteger walks = new AtomicInteger();
    return new AbstractList<>() {
      @Override
      public Mutation get(int index) {
        if (index == 1 && walks.incrementAndGet() > 1) {
          fault.run();
        }
        return Mutation.put(b("key" + index), b("v"));
      }

      @Override
      public int size() {
        return 2;
      }
    };
  }

  /** The store's own content, with an action at its end. */
  private InputStream streamThatRuns(Runnable action) {
    return new ByteArrayInputStream(state(store())) {
      @Override
      public synchronized int read(byte[] bytes, int offset, int length) {
        int read = super.read(bytes, offset, length);
        if (available() == 0) {
          action.run();
        }
        return read;
      }
    };
  }

  @Test
  @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  default void theStreamOfARestoreCannotWriteToTheStore() {
    survives(
        IllegalStateException.class,
        () -> store().restore(streamThatRuns(() -> store().put(b("k"), b("inside")))));
  }

  @Test
  @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  default void theThreadOfABatchCannotCompactThoughAnotherCompactionWaitsForIt() throws Exception {
    Thread other = new Thread(() -> store().compact(0, Cancellation.NEVER));
    try (RaftBatch batch = store().openRaftBatch()) {
      other.start();
      Awaitility.await().until(() -> other.getState().name().endsWith("WAITING"));
      assertThatThrownBy(() -> store().compact(0, Cancellation.NEVER))
          .isInstanceOf(IllegalStateException.class);
    }
    other.join();
    goesOn();
  }

  @Test
  @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  default void aBatchThatAnotherThreadTriedToEndHoldsUpNoWrite() {
    try (RaftBatch batch = store().openRaftBatch()) {
      Throwable refusal =
          CompletableFuture.supplyAsync(
                  () -> catchThrowable(() -> batch.commit(new LogPosition(1, 1))))
              .join();
      assertThat(store().appliedPosition().equals(LogPosition.NONE)).isEqualTo(refusal != null);
      Throwable _ = CompletableFuture.supplyAsync(() -> catchThrowable(batch::close)).join();
    }
    goesOn();
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "links: a symbolic one needs a special right")
  default void aCheckpointNeedsAPlaceThatCanBeMade() throws IOException {
    Path dangling = Files.createSymbolicLink(scratch().resolve("link"), Path.of("nowhere"));
    Path kept = Files.createDirectory(scratch().resolve("taken.tmp")).resolve("of the caller");
    Files.createFile(kept);
    for (Path place :
        List.of(scratch().resolve("x".repeat(300)), dangling, scratch().resolve("taken"))) {
      survives(InvalidArgumentException.class, () -> store().checkpoint(place));
    }
    assertThat(kept).exists();
  }

  @Test
  default void aDirectoryThatHoldsNoCheckpointIsNotInstalled() throws IOException {
    Path empty = Files.createDirectory(scratch().resolve("empty"));
    survives(StoreCorruptException.class, () -> store().installCheckpoint(empty));
  }
}
