// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import io.kvorum.raft.internal.runtime.Ticker;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.RaftServerConfigKeys.Rpc;
import org.jspecify.annotations.Nullable;

/**
 * The settings of the Raft server. Ratis has one set of settings for all groups, and one thread in
 * which it makes groups. While a group is added, that thread is told the settings of the group:
 * where its log is, and how large its buffers are. All other threads get the settings of the
 * server.
 */
final class ServerProperties extends RaftProperties {

  private static final String THREAD = "-groupManagement";

  private static final double HASTE = 0.1;
  private static final int START_TIMEOUTS = 3;

  private final RaftProperties first;
  private final RaftProperties whileAlone = new RaftProperties();
  private final RaftProperties afterStart = new RaftProperties();
  private final BooleanSupplier isAlone;
  private final long startNanos;
  private volatile long startedNanos = Ticker.SYSTEM.nanos();
  private volatile @Nullable RaftProperties added;

  /* Ratis reads the lower bound, then the upper bound. Both must come from one choice. */
  @SuppressWarnings("ThreadLocalUsage")
  private final ThreadLocal<RaftProperties> timeouts = ThreadLocal.withInitial(this::firstElection);

  /**
   * @param first settings of the first group
   * @param isAlone whether this node is now the only voter of its groups
   */
  ServerProperties(RaftProperties first, BooleanSupplier isAlone) {
    super(first);
    this.first = first;
    this.isAlone = isAlone;
    // For the server this key means the pause of the JVM after which all leaders step down, lone
    // ones too. A leader that has missed its majority for so long does that by itself.
    RaftServerConfigKeys.LeaderElection.setLeaderStepDownWaitTime(this, RaftSettings.NEVER);
    // Ratis reads these timeouts for each election. A lone voter waits for no answers.
    Rpc.setFirstElectionTimeoutMin(whileAlone, Rpc.firstElectionTimeoutMin(first).multiply(HASTE));
    Rpc.setFirstElectionTimeoutMax(whileAlone, Rpc.firstElectionTimeoutMax(first).multiply(HASTE));
    // Ratis keeps the short timeouts until it knows a leader. With votes that take longer, Ratis
    // would never learn of a leader.
    Rpc.setFirstElectionTimeoutMin(afterStart, Rpc.timeoutMin(first));
    Rpc.setFirstElectionTimeoutMax(afterStart, Rpc.timeoutMax(first));
    this.startNanos = START_TIMEOUTS * Rpc.timeoutMax(first).toLong(TimeUnit.NANOSECONDS);
  }

  /** Begins to add a group with these settings; null once the group is added. */
  void adding(@Nullable RaftProperties ofGroup) {
    added = ofGroup;
    startedNanos = Ticker.SYSTEM.nanos();
  }

  @Override
  public @Nullable String getRaw(String name) {
    if (Thread.currentThread().getName().contains(THREAD)) {
      return Objects.requireNonNullElse(added, first).getRaw(name);
    }
    if (name.equals(Rpc.FIRST_ELECTION_TIMEOUT_MIN_KEY)) {
      timeouts.set(firstElection());
    }
    return whileAlone.getRaw(name) == null ? super.getRaw(name) : timeouts.get().getRaw(name);
  }

  private RaftProperties firstElection() {
    if (isAlone.getAsBoolean()) {
      return whileAlone;
    }
    return Ticker.SYSTEM.nanos() - startedNanos < startNanos ? first : afterStart;
  }
}
