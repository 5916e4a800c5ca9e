// SPDX-License-Identifier: Apache-2.0
package io.kvorum.arch;

import static com.tngtech.archunit.core.domain.JavaCall.Predicates.target;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.equivalentTo;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.properties.HasOwner.Predicates.With.owner;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.AccessTarget.CodeUnitAccessTarget;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import io.kvorum.api.internal.call.Daemons;
import io.kvorum.api.internal.call.ThreadPool;
import io.kvorum.api.internal.time.HostTime;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.Ticker;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;

/**
 * Only the runtime starts threads, sleeps, reads the time or draws random numbers. Above the seams,
 * kv-raft gets the runtime as an argument. The exceptions in other modules are named here.
 */
final class RuntimeRules {

  private static final String RUNTIME = "io.kvorum.raft.internal.runtime";

  private enum Use {
    THREAD(
        "Thread\\.<init>",
        "Daemons\\.(thread|start|factory|pool)",
        "(Timer|ForkJoinPool|\\w*ThreadPool\\w*|Daemon)\\.(<init>|commonPool|newBuilder)",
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
    CLOCK_OF_RATIS("Timestamp\\.(currentTime|elapsedTime)\\w*"),
    /** A generator may be made from a seed. */
    RANDOM(
        "(ThreadLocalRandom|SecureRandom|RandomGeneratorFactory)\\.[\\w<>]+",
        "RandomGenerator\\.(of|getDefault)",
        "(Math|StrictMath)\\.random",
        "UUID\\.randomUUID"),
    /** The runtime's own view of this host. */
    SYSTEM("(Ticker|Scheduler)\\.SYSTEM");

    private final Pattern members;

    Use(String... members) {
      this.members = Pattern.compile(String.join("|", members));
    }
  }

  /** The packages below the seams, which a simulation replaces or does without. */
  private static final Map<String, Set<Use>> BELOW_THE_SEAMS =
      Map.of(
          "io.kvorum.raft.internal.ratis", EnumSet.of(Use.SYSTEM, Use.RANDOM, Use.CLOCK_OF_RATIS),
          "io.kvorum.raft.internal.net.rpc", EnumSet.of(Use.SYSTEM),
          "io.kvorum.raft.internal.net.tls", EnumSet.of(Use.SYSTEM));

  private static final Set<Use> CLOCK = EnumSet.of(Use.CLOCK);
  private static final Set<Use> THREAD = EnumSet.of(Use.THREAD);
  private static final Set<Use> BOTH = EnumSet.of(Use.THREAD, Use.CLOCK);

  /** The documentation of the package runtime gives the reason for this list. */
  private static final Map<String, Set<Use>> EXCEPTIONS =
      Map.ofEntries(
          // Mirrors and leases work on any ReplicatedKv, also without a node.
          Map.entry("api.KvMirror", CLOCK),
          Map.entry("api.internal.listing.ReadDeadline", CLOCK),
          Map.entry("api.MirrorThreads", BOTH),
          Map.entry("api.ReplicatedKv", CLOCK),
          Map.entry("api.internal.time.HostTime", CLOCK),
          Map.entry("api.internal.RetryLoop", EnumSet.of(Use.THREAD, Use.CLOCK, Use.SLEEP)),
          Map.entry("api.internal.StepLoop", EnumSet.of(Use.CLOCK, Use.SLEEP)),
          Map.entry("api.lock.LeaderLoop", EnumSet.of(Use.SLEEP)),
          Map.entry("api.lock.AnnouncedKey", CLOCK),
          Map.entry("api.lock.Claim", CLOCK),
          Map.entry("api.lock.LeaseRenewer", BOTH),
          Map.entry("api.lock.HeldLock", EnumSet.of(Use.SLEEP)),
          Map.entry("api.internal.call.Blocking", EnumSet.of(Use.SLEEP)),
          Map.entry("api.internal.call.Daemons", THREAD),
          Map.entry("api.internal.call.ShortLock", EnumSet.of(Use.SLEEP)),
          Map.entry("api.internal.call.ThreadPool", EnumSet.of(Use.CLOCK, Use.SLEEP)),
          // Future.get with a timeout, over several steps.
          Map.entry("api.internal.call.AsyncCall", CLOCK),
          // A store opens without a node, and these wait for RocksDB.
          Map.entry("store.rocks.FlushAlarms", BOTH),
          Map.entry("store.rocks.Flusher", BOTH),
          Map.entry("store.rocks.TombstoneWriter", EnumSet.of(Use.THREAD, Use.CLOCK, Use.SLEEP)),
          Map.entry("store.rocks.db.BackgroundWork", THREAD),
          Map.entry("store.rocks.db.BoundedOpen", BOTH),
          Map.entry("store.rocks.db.LookupCosts", CLOCK),
          Map.entry("store.rocks.db.NativeHeap", THREAD),
          Map.entry("store.rocks.db.Prefetcher", THREAD),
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
          // Gauges see only the public API of a node.
          Map.entry("metrics.NodeGauges", CLOCK),
          Map.entry("metrics.BackgroundReading", BOTH),
          Map.entry("metrics.Readings", CLOCK));

