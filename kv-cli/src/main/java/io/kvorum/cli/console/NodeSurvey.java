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
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Takes the list of the nodes from the lines of {@code kv status}, and asks each node directly for
 * the reports of its replicas. So it needs no majority. Thread-safe.
 */
final class NodeSurvey {
  private static final int MAX_GROUPS = 32;
  private static final long ANSWER_SECONDS = 2;

  /** The node that lists the nodes waits two seconds for a silent one. */
  private static final long LISTING_SECONDS = 4;

  /** A node's line in {@code kv status}: its address, whether it is up, and its place. */
  private record Listed(String address, String place) {
    static Listed parse(String line) {
      String[] parts = line.split(", ", 3);
      return new Listed(parts[0], parts.length < 3 ? "" : parts[2]);
    }
  }

  /** The facts of a replica, or the reason why there are none. */
  private record Report(Map<String, String> facts, @Nullable String error) {
    long number(String name) {
      return Long.parseLong(facts.getOrDefault(name, "0"));
    }

    Map<String, String> voters() {
      return byId(facts, "member.");
    }

    boolean serves() {
      return "none".equals(facts.get("failure"));
    }
  }

  private final AdminClient admin;
  private final String cluster;

  /**
   * By id, the addresses that the user has given. A forwarded port may be the only way to a node.
   */
  private final Map<String, String> given = new TreeMap<>();

  /** By id, as of the last survey. */
  private volatile Map<String, Listed> nodes;

  /** The address of the node that knew most in the last survey. */
  private volatile String lister;

  NodeSurvey(AdminClient admin, List<String> addresses, Map<String, String> contact) {
    this.admin = admin;
    cluster = contact.getOrDefault("cluster", "");
    Map<String, Listed> voters = new TreeMap<>();
    new Report(contact, null).voters().forEach((id, line) -> voters.put(id, Listed.parse(line)));
    nodes = voters;
    for (String address : addresses) {
      String id = report(address.strip(), null).join().facts().get("replica");
      if (id != null) {
        given.put(id, address.strip());
      }
    }
    lister = given.getOrDefault(contact.getOrDefault("replica", ""), addresses.getFirst().strip());
  }

  /** The lines whose name is this prefix and an id. */
  private static Map<String, String> byId(Map<String, String> lines, String prefix) {
    Map<String, String> found = new TreeMap<>();
    lines.forEach((name, text) -> {
      if (name.startsWith(prefix)) {
        found.put(name.substring(prefix.length()), text);
      }
    });
    return found;
  }

  /** The address of a node that answers now, if there is one. The user's addresses come first. */
  String answering() {
    Map<String, CompletableFuture<Report>> calls = new LinkedHashMap<>();
    Stream.concat(given.values().stream(), addresses(nodes).values().stream())
        .forEach(address -> calls.computeIfAbsent(address, any -> report(address, null)));
    return calls.entrySet().stream()
        .filter(call -> call.getValue().join().serves())
        .map(Map.Entry::getKey)
        .findFirst()
        .orElse(lister);
  }

  private Map<String, String> addresses(Map<String, Listed> listed) {
    Map<String, String> addresses = new TreeMap<>();
    listed.forEach((id, node) -> addresses.put(id, given.getOrDefault(id, node.address())));
    return addresses;
  }

  /** The lines of {@code kv status} about the cluster; none if the node does not answer. */
  private CompletableFuture<Map<String, String>> list() {
    return admin
        .clusterStatus(lister)
        .orTimeout(LISTING_SECONDS, TimeUnit.SECONDS)
        .exceptionally(silent -> Map.of());
  }

  Object take() {
    Map<String, String> asked = addresses(nodes);
    long millis = System.currentTimeMillis();
    CompletableFuture<Map<String, String>> listing = list();
    Map<String, Map<String, Report>> groups = collect(asked);
    Map<String, String> lines = new TreeMap<>(listing.join());
    Map<String, Listed> listed = new TreeMap<>(lines.isEmpty() ? nodes : Map.of());
    byId(lines, "node.").forEach((id, line) -> listed.put(id, Listed.parse(line)));
    lines.keySet().retainAll(Set.of("erased_before", "erasure_waits_for"));
    Map<String, String> addresses = addresses(listed);
    if (!addresses.equals(asked)) {
      groups = collect(addresses);
    }
    nodes = listed;
    Map<String, Report> first = groups.getOrDefault(KvGroups.FIRST, Map.of());
    lister = addresses.getOrDefault(newest(first).facts().getOrDefault("replica", ""), lister);
    List<Object> shown = new ArrayList<>();
    first.forEach((id, report) -> {
      Listed node = requireNonNull(listed.get(id));
      shown.add(
          object()
              .with("id", id)
              .with("address", node.address())
              .with("place", node.place())
              .with("error", report.error())
              .with("facts", report.facts()));
    });
    String clock = newest(first).facts().get("clock");
    return object()
        .with("millis", millis)
        .with(
            "clock",
            clock == null
                ? null
                : Instant.parse(clock).plusMillis(System.currentTimeMillis() - millis))
        .with("nodes", shown)
        .with("erasure", lines)
        .with(
            "groups",
            groups.entrySet().stream()
                .filter(group -> newest(group.getValue()).error() == null)
                .map(group -> describe(group.getKey(), group.getValue()))
                .toList())
        .with("omitted", groups.values().stream().filter(Map::isEmpty).count());
  }

  /** The reports by group and node. The groups beyond the limit have none. */
  private Map<String, Map<String, Report>> collect(Map<String, String> addresses) {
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
        .max(
            Comparator.comparing(Report::serves)
                .thenComparingLong(report -> report.number("committed")))
        .orElse(new Report(Map.of(), "no replica answers"));
  }

  private static Object describe(String name, Map<String, Report> group) {
    Report newest = newest(group);
    long committed = newest.number("committed");
    String leader = newest.facts().getOrDefault("leader", "none");
    Map<String, String> ofLeader = group.getOrDefault(leader, newest).facts();
    JsonObject lags = object();
    Set<String> replicas = new TreeSet<>(newest.voters().keySet());
    replicas.addAll(group.keySet());
    for (String id : replicas) { // of a silent node, only its leader knows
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
        .with("voters", List.copyOf(newest.voters().keySet()))
        .with("lags", lags);
  }
}
