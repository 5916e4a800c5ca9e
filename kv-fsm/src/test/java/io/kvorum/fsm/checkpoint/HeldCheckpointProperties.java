// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.checkpoint;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.LogPosition;
import io.kvorum.api.Mutation;
import io.kvorum.fsm.Replica;
import io.kvorum.fsm.StoreKind;
import io.kvorum.fsm.apply.ApplyItem;
import io.kvorum.fsm.apply.ApplyLimits;
import io.kvorum.fsm.apply.ApplyLoop;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.store.DurableFiles;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.Size;
import org.jspecify.annotations.Nullable;

/** Whatever happens meanwhile: what a replica that comes back still needs is there. */
final class HeldCheckpointProperties {

  enum Step {
    WRITE,
    CHECKPOINT,
    HOLD,
    REACH_NEXT,
    CLOSE,
    DISK_FILLS,
    DISK_HAS_ROOM
  }

  @Property(tries = 60)
  void whatIsHeldStaysAsLongAsTheDiskHasRoom(@ForAll @Size(min = 10, max = 60) List<Step> steps)
      throws Exception {
    Path dir = Files.createTempDirectory("held");
    try (Run run = new Run(dir)) {
      for (Step step : steps) {
        run.take(step);
        run.check();
      }
    } finally {
      DurableFiles.deleteTree(dir);
    }
  }

  private static final class Run implements AutoCloseable {

    private final CheckpointableStore store;
    private final ApplyLoop loop;
    private final Checkpointer checkpointer;
    private final AtomicLong logCutTo = new AtomicLong(-1);
    private final AtomicBoolean room = new AtomicBoolean(true);
    private final List<HeldCheckpoint> held = new ArrayList<>();
    private long written = -1;

    Run(Path dir) throws Exception {
      store = StoreKind.MEMORY.open(dir);
      loop = new ApplyLoop(store, new Silent(), ApplyLimits.defaults(), () -> -1, "apply");

      CheckpointStorage storage = new CheckpointStorage();
      storage.init(dir.resolve("sm"), dir.resolve("tmp"));
      checkpointer =
          new Checkpointer(
              store,
              loop,
              storage,
              CheckpointSchedule.NEVER,
              new LogTail() {
                @Override
                public long purgeTo(long checkpoint) {
                  return checkpoint;
                }

                @Override
                public boolean hasRoom() {
                  return room.get();
                }
              },
              cut -> logCutTo.accumulateAndGet(cut, Math::max));
      checkpointer.start(new LogRange(0, 100));
    }

    void take(Step step) throws Exception {
      @Nullable HeldCheckpoint last = held.isEmpty() ? null : held.get(held.size() - 1);
      switch (step) {
        case WRITE -> write();
        case CHECKPOINT -> {
          write();
          assertThat(checkpointer.take(10_000)).contains(Replica.at(written));
        }
        case HOLD -> {
          HeldCheckpoint one = checkpointer.hold("n3");
          if (one != null && room.get()) {
            held.add(one);
          }
        }
        case REACH_NEXT -> {
          if (last != null) {
            last.reached(Math.min(written, last.firstKept() + 1));
          }
        }
        case CLOSE -> {
          if (last != null) {
            last.close();
            held.remove(last);
          }
        }
        case DISK_FILLS -> {
          room.set(false);
          held.forEach(each -> each.reached(each.firstKept()));
          if (last != null) {
            assertThat(logCutTo).as("at once").hasValue(checkpointer.begin().getIndex());
          }
          held.clear();
        }
        case DISK_HAS_ROOM -> room.set(true);
      }
    }

    private void write() {
      byte[] key = ("k" + written++).getBytes(UTF_8);
      ApplyItem item =
          ApplyItem.ofCommand(
              Replica.at(written), Commands.write(List.of(Mutation.put(key, key))), null);
      checkpointer.handOver(item, 10);
      var _ = Replica.get(item.future());
    }

    void check() throws Exception {
      for (HeldCheckpoint each : held) {
        assertThat(logCutTo.get()).as("what it lacks").isLessThanOrEqualTo(each.firstKept());
        if (each.isBeingCopied()) {
          assertThat(Checkpoint.verified(each.dir()).termIndex())
              .isEqualTo(each.snapshot().getTermIndex());
        }
      }
    }

    @Override
    public void close() throws Exception {
      assertThat(loop.close(10_000)).isTrue();
      store.close();
    }
  }

  private static final class Silent implements ApplyLoop.Observer {

    @Override
    public void skipped(LogPosition position) {}

    @Override
    public void applied(LogPosition position) {}

    @Override
    public void failed(Throwable first) {}
  }
}
