// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.diagnosis;

import io.kvorum.api.DiskError;
import io.kvorum.api.internal.call.Blocking;
import io.kvorum.raft.internal.cluster.ClusterView;
import io.kvorum.raft.internal.cluster.placement.Layout;
import io.kvorum.raft.internal.net.protocol.NodeProto.CallProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.FindingsProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.FindingsProto.Finding;
import io.kvorum.raft.internal.net.protocol.NodeProto.ResultProto;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.protocol.Response;
import io.kvorum.raft.internal.net.rpc.Peers;
import io.kvorum.raft.internal.node.replica.Replica;
import io.kvorum.raft.internal.node.service.Dispatcher;
import io.kvorum.raft.observe.Diagnosis;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/** Gathers the findings of all nodes. Thread-safe. */
public final class ClusterDiagnosis {

  /** More than a node takes for its findings. */
  private static final long ANSWER_MILLIS = 5_000;

  private static final int MAX_OF_TOPIC = 5;
  private static final PeerRequest.Call FINDINGS =
      new PeerRequest.Call(CallProto.newBuilder().setFindings(true).build());

  private record Report(List<Finding> ranked, Map<String, String> facts, Optional<String> advice) {
    List<String> problems() {
      return ranked.stream().map(Finding::getText).toList();
    }
  }

  private final Replica first;
  private final Supplier<ClusterView> poll;
  private final NodeFindings own;
  private final SharedRun<Report> run = new SharedRun<>(this::gather);

  public ClusterDiagnosis(Replica first, Supplier<ClusterView> poll, NodeFindings own) {
    this.first = first;
    this.poll = poll;
    this.own = own;
  }

  /** Adds the handlers to the first replica, which has not started yet. */
  public void register(Executor threads) {
    Dispatcher dispatcher = first.dispatcher();
    dispatcher.onCall(
        CallProto.KindCase.FINDINGS,
        threads,
        call -> resultWith(own.advice()).setFindings(own.forOthers()));
    dispatcher.onCall(
        CallProto.KindCase.DIAGNOSIS,
        threads,
        call -> {
          Report found = report();
          return resultWith(found.advice())
              .addAllProblems(found.problems())
              .setFindings(FindingsProto.newBuilder().addAllFindings(found.ranked()))
              .putAllFacts(found.facts());
        });
  }

  private static ResultProto.Builder resultWith(Optional<String> advice) {
    ResultProto.Builder result = ResultProto.newBuilder();
    advice.ifPresent(result::setText);
    return result;
  }

  /** See {@link io.kvorum.raft.KvCluster#diagnose}. A node that has failed asks no other node. */
  public Diagnosis find() {
    Report found = report();
    return new Diagnosis(found.problems(), found.facts());
  }

  private Report report() {
    return first
        .state()
        .lifecycle()
        .failure()
        .map(why -> ViewFindings.stopped(self(), Layout.FIRST, DiskError.reason(why)))
        .map(stopped ->
            new Report(List.of(stopped), Map.of("backup_keeper", "unknown"), Optional.empty()))
        .orElseGet(run::get);
  }

  private String self() {
    return first.context().id();
  }

  private Report gather() {
    ClusterView view = poll.get();
    List<Finding> found = new ArrayList<>(ViewFindings.of(view));
    SortedMap<String, FindingsProto> reports = new TreeMap<>();
    SortedMap<String, String> advice = new TreeMap<>();
    Set<String> mute = new HashSet<>();
    askOthers(view)
        .forEach((node, asked) -> {
          Response<PeerAnswer.Result> response = Blocking.join(asked);
          response.answer().ifPresent(answer -> reports.put(node, answer.result().getFindings()));
          response
              .answer()
              .map(PeerAnswer.Result::result)
              .filter(ResultProto::hasText)
              .ifPresent(result -> advice.put(node, result.getText()));
          if (!response.isAnswered()) {
            mute.add(node);
            found.add(notExamined(node, response));
          }
        });
    reports.put(self(), own.find(mute::contains));
    own.advice().ifPresent(text -> advice.put(self(), text));
    if (view.groups().get(0).leader() != null) {
      found.addAll(own.sharedLocks());
    }
    BackupFindings backups = new BackupFindings(new TreeMap<>());
    reports.forEach((node, report) -> {
      found.addAll(report.getFindingsList());
      if (report.hasBackups()) {
        backups.nodes().put(node, report.getBackups());
      }
    });
    backups.problem().ifPresent(found::add);
    boolean haveAllReported = reports.keySet().containsAll(view.nodes().keySet());
    return new Report(
        ranked(found),
        backups.facts(haveAllReported, first.context().scheduler().now()),
        advice.values().stream().findFirst());
  }

  private Map<String, CompletableFuture<Response<PeerAnswer.Result>>> askOthers(ClusterView view) {
    Map<String, CompletableFuture<Response<PeerAnswer.Result>>> asked = new TreeMap<>();
    Peers peers = first.handle().links();
    for (String node : view.nodes().keySet()) {
      if (!node.equals(self()) && view.hasAnswered(node)) {
        asked.put(node, peers.call(node, FINDINGS, first.context().scheduler(), ANSWER_MILLIS));
      }
    }
    return asked;
  }

  private static Finding notExamined(String node, Response<?> response) {
    return Topic.NOT_EXAMINED.finding(
        "%s has not reported its disk, hot keys and backups: %s. Ask again.", node, response.why());
  }

  private static List<Finding> ranked(List<Finding> found) {
    SortedMap<Integer, List<Finding>> topics = new TreeMap<>();
    for (Finding finding : found) {
      topics.computeIfAbsent(finding.getRank(), rank -> new ArrayList<>()).add(finding);
    }
    List<Finding> shown = new ArrayList<>();
    for (List<Finding> topic : topics.values()) {
      topic.stream().limit(MAX_OF_TOPIC).forEach(shown::add);
      if (topic.size() > MAX_OF_TOPIC) {
        String rest =
            "Not shown: at least "
                + (topic.size() - MAX_OF_TOPIC)
                + " more of this kind. Fix these first.";
        shown.add(topic.get(0).toBuilder().setText(rest).build());
      }
    }
    return shown;
  }
}
