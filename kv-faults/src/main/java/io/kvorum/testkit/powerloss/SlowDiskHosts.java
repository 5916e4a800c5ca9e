// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.powerloss;

import io.kvorum.testkit.process.Hosts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;

/**
 * Hosts whose disks can be slow or hang: each fsync of a replica's process is delayed, while its
 * network works. Needs Linux and a C compiler, and no special privileges. Thread-safe.
 *
 * <pre>{@code
 * SlowDiskHosts hosts = SlowDiskHosts.create(folder, Hosts.loopback(1));
 * try (ProcessCluster cluster = ProcessCluster.start(folder, hosts, 1, program, List.of())) {
 *   writes(cluster);
 *   hosts.hang("n1");
 *   cannotWrite(cluster);
 *   hosts.slow("n1", 20); // ms for each fsync
 *   writes(cluster);
 * }
 * }</pre>
 */
public final class SlowDiskHosts implements Hosts {

  private static final PreloadedLibrary LIBRARY = PreloadedLibrary.of("slowdisk");

  private final Path folder;
  private final Hosts hosts;
  private final Path library = LIBRARY.require();

  private SlowDiskHosts(Path folder, Hosts hosts) {
    this.folder = folder.toAbsolutePath();
    this.hosts = hosts;
  }

  /**
   * Wraps hosts so that their disks can be slowed down.
   *
   * @param folder for the files that tell the processes their delay
   * @param hosts released by {@link #close}
   * @throws IllegalStateException if such hosts are {@link #unavailable}
   */
  public static SlowDiskHosts create(Path folder, Hosts hosts) {
    return new SlowDiskHosts(folder, hosts);
  }

  /** Returns why such hosts cannot be created here; empty if they can. */
  public static Optional<String> unavailable() {
    return LIBRARY.unavailableReason();
  }

  /** Blocks every fsync of this host until its disk is healed. */
  public void hang(String id) {
    slow(id, Long.MAX_VALUE);
  }

  /** Delays each fsync of this host by {@code millis}, including fsyncs that are under way. */
  public synchronized void slow(String id, long millis) {
    try {
      Path next = Files.createDirectories(folder).resolve("next.fsync");
      Files.createSymbolicLink(next, Path.of(Long.toString(millis)));
      Files.move(next, delay(id), StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot slow down the disk of " + id, e);
    }
  }

  /** Ends the delays of all disks. */
  public synchronized void heal() {
    try {
      for (String id : addresses().keySet()) {
        Files.deleteIfExists(delay(id));
      }
    } catch (IOException e) {
      throw new UncheckedIOException("cannot restore the normal speed of the disks", e);
    }
  }

  @Override
  public SortedMap<String, String> addresses() {
    return hosts.addresses();
  }

  @Override
  public List<String> commandPrefix(String id) {
    List<String> prefix = new ArrayList<>(hosts.commandPrefix(id));
    prefix.addAll(List.of("env", "LD_PRELOAD=" + library, "KVORUM_FSYNC_DELAY=" + delay(id)));
    return prefix;
  }

  @Override
  public List<String> jvmOptions(String id) {
    return hosts.jvmOptions(id);
  }

  @Override
  public void close() {
    try (hosts) {
      heal();
    }
  }

  private Path delay(String id) {
    return folder.resolve(id + ".fsync");
  }
}
