// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.tls;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.raft.internal.runtime.Ticker;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * The credentials in three PEM files, read again when the files change. While the new files cannot
 * be used, for example because only two of three are written yet, the former credentials stay in
 * force, and the files are tried again: time or a permission may mend them. Thread-safe.
 */
final class PemFiles implements Supplier<Credentials> {

  private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Path certificate;
  private final Path key;
  private final Path authorities;

  // guarded by this
  private final Map<Object, String> hosts = new HashMap<>(); // of the replicas that run
  private String state;
  private long readNanos;
  private Credentials inForce;
  private int readings = 1;
  private Optional<String> problem = Optional.empty();

  /**
   * @throws InvalidArgumentException as {@link Credentials#read}
   */
  PemFiles(Path certificate, Path key, Path authorities) {
    this.certificate = certificate;
    this.key = key;
    this.authorities = authorities;
    this.state = state();
    this.inForce = Credentials.read(certificate, key, authorities, "reading1");
  }

  /** The credentials in force now. */
  @Override
  public synchronized Credentials get() {
    String now = state();
    boolean changed = !now.equals(state);
    if (changed || (problem.isPresent() && Ticker.SYSTEM.nanos() - readNanos > RETRY_NANOS)) {
      state = now; // from before the files are read: a change meanwhile counts as new
      try {
        Credentials next = Credentials.read(certificate, key, authorities, "reading" + ++readings);
        problem = hosts.values().stream().flatMap(host -> next.flaw(host).stream()).findFirst();
        if (problem.isEmpty()) {
          inForce = next;
        }
      } catch (InvalidArgumentException e) {
        if (changed) { // else it would be news each time: a message may tell the time
          problem = Optional.of(String.valueOf(e.getMessage()));
        }
      }
      readNanos = Ticker.SYSTEM.nanos();
    }
    return inForce;
  }

  /** Takes no new certificate that lacks this host, until the result is run. */
  synchronized Runnable serve(String host) {
    Object replica = new Object();
    hosts.put(replica, host);
    return () -> leave(replica);
  }

  private synchronized void leave(Object replica) {
    hosts.remove(replica);
    readNanos -= RETRY_NANOS; // its host may have been the problem
  }

  /** Why the files as they are now are not in force; empty when they are. */
  synchronized Optional<String> problem() {
    var _ = get();
    return problem;
  }

  private String state() {
    return state(certificate) + state(key) + state(authorities);
  }

  /* Symbolic links are followed: Kubernetes swaps one of them, and the files are new. */
  private static String state(Path file) {
    try {
      BasicFileAttributes now = Files.readAttributes(file, BasicFileAttributes.class);
      return file.toRealPath() + " " + now.lastModifiedTime() + now.size() + now.fileKey() + "\n";
    } catch (IOException e) {
      return "missing\n";
    }
  }
}
