// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.crash;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.MvccStore;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.SyncMode;
import io.kvorum.store.DurableFiles;
import io.kvorum.store.memory.InMemoryMvccStore;
import io.kvorum.testkit.powerloss.CrashState;
import io.kvorum.testkit.powerloss.DirectoryModel;
import io.kvorum.testkit.powerloss.RecordedRun;
import io.kvorum.testkit.powerloss.Recorder;
import io.kvorum.testkit.powerloss.Recording;
import io.kvorum.testkit.powerloss.Survivors;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.RandomDistribution;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.lifecycle.AddLifecycleHook;
import net.jqwik.api.lifecycle.BeforeProperty;
import net.jqwik.api.lifecycle.LifecycleContext;
import net.jqwik.api.lifecycle.PerProperty;
import net.jqwik.api.lifecycle.PropertyExecutionResult;
import net.jqwik.api.lifecycle.SkipExecutionHook;
import net.jqwik.api.statistics.Statistics;

/**
 * D2: every acknowledged direct write survives a loss of power, in every mode. A child process
 * makes the writes on RocksDB while its system calls are recorded. Its files are then rebuilt as of
 * a crash point, without bytes that no fsync had covered, and opened.
 */
@AddLifecycleHook(DirectWriteProperties.NeedsRecorder.class)
final class DirectWriteProperties {

  private static final String LOST_IN_EVERY_MODE = "a direct write was lost in every mode";

  /** A loss of power after so many percent of the recorded events of the writes. */
  record Crash(int percent, Survivors survivors, DirectoryModel directories) {}

  /** jqwik counts a failed assumption before a property as an error, which is right only in CI. */
  static final class NeedsRecorder implements SkipExecutionHook {
    @Override
    public SkipResult shouldBeSkipped(LifecycleContext context) {
      return Recorder.unavailableReason()
          .filter(reason -> !"required".equals(System.getProperty("kvorum.prerequisites")))
          .map(SkipResult::skip)
          .orElseGet(SkipResult::doNotSkip);
    }
  }

  @BeforeProperty
  void recorderIsAvailable() {
    Recording.assumeAvailable();
  }

  @Property(tries = 10, shrinking = ShrinkingMode.FULL, edgeCases = EdgeCasesMode.NONE)
  void everyAcknowledgedDirectWriteSurvives(
      @ForAll("writes") List<StoreWrite> writes, @ForAll("crashes") List<Crash> crashes)
      throws Exception {
    assertThat(losses(Wrong.NOTHING, writes, crashes)).isEmpty();
    Statistics.label("bytes were lost").coverage(states -> states.check(true).count(n -> n > 0));
  }

  /** The control: the same search finds a loss in a store whose direct writes skip the fsync. */
  @Property(tries = 100, shrinking = ShrinkingMode.OFF, edgeCases = EdgeCasesMode.NONE)
  @PerProperty(MustFail.class)
  void withoutTheFsyncOneIsLost(
      @ForAll("writes") List<StoreWrite> writes, @ForAll("crashes") List<Crash> crashes)
      throws Exception {
    assertThat(losses(Wrong.RELAXED_DIRECT, writes, crashes))
        .as(LOST_IN_EVERY_MODE)
        .hasSizeLessThan(SyncMode.values().length);
  }

  @Provide
  Arbitrary<List<StoreWrite>> writes() {
    return Combinators.combine(
            Arbitraries.of(StoreWrite.Kind.class),
            Arbitraries.of(StoreWrite.KEYS),
            Arbitraries.of(1, 0, 100, 5_000, 40_000)) // beyond a page, and a block of the log
        .as(StoreWrite::new)
        .list()
        .ofMinSize(1)
        .ofMaxSize(40)
        .withSizeDistribution(RandomDistribution.uniform());
  }

  @Provide
  Arbitrary<List<Crash>> crashes() {
    return Combinators.combine(
            Arbitraries.integers()
                .between(0, 100)
                .withDistribution(RandomDistribution.uniform())
                .shrinkTowards(100),
            Arbitraries.of(Survivors.NONE, Survivors.PREFIX, Survivors.PAGES),
            Arbitraries.of(DirectoryModel.class))
        .as(Crash::new)
        .list()
        .ofMinSize(1)
        .ofMaxSize(8)
        .withSizeDistribution(RandomDistribution.uniform());
  }

  /** Records the writes once, and tries each crash on that record. Names a loss for each mode. */
  private static Map<SyncMode, String> losses(
      Wrong wrong, List<StoreWrite> writes, List<Crash> crashes) throws Exception {
    Path folder = Files.createTempDirectory("kvorum-direct");
    try {
      List<String> arguments = new ArrayList<>(List.of(wrong.name()));
      writes.forEach(write -> arguments.add(write.toString()));
      RecordedRun run =
          Recording.of(StoreWritesChild.class, folder, arguments.toArray(String[]::new));
      Map<SyncMode, String> losses = new EnumMap<>(SyncMode.class);
      int opened = 0; // the acknowledgement with which the store of a mode begins
      for (SyncMode mode : SyncMode.values()) {
        int first = run.acknowledgementPoints().get(opened);
        int last = run.acknowledgementPoints().get(opened + writes.size());
        for (Crash crash : crashes) {
          int point = first + (last - first) * crash.percent() / 100;
          CrashState state = run.crashAt(point, crash.directories(), crash.survivors(), point);
          Statistics.label("bytes were lost").collect(state.lostBytes() > 0);
          Path found = Files.createTempDirectory(folder, "found");
          state.materialize(found);
          try (MvccStore store = StoreChild.open(found.resolve(mode.text()), mode, Wrong.NOTHING)) {
            firstLost(store, writes.subList(0, state.acknowledged().size() - opened - 1))
                .ifPresent(write -> losses.put(mode, write + " in " + crash));
          }
        }
        opened += 1 + writes.size();
      }
      return losses;
    } finally {
      DurableFiles.deleteTree(folder);
    }
  }

  /** The store in memory shows which versions each write has made. */
  private static Optional<String> firstLost(MvccStore found, List<StoreWrite> acknowledged) {
    try (MvccStore model = InMemoryMvccStore.create(StoreOptions.defaults())) {
      for (int i = 0; i < acknowledged.size(); i++) {
        StoreWrite write = acknowledged.get(i);
        write.applyTo(model, i);
        if (write.isDirect() && !holdsWriteAt(StoreWrite.timestamp(i), found, model)) {
          return Optional.of("write " + i + ", " + write);
        }
      }
      return Optional.empty();
    }
  }

  private static boolean holdsWriteAt(long ts, MvccStore found, MvccStore model) {
    return found.minRetainedTs() >= model.minRetainedTs()
        && StoreWrite.KEYS.stream()
            .map(key -> key.getBytes(UTF_8))
            .filter(key -> model.latestCommitTs(key).orElse(0) == ts)
            .allMatch(key ->
                found.latestCommitTs(key).orElse(0) >= ts
                    && Arrays.equals(found.getAt(key, ts), model.getAt(key, ts)));
  }

  /** Passes only if the property is falsified, and by a loss. */
  static final class MustFail implements PerProperty.Lifecycle {

    @Override
    public void onSuccess() {
      throw new AssertionError("the control has found no loss");
    }

    @Override
    public PropertyExecutionResult onFailure(PropertyExecutionResult result) {
      return result.throwable().toString().contains(LOST_IN_EVERY_MODE)
          ? result.mapToSuccessful()
          : result;
    }
  }
}
