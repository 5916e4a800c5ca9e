// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.kvorum.api.StoreFailedException;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.SimulatedStart;
import io.kvorum.testkit.simulation.kernel.DiskFailure;
import io.kvorum.testkit.simulation.kernel.Kernel;
import io.kvorum.testkit.simulation.kernel.SimProcess;
import io.kvorum.testkit.simulation.world.Endpoint;
import io.kvorum.testkit.simulation.world.SimDisk;
import io.kvorum.testkit.simulation.world.SimHost;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A host with a disk, and a supervisor that keeps a node running on it. Each start of the node is a
 * process of its own. A crashed process runs on, cut off and on its old directory, until it has
 * closed.
 */
final class Machine {

  /** Why a node may stop or refuse to start, though nothing is wrong with the product. */
  private static final List<String> ASKS_FOR_RESTART =
      List.of("is an older copy", "is that of another member");

  /** One start of the node. */
  static final class Life {
    final SimProcess process;
    final SimHost host;
    final Path directory;
    final CompletableFuture<KvNode> started = new CompletableFuture<>();

    private Life(SimProcess process, SimHost host, Path directory) {
      this.process = process;
      this.host = host;
      this.directory = directory;
    }

    /** Null while it starts. */
    @Nullable KvNode node() {
      return started.isCompletedExceptionally() ? null : started.getNow(null);
    }
  }

  final String id;
  final String name;
  final SimDisk disk = new SimDisk();
  String address;

  /** Whether the operator is removing it, so that it may stop for good. */
  boolean isLeaving;

  private final Kernel kernel = Kernel.current();
  private final Deployment deployment;
  private Path directory;
  private @Nullable Life life;
  private @Nullable KvNode leaving; // the last node that was stopped in order
  private CompletableFuture<?> stopped = CompletableFuture.completedFuture(null);
  private @Nullable String firstMembers;
  private int lives;
  private int stopRequests; // since the supervisor has last stopped the node
  private int disks;
  private long clockShiftMillis;

  Machine(Deployment deployment, String id, String name, String address) {
    this.deployment = deployment;
    this.id = id;
    this.name = name;
    this.address = address;
    this.directory = newDirectory();
    disk.slowDown(MILLISECONDS.toNanos(deployment.limits.slowDiskMillis()));
  }

  private Path newDirectory() {
    return kernel.folder().resolve(name + "." + disks++);
  }

  @Nullable Life life() {
    return life;
  }

  /** Whether a process runs, though it may be starting, paused or cut off. */
  boolean runs() {
    return life != null;
  }

  /** Whether a process runs, or has been told to stop and has not noticed it yet. */
  boolean seemsToRun() {
    return runs() || (leaving != null && leaving.live().isYes());
  }

  /** How often the node was started. */
  int lives() {
    return lives;
  }

  @Nullable KvNode node() {
    return life == null ? null : life.node();
  }

  /** Calls the node in its own process. Fails with UnavailableException if there is none. */
  <T extends @Nullable Object> CompletableFuture<T> call(Function<KvNode, T> call) {
    KvNode node = node();
    return life == null || node == null
        ? CompletableFuture.failedFuture(new UnavailableException(name + " does not run", null))
        : life.process.spawn("operator", () -> call.apply(node));
  }

  /** Starts the node, unless it runs. Does not wait. */
  void start() {
    if (life != null) {
      return;
    }
    SimProcess process = kernel.process(name + "#" + ++lives);
    process.shiftWallClock(clockShiftMillis);
    if (deployment.driftPerMille > 0) {
      process.slowClockBy(kernel.random().nextInt(3) * deployment.driftPerMille / 2);
    }
    Life begun =
        new Life(process, deployment.hostFor(new Endpoint(name, process), disk), directory);
    life = begun;
    CompletableFuture<?> before = stopped;
    var _ =
        process
            .spawn(
                "main",
                () -> {
                  var _ = before.join();
                  kernel.note("starts at " + address);
                  return deployment
                      .configure(
                          SimulatedStart.node(process.scheduler(id), begun.host, disk::freeBytes),
                          this)
                      .dataDir(begun.directory)
                      .start();
                })
            .whenComplete((node, error) -> started(begun, node, error));
  }