  @ArchTest
  void onlyTheRuntimeAndTheNamedClassesDo(JavaClasses product) {
    JavaClasses library =
        product.that(
            resideInAnyPackage(
                "io.kvorum.api..",
                "io.kvorum.store..",
                "io.kvorum.fsm..",
                "io.kvorum.raft..",
                "io.kvorum.metrics.."));

    assertThat(EXCEPTIONS.keySet()).allMatch(name -> library.contain("io.kvorum." + name));
    assertThat(breaches(library)).isEmpty();
  }

  /** Any other thread would inherit from the caller that starts it. */
  @ArchTest
  static final ArchRule ONLY_DAEMONS_CREATES_THREADS =
      noClasses()
          .that()
          .resideOutsideOfPackages("io.kvorum.cli..", "io.kvorum.bench..", "io.kvorum.testkit..")
          .and()
          .doNotBelongToAnyOf(Daemons.class)
          .should()
          .callConstructorWhere(target(owner(equivalentTo(Thread.class))));

  @ArchTest
  void plantedUsesAreFound(JavaClasses product) {
    assertThat(breaches(new ClassFileImporter().importClasses(Planted.class))).hasSize(11);
  }

  private static final class Planted {
    final LongSupplier clock = System::nanoTime;
    final Random seeded = new Random(1);

    @Override
    public String toString() {
      return new Thread().getName()
          + Ticker.SYSTEM
          + Scheduler.SYSTEM.nanos()
          + UUID.randomUUID()
          + new Random().nextInt(seeded.nextInt())
          + HostTime.now()
          + Math.random()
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
        .filter(access ->
            Arrays.stream(Use.values())
                .anyMatch(use -> is(use, access) && !isExcepted(access, use)))
        .map(JavaAccess::getDescription)
        .toList();
  }

  private static boolean isExcepted(JavaAccess<?> access, Use use) {
    JavaClass type = access.getOriginOwner();
    String where = type.getPackageName();
    if (where.startsWith("io.kvorum.raft")) {
      boolean isEntryPoint =
          !where.contains(".internal") && access.getTargetOwner().isEquivalentTo(Scheduler.class);
      boolean isOfACommand = where.equals("io.kvorum.raft.internal.tools") && use == Use.SYSTEM;
      return isEntryPoint
          || isOfACommand
          || BELOW_THE_SEAMS.getOrDefault(where, Set.of()).contains(use);
    }
    if (use == Use.RANDOM && where.matches("io[.]kvorum[.](api|store|fsm|metrics).*")) {
      return true; // these modules have no scheduler
    }
    String name = type.getName().replaceAll("^io[.]kvorum[.]|[$].*", "");
    return EXCEPTIONS.getOrDefault(name, Set.of()).contains(use);
  }

  private static boolean is(Use use, JavaAccess<?> access) {
    JavaClass owner = access.getTargetOwner();
    if (owner.getPackageName().startsWith("io.kvorum.")
        && use != Use.SYSTEM
        && !owner.isEquivalentTo(HostTime.class)
        && !owner.isEquivalentTo(ThreadPool.class)
        && !owner.isEquivalentTo(Daemons.class)) {
      return false;
    }
    return use.members.matcher(owner.getSimpleName() + "." + access.getName()).matches()
        || (use == Use.THREAD && usesTheCommonPool(access))
        || (use == Use.RANDOM && lacksASeed(access));
  }

  private static boolean lacksASeed(JavaAccess<?> access) {
    return access
        .getTarget()
        .getFullName()
        .matches("java[.]util[.](\\w*Random[.]<init>[(][)]|Collections[.]shuffle[(][\\w.]*[)])");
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
