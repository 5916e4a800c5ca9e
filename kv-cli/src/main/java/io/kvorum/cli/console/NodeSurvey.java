// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.console;

import static io.kvorum.cli.console.Answers.object;
import static java.util.Objects.requireNonNull;

import io.kvorum.cli.text.JsonObject;
import io.kvorum.raft.KvGroups;
import io.kvorum.raft.internal.tools.AdminClient;
import io.kvorum.raft.internal.tools.Wording;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Asks each node directly for the reports of its replicas, so it needs no majority. Thread-safe.
 */
final class NodeSurvey {
  private static final int MAX_GROUPS = 32;
  private static final long ANSWER_SECONDS = 2;
  private static final String MEMBER = "member.";

  /** The facts of a replica, or the reason why there are none. */
  private record Report(Map<String, String> facts, @Nullable String error) {
    long number(String name) {
      return Long.parseLong(facts.getOrDefault(name, "0"));
    }

    Map<String, String> members() {
      Map<String, String> members = new TreeMap<>();
      facts.forEach((name, address) -> {
        if (name.startsWith(MEMBER)) {
          members.put(name.substring(MEMBER.length()), address);
        }
      });
      return members;
    }
  }

  private final AdminClient admin;
  private final String cluster;

  /**
   * By id, the addresses that the user has given. A forwarded port may be the only way to a node.
   */
  private final Map<String, String> given = new TreeMap<>();

  /** By id, the addresses of the nodes, as of the last survey. */
  private volatile Map<String, String> nodes;

  NodeSurvey(AdminClient admin, List<String> addresses, Map<String, String> contact) {
    this.admin = admin;
    cluster = contact.getOrDefault("cluster", "");
    nodes = new Report(contact, null).members();
    for (String address : addresses) {
      String id = report(address.strip(), null).join().facts().get("replica");
      if (id != null) {
        given.put(id, address.strip());
      }
    }
  }

  Object take() {
    Map<String, String> asked = nodes;
    long millis = System.currentTimeMillis();
    Map<String, Map<String, Report>> groups = collect(asked);
    Map<String, Report> first = groups.getOrDefault(KvGroups.FIRST, Map.of());
    Map<String, String> members = new TreeMap<>();
    groups.values().forEach(group -> members.putAll(newest(group).members()));
    if (!members.isEmpty()) {
      nodes = members;
    }
    List<Object> shown = new ArrayList<>();
    first.forEach((id, report) ->
        shown.add(
            object()
                .with("id", id)
                .with("address", asked.get(id))
                .with("error", report.error())
                .with("facts", report.facts())));
    String clock = newest(first).facts().get("clock");
    return object()
        .with("millis", millis)
        .with(
            "clock",
            clock == null
                ? null
                : Instant.parse(clock).plusMillis(System.currentTimeMillis() - millis))
        .with("nodes", shown)
        .with(
            "groups",
            groups.entrySet().stream()
                .filter(group -> newest(group.getValue()).error() == null)
                .map(group -> describe(group.getKey(), group.getValue()))
                .toList())
        .with("omitted", groups.values().stream().filter(Map::isEmpty).count());
  }

  /** The reports by group and node. The groups beyond the limit have none. */
  private Map<String, Map<String, Report>> collect(Map<String, String> asked) {
    Map<String, String> addresses = new TreeMap<>(asked);
    addresses.replaceAll(given::getOrDefault);
    Map<String, Map<String, CompletableFuture<Report>>> calls = new TreeMap<>();
    Map<String, CompletableFuture<Set<String>>> hosted = new TreeMap<>();
    addresses.forEach((id, address) -> {
      calls.computeIfAbsent(KvGroups.FIRST, any -> new TreeMap<>()).put(id, report(address, null));
      hosted.put(
          id,
          admin
              .additionalGroups(address)
              .orTimeout(ANSWER_SECONDS, TimeUnit.SECONDS)
              .exceptionally(silent -> Set.of()));
    });
    hosted
        .values()
        .forEach(names -> names.join().forEach(name -> calls.put(name, new TreeMap<>())));
    calls.entrySet().stream()
        .limit(MAX_GROUPS)
        .forEach(group ->
            hosted.forEach((id, names) -> {
              if (names.join().contains(group.getKey())) {
                group.getValue().put(id, report(requireNonNull(addresses.get(id)), group.getKey()));
              }
            }));
    Map<String, Map<String, Report>> groups = new TreeMap<>();
    calls.forEach((group, replicas) -> {
      Map<String, Report> reports = new TreeMap<>();
      replicas.forEach((id, call) -> reports.put(id, call.join()));
      groups.put(group, reports);
    });
    return groups;
  }

  private CompletableFuture<Report> report(String address, @Nullable String group) {
    return admin
        .report(address, cluster, group)
        .thenApply(facts -> new Report(facts, null))
        .exceptionally(e -> new Report(Map.of(), Wording.failure(e)))
        .completeOnTimeout(
            new Report(Map.of(), "no answer within " + ANSWER_SECONDS + " s"),
            ANSWER_SECONDS,
            TimeUnit.SECONDS);
  }

  private static Report newest(Map<String, Report> group) {
    return group.values().stream()
        .filter(report -> report.error() == null)
        .max(Comparator.comparingLong(report -> report.number("committed")))
        .orElse(new Report(Map.of(), "no replica answers"));
  }

  private static Object describe(String name, Map<String, Report> group) {
    Report newest = newest(group);
    long committed = newest.number("committed");
    String leader = newest.facts().getOrDefault("leader", "none");
    Map<String, String> ofLeader = group.getOrDefault(leader, newest).facts();
    JsonObject lags = object();
    for (String id : newest.members().keySet()) { // of a silent node, only its leader knows
      String behind = ofLeader.get("behind." + id);
      lags.with(id, behind == null ? null : Long.valueOf(behind));
    }
    group.forEach((id, report) -> {
      if (report.error() == null) {
        lags.with(id, Math.max(0, committed - report.number("applied")));
      }
    });
    return object()
        .with("name", name)
        .with("leader", leader.equals("none") ? null : leader)
        .with("committed", committed)
        .with("lags", lags);
  }
}