  private void started(Life begun, @Nullable KvNode node, @Nullable Throwable error) {
    if (error != null) {
      begun.started.completeExceptionally(error);
      restartAfter(begun, error);
    } else {
      begun.started.complete(node);
      if (begun.equals(life)) {
        deployment.callers.started(begun.process, Objects.requireNonNull(node).kv());
        supervise(begun, node);
      }
    }
  }

  private void supervise(Life watched, KvNode node) {
    watched.process.later(
        SECONDS.toNanos(1),
        () -> {
          if (watched.equals(life)) {
            node.failure()
                .or(() -> diskFailureOfAGroup(node))
                .ifPresentOrElse(why -> restartAfter(watched, why), () -> supervise(watched, node));
          }
        });
  }

  /* The node outlives an additional group's replica, and is restarted once the disk works. */
  private static Optional<Throwable> diskFailureOfAGroup(KvNode node) {
    return node.groups().all().values().stream()
        .flatMap(group -> group.failure().stream())
        .filter(DiskFailure::isBehind)
        .findFirst();
  }

  private void restartAfter(Life failed, Throwable why) {
    if (!failed.equals(life)) {
      return;
    }
    kernel.remark("has failed: " + why);
    String text = String.valueOf(why.getMessage());
    if (!(why instanceof UnavailableException)
        && ASKS_FOR_RESTART.stream().noneMatch(text::contains)
        && !DiskFailure.isBehind(why)
        && !isLeaving
        && !deployment.mayRefuse()) {
      kernel.fail(new AssertionError(name + " has stopped for good", why));
    }
    var _ = stop();
    int ended = lives;
    kernel
        .process("world")
        .later(
            SECONDS.toNanos(2),
            () -> {
              if (lives == ended && stopRequests == 0) {
                start();
              }
            });
    stopRequests = 0;
  }

  /** Stops the node in order; one that is still starting is killed. */
  CompletableFuture<?> stop() {
    stopRequests++;
    Life ending = life;
    if (ending != null && !ending.started.isDone()) {
      crash(false);
    } else if (ending != null) {
      life = null;
      leaving = ending.node();
      deployment.callers.closing(ending.process);
      stopped =
          close(ending)
              .whenComplete(
                  (nothing, error) -> deployment.network.kill(ending.host.endpoint(), false));
    }
    return stopped;
  }

  /**
   * Kills the node.
   *
   * @param isSilent whether the host goes with it, so that no peer is told
   */
  void crash(boolean isSilent) {
    stopRequests++;
    Life ending = life;
    if (ending == null) {
      return;
    }
    var _ = stopped.join(); // the life before may still be closing in this directory
    if (!ending.equals(life)) {
      return;
    }
    life = null;
    deployment.network.kill(ending.host.endpoint(), isSilent);
    deployment.callers.crashed(ending.process);
    try {
      ending.host.crash();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    directory = copyOfDisk();
    var _ = close(ending);
  }

  private CompletableFuture<?> close(Life ending) {
    ending.process.resume();
    CompletableFuture<?> closed =
        ending.process.spawn(
            "close",
            () -> {
              KvNode node = ending.started.exceptionally(failed -> null).join();
              try {
                if (node != null) {
                  node.close();
                }
              } catch (StoreFailedException e) {
                if (!DiskFailure.isBehind(e)) {
                  throw e;
                }
              }
              return null;
            });
    deployment.closing.add(closed);
    return closed;
  }

  /** Copies the directory of a node that does not run. */
  Path copyOfDisk() {
    Path copy = newDirectory();
    try (Stream<Path> files = Files.exists(directory) ? Files.walk(directory) : Stream.empty()) {
      for (Path file : files.toList()) {
        Files.copy(file, copy.resolve(directory.relativize(file).toString()));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return copy;
  }

  /** The members at the first start on this disk. Later starts must name the same ones. */
  String firstMembers() {
    if (firstMembers == null) {
      firstMembers = deployment.members();
    }
    return firstMembers;
  }

  Path directory() {
    return directory;
  }

  /** Gives a node that does not run another directory; null for an empty one. */
  void replaceDisk(@Nullable Path other) {
    directory = other == null ? newDirectory() : other;
    firstMembers = other == null ? null : firstMembers;
  }

  void shiftClock(long millis) {
    clockShiftMillis += millis;
    if (life != null) {
      life.process.shiftWallClock(millis);
    }
  }

  @Override
  public String toString() {
    return name;
  }
}
