// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.admin;

import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.call.Blocking;
import io.kvorum.raft.internal.net.protocol.NodeProto.CallProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ResultProto;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.protocol.Response;
import io.kvorum.raft.internal.net.rpc.Peers;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Ticker;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Makes a call that changes nothing at one node after another, until one answers it. So a node
 * without a replica of the group is passed over. A paused node never answers, so the next one is
 * asked as well when a quarter of the time has passed.
 *
 * @param given addresses that are asked first
 * @param others finds further addresses, if these are needed
 */
public record AnyNode(List<String> given, Supplier<Collection<String>> others) {

  /** See {@link io.kvorum.raft.KvCluster#diagnose}. */
  public RankedDiagnosis diagnose(Peers links, Deadline deadline) {
    return RankedDiagnosis.of(
        ask(links, CallProto.newBuilder().setDiagnosis(true).build(), deadline));
  }

  /**
   * The first answer.
   *
   * @throws UnavailableException if there is none, with the reasons
   */
  public ResultProto ask(Peers links, CallProto call, Deadline deadline) {
    Map<String, String> reasons = new LinkedHashMap<>();
    return askEach(given, links, call, deadline, reasons)
        .or(() -> askEach(others.get(), links, call, deadline, reasons))
        .orElseThrow(() ->
            new UnavailableException(
                reasons.isEmpty()
                    ? "cannot send the request: no member of the cluster is known yet"
                    : String.join("; ", reasons.values()),
                null));
  }

  private static Optional<ResultProto> askEach(
      Collection<String> addresses,
      Peers links,
      CallProto call,
      Deadline deadline,
      Map<String, String> reasons) {
    CompletableFuture<ResultProto> answered = new CompletableFuture<>();
    Map<String, CompletableFuture<Response<PeerAnswer.Result>>> asked = new LinkedHashMap<>();
    Ticker ticker = deadline.ticker();
    for (String address : addresses) {
      boolean isNew = !reasons.containsKey(address) && !asked.containsKey(address);
      if (isNew && !answered.isDone() && !deadline.hasPassed()) {
        long millis = deadline.remainingMillis();
        CompletableFuture<Response<PeerAnswer.Result>> response =
            links
                .call(address, new PeerRequest.Call(call), ticker, millis)
                .thenApply(ended -> {
                  ended.answer().map(PeerAnswer.Result::result).ifPresent(answered::complete);
                  return ended;
                });
        asked.put(address, response);
        CompletableFuture<Object> turn = CompletableFuture.anyOf(answered, response);
        Blocking.join(ticker.completeOnTimeout(turn, false, millis / 4, TimeUnit.MILLISECONDS));
      }
    }
    Blocking.join(
        CompletableFuture.anyOf(
            answered,
            CompletableFuture.allOf(asked.values().toArray(CompletableFuture<?>[]::new))));
    if (answered.isDone()) {
      return Optional.of(Blocking.join(answered));
    }
    asked.forEach((address, response) ->
        reasons.put(address, address + ": " + Blocking.join(response).why()));
    return Optional.empty();
  }
}
