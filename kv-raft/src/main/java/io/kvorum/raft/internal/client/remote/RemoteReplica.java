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

/**
 * The calls that must stay with one running replica, such as those that read its checkpoint. Each
 * throws {@link UnavailableException} when the replica does not answer.
 */
public final class RemoteReplica {

  /** A checkpoint has two minutes to begin. */
  public static final Duration TIMEOUT = Duration.ofMinutes(3);

  /** A replica closes a handle that is not used for three times this interval. */
  private static final long KEEP_SECONDS = 20;

  private final String member;
  private final Peers links;
  private final Ticker ticker;

  /**
   * Connects with the first call.
   *
   * @param member its name or its address
   * @param links to its group
   */
  public RemoteReplica(String member, Peers links, Ticker ticker) {
    this.member = member;
    this.links = links;
    this.ticker = ticker;
  }

  /**
   * The first of these nodes that has a replica in the group of the links.
   *
   * @throws UnavailableException if there is none, with the reasons
   */
  public static RemoteReplica reach(
      List<String> addresses, PeerLinks links, Network network, Ticker ticker) {
    List<String> silent = new ArrayList<>();
    for (String address : addresses) {
      RemoteReplica replica = new RemoteReplica(address, links, ticker);
      try {
        var _ = replica.status();
        return replica;
      } catch (UnavailableException e) {
        silent.add(e.getMessage() + TlsHint.of(network, e));
      }
    }
    throw new UnavailableException(String.join("; ", silent), null);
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
                CompletableFuture<ResultProto> unusedAnswer = send(use.get());
              }
            });
  }

  /** Makes a call that changes nothing, and waits for its result. */
  public ResultProto ask(CallProto.Builder call) {
    return Waiting.until(ticker.deadline(TIMEOUT), send(call), UnavailableException::new);
  }

  private CompletableFuture<ResultProto> send(CallProto.Builder call) {
    return CallEffect.READS.call(links, member, call.build());
  }
}
