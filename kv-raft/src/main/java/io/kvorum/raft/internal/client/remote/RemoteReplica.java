// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.remote;

import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.checkpoint.CheckpointExport;
import io.kvorum.raft.internal.net.protocol.NodeProto.CallProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.FileProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ResultProto;
import io.kvorum.raft.internal.net.rpc.Network;
import io.kvorum.raft.internal.net.rpc.PeerLinks;
import io.kvorum.raft.internal.net.rpc.Peers;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Ticker;
import io.kvorum.raft.internal.runtime.Waiting;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The calls that must stay with one running replica, such as those that read its checkpoint. Each
 * throws {@link UnavailableException} when the replica does not answer.
 */
public final class RemoteReplica {

  /** A checkpoint has two minutes to begin. */
  public static final Duration TIMEOUT = Duration.ofMinutes(3);

  /** A replica closes a handle that is not used for three times this interval. */
  private static final long KEEP_SECONDS = 20;

  /** Longer than the pause of a link after a failure. */
  static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  private final String member;
  private final Peers links;
  private final Ticker ticker;
  private final @Nullable Duration patience;

  /**
   * Connects with the first call.
   *
   * @param member its name or its address
   * @param links to its group
   */
  public RemoteReplica(String member, Peers links, Ticker ticker) {
    this(member, links, ticker, null);
  }

  /**
   * For a caller that has no other replica to turn to.
   *
   * @param patience how long a call is repeated while the replica is silent
   */
  public RemoteReplica(String member, Peers links, Ticker ticker, @Nullable Duration patience) {
    this.patience = patience;
    this.member = member;
    this.links = links;
    this.ticker = ticker;
  }

  /**
   * The node that a command talks to.
   *
   * @param askedNanos when it was asked for the report
   */
  public record Contact(RemoteReplica replica, Map<String, String> report, long askedNanos) {

    public String address() {
      return replica.member;
    }
  }

  /**
   * The first of these nodes that has a replica in the group of the links. A link gives a silent
   * node only a few seconds, which a busy host may need. So the nodes are asked in turn until the
   * timeout, as long as one of them is silent.
   *
   * @throws UnavailableException if there is none, with the reasons
   */
  public static Contact reach(
      List<String> addresses, Peers links, Network network, Ticker ticker, Duration timeout) {
    Deadline deadline = ticker.deadline(timeout);
    while (true) {
      List<String> reasons = new ArrayList<>();
      boolean isAnySilent = false;
      for (String address : addresses) {
        RemoteReplica replica = new RemoteReplica(address, links, ticker, timeout);
        long asked = ticker.nanos();
        try {
          ResultProto report = replica.askOnce(CallProto.newBuilder().setReport(true), deadline);
          return new Contact(replica, report.getFactsMap(), asked);
        } catch (UnavailableException e) {
          isAnySilent |= PeerLinks.isSilence(e);
          reasons.add(e.getMessage() + TlsHint.of(network, e));
        }
      }
      if (!isAnySilent || deadline.hasPassed()) {
        String hint = isAnySilent ? "; a busy host may need a longer --timeout" : "";
        throw new UnavailableException(String.join("; ", reasons) + hint, null);
      }
      ticker.pause(RETRY_NANOS, "while waiting for a node");
    }
  }

  /** The replica's status facts, by name. */
  public Map<String, String> status() {
    return new LinkedHashMap<>(ask(CallProto.newBuilder().setReport(true)).getFactsMap());
  }

  /** A new checkpoint of the replica. */
  public CheckpointExport.Source checkpoint() {
    ResultProto copy = ask(CallProto.newBuilder().setCheckpoint(true));
    return new RemoteCopy(this, copy.getHandle(), copy.getContent().toByteArray());
  }

  static CallProto.Builder part(long handle, String path, long offset) {
    return CallProto.newBuilder()
        .setFile(FileProto.newBuilder().setHandle(handle).setPath(path).setOffset(offset));
  }

  /**
   * Uses a handle from time to time, because a backup may read its own folder for minutes.
   *
   * @return closes the handle; the replica does so by itself if that message is lost
   */
  Runnable keepOpen(long handle, Supplier<CallProto.Builder> use) {
    AtomicBoolean isOpen = new AtomicBoolean(true);
    useLater(use, isOpen);
    return () -> {
      isOpen.set(false);
      var _ = send(CallProto.newBuilder().setClose(handle));
    };
  }

  /* If a use fails, the next step of the backup finds out. */
  private void useLater(Supplier<CallProto.Builder> use, AtomicBoolean isOpen) {
    CompletableFuture<Void> _ =
        ticker
            .completeOnTimeout(
                new CompletableFuture<Boolean>(), true, KEEP_SECONDS, TimeUnit.SECONDS)
            .thenRun(() -> {
              if (isOpen.get()) {
                useLater(use, isOpen);
                CompletableFuture<ResultProto> _ = send(use.get());
              }
            });
  }

  /** Makes a call that changes nothing, and waits for its result. */
  public ResultProto ask(CallProto.Builder call) {
    Deadline repeats = patience == null ? ticker.passed() : ticker.deadline(patience);
    while (true) {
      try {
        return askOnce(call, ticker.deadline(TIMEOUT));
      } catch (UnavailableException e) {
        if (repeats.hasPassed() || !PeerLinks.isSilence(e)) {
          throw e;
        }
        ticker.pause(RETRY_NANOS, "while waiting for " + member);
      }
    }
  }

  private ResultProto askOnce(CallProto.Builder call, Deadline deadline) {
    return Waiting.until(
        deadline, send(call), (why, cause) -> new UnavailableException(member + ": " + why, cause));
  }

  private CompletableFuture<ResultProto> send(CallProto.Builder call) {
    return CallEffect.READS.call(links, member, call.build());
  }
}
