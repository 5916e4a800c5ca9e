// SPDX-License-Identifier: Apache-2.0
package io.kvorum.arch;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.AccessTarget.CodeUnitAccessTarget;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption.DoNotIncludeTests;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Only the runtime starts threads, sleeps or reads the time. The exceptions are named here. */
final class RuntimeRuleTest {

  private static final String RUNTIME = "io.kvorum.raft.internal.runtime";

  private enum Use {
    THREAD(
        "Thread\\.<init>",
        "(Timer|ForkJoinPool|\\w*ThreadPoolExecutor|Daemon)\\.(<init>|commonPool|newBuilder)",
        "Executors\\.\\w+",
        "Cleaner\\.create",
        "\\w+\\.parallel(Stream)?"),
    SLEEP(
        "(Thread|TimeUnit|TimeDuration)\\.sleep",
        "LockSupport\\.park\\w*",
        "CompletableFuture\\.(delayedExecutor|orTimeout|completeOnTimeout)"),
    CLOCK(
        "System\\.(nanoTime|currentTimeMillis)",
        "(Instant|Year\\w*|\\w*(Date|Time))\\.now",
        "(Clock|InstantSource)\\.(system|tick)\\w*",
        "Date\\.<init>",
        "Calendar\\.getInstance"),
    /** The type in which Ratis tells and takes the time of a follower's last answer. */
    CLOCK_OF_RATIS("Timestamp\\.(currentTime|elapsedTime)\\w*");

    private final Pattern members;

    Use(String... members) {
      this.members = Pattern.compile(String.join("|", members));
    }
  }

  private static final Set<Use> CLOCK = EnumSet.of(Use.CLOCK);
  private static final Set<Use> THREAD = EnumSet.of(Use.THREAD);
  private static final Set<Use> BOTH = EnumSet.of(Use.THREAD, Use.CLOCK);
  private static final Set<Use> OF_RATIS = EnumSet.of(Use.CLOCK_OF_RATIS);

  /** docs/design/architecture.md gives the reason for this list. */
  private static final Map<String, Set<Use>> EXCEPTIONS =
      Map.ofEntries(
          // Mirrors and leases work on any ReplicatedKv, also without a node.
          Map.entry("api.KvMirror", CLOCK),
          Map.entry("api.MirrorThreads", BOTH),
          Map.entry("api.ReplicatedKv", CLOCK),
          Map.entry("api.lock.AnnouncedKey", CLOCK),
          Map.entry("api.lock.Claim", CLOCK),
          Map.entry("api.lock.Keeper", BOTH),
          Map.entry("api.lock.Lease", THREAD),
          // A store opens without a node, and these wait for RocksDB.
          Map.entry("store.rocks.Flusher", BOTH),
          Map.entry("store.rocks.TombstoneWriter", EnumSet.of(Use.THREAD, Use.CLOCK, Use.SLEEP)),
          Map.entry("store.rocks.db.BackgroundWork", THREAD),
          Map.entry("store.rocks.db.BoundedOpen", BOTH),
          Map.entry("store.rocks.db.RocksLibrary", CLOCK),
          Map.entry("store.rocks.db.SharedMemtables", THREAD),
          // The state machine runs in any Ratis server, and these wait for the disk.
          Map.entry("fsm.KvStateMachine", CLOCK),
          Map.entry("fsm.LogFsyncs", CLOCK),
          Map.entry("fsm.apply.ApplyLoop", THREAD),
          Map.entry("fsm.apply.ApplyQueue", CLOCK),
          Map.entry("fsm.apply.Backlog", CLOCK),
          Map.entry("fsm.checkpoint.CheckpointExport", EnumSet.of(Use.CLOCK, Use.SLEEP)),
          Map.entry("fsm.checkpoint.Checkpointer", EnumSet.of(Use.THREAD, Use.CLOCK, Use.SLEEP)),
          Map.entry("raft.internal.ratis.Appenders", OF_RATIS),
          Map.entry("raft.internal.ratis.CatchUp", OF_RATIS),
          Map.entry("raft.internal.ratis.Heartbeats", OF_RATIS),
          Map.entry("raft.internal.ratis.RatisElection", OF_RATIS),
          // Gauges see only the public API of a node.
          Map.entry("metrics.NodeGauges", CLOCK),
          Map.entry("metrics.Readings", CLOCK));

  @Test
  void onlyTheRuntimeAndTheNamedClassesDo() {
    JavaClasses library =
        new ClassFileImporter()
            .withImportOption(new DoNotIncludeTests())
            .importPackages(
                "io.kvorum.api",
                "io.kvorum.store",
                "io.kvorum.fsm",
                "io.kvorum.raft",
                "io.kvorum.metrics");

    assertThat(EXCEPTIONS.keySet()).allMatch(name -> library.contain("io.kvorum." + name));
    assertThat(breaches(library)).isEmpty();
  }

  @Test
  void plantedUsesAreFound() {
    assertThat(breaches(new ClassFileImporter().importClasses(Planted.class))).hasSize(5);
  }

  private static final class Planted {
    final LongSupplier clock = System::nanoTime;

    @Override
    public String toString() {
      return new Thread().getName()
          + List.of(clock).parallelStream().count()
          + CompletableFuture.supplyAsync(() -> "in the common pool")
              .thenApplyAsync(text -> "in a pool that is named", Runnable::run)
              .orTimeout(1, TimeUnit.SECONDS);
    }
  }

  private static List<String> breaches(JavaClasses classes) {
    return classes.stream()
        .filter(type -> !type.getPackageName().equals(RUNTIME))
        .flatMap(type -> type.getAccessesFromSelf().stream())
        .filter(
            access ->
                Arrays.stream(Use.values())
                    .anyMatch(use -> is(use, access) && !isExcepted(access.getOriginOwner(), use)))
        .map(JavaAccess::getDescription)
        .toList();
  }

  private static boolean isExcepted(JavaClass type, Use use) {
    String name = type.getName().replaceAll("^io[.]kvorum[.]|[$].*", "");
    return EXCEPTIONS.getOrDefault(name, Set.of()).contains(use);
  }

  private static boolean is(Use use, JavaAccess<?> access) {
    JavaClass owner = access.getTargetOwner();
    if (owner.getPackageName().startsWith("io.kvorum.")) {
      return false;
    }
    return use.members.matcher(owner.getSimpleName() + "." + access.getName()).matches()
        || (use == Use.THREAD && usesTheCommonPool(access));
  }

  /* On two cores, each such call starts a thread. */
  private static boolean usesTheCommonPool(JavaAccess<?> access) {
    return access.getTargetOwner().getPackageName().equals("java.util.concurrent")
        && access.getName().endsWith("Async")
        && access.getTarget() instanceof CodeUnitAccessTarget target
        && target.getRawParameterTypes().stream()
            .noneMatch(type -> type.isEquivalentTo(Executor.class));
  }
}
