// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.demo;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.Routes;
import io.kvorum.cli.entries.EntryList;
import io.kvorum.cli.replica.ShardedReplica;
import io.kvorum.cli.replica.Verification;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.process.ReplicaProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** The demo of a sharded store: half way through, keys move and a replica is killed. */
final class ShardedRun {

  private static final Duration LEADER = Duration.ofSeconds(30);
  private static final Duration MOVE = Duration.ofSeconds(60);

  private final Group replicas;
  private final List<String> groups = new ArrayList<>();
  private final Path folder;
  private final Progress progress;

  ShardedRun(Group replicas, int groups, Path folder, Progress progress) {
    this.replicas = replicas;
    this.folder = folder;
    this.progress = progress;
    for (int i = 1; i <= groups; i++) {
      this.groups.add("g" + i);
    }
  }

  /** The result; one {@code name: value} a line. */
  record Report(long entries, int replicas, int groups, double seconds, long lost) {

    List<String> lines() {
      return List.of(
          "entries: " + entries,
          "replicas: " + replicas,
          "groups: " + groups,
          "seconds: " + String.format(Locale.ROOT, "%.1f", seconds),
          "lost acknowledged writes: " + lost);
    }
  }

  Report run(List<KeyValue> given, long startedAt) {
    List<KeyValue> entries =
        new ArrayList<>(given); // in order, so that few batches need two groups
    entries.sort((one, other) -> Arrays.compareUnsigned(one.key(), other.key()));
    List<byte[]> borders = borders(entries);
    route(borders);
    List<KeyValue> acknowledged = Collections.synchronizedList(new ArrayList<>());
    KvNode node = replicas.embedded();
    Loader loader =
        new Loader(
            node.groups().sharded(),
            batch -> {
              acknowledged.addAll(batch);
              progress.add(batch.size());
            });
    List<List<KeyValue>> batches = Batches.of(entries);
    int half = batches.size() / 2;
    loader.submit(batches.subList(0, half));
    Optional<String> victim = busiestChild();
    ReplicaProcess restarted = null;
    if (victim.isPresent()) {
      replicas.kill(victim.get());
      progress.say(victim.get() + " was killed (SIGKILL), half way through; writing goes on");
    }
    KeyRange moved = KeyRange.from(borders.get(borders.size() - 1));
    CompletableFuture<Void> move =
        CompletableFuture.runAsync(() -> node.groups().move(moved, groups.get(0), MOVE));
    progress.say("the keys of " + groups.get(groups.size() - 1) + " move to " + groups.get(0));
    loader.submit(batches.subList(half, batches.size()));
    if (victim.isPresent()) {
      restarted = replicas.restart(victim.get());
    }
    loader.drain();
    DemoRun.join(move, "the move of the keys");
    if (restarted != null) {
      restarted.awaitReady();
    }
    progress.say("all entries are acknowledged; every replica reads them back");
    List<KeyValue> expected = List.copyOf(acknowledged);
    long lost = lost(expected);
    return new Report(
        expected.size(),
        replicas.ids().size(),
        groups.size(),
        (System.nanoTime() - startedAt) / 1e9,
        lost);
  }

  /* The child that leads most groups; empty if there is no child. */
  private Optional<String> busiestChild() {
    List<String> leaders =
        groups.stream()
            .map(group -> replicas.embedded().groups().get(group).awaitLeader(LEADER))
            .toList();
    return replicas.children().stream()
        .map(ReplicaProcess::id)
        .max(Comparator.comparingInt(child -> Collections.frequency(leaders, child)));
  }

  private List<byte[]> borders(List<KeyValue> entries) {
    List<byte[]> borders = new ArrayList<>();
    for (int i = 1; i < groups.size(); i++) {
      borders.add(entries.get((int) ((long) entries.size() * i / groups.size())).key());
    }
    return borders;
  }

  private void route(List<byte[]> borders) {
    KvNode node = replicas.embedded();
    String members = replicas.members();
    Routes routes = Routes.all(groups.get(0));
    for (int i = 0; i < groups.size(); i++) {
      String group = groups.get(i);
      replicas.children().forEach(child -> ShardedReplica.host(child, group, members));
      var _ = node.groups().add(group, members).awaitLeader(LEADER);
      routes = i == 0 ? routes : routes.from(borders.get(i - 1), group);
    }
    node.groups().route(routes);
    progress.say("the keys are spread over " + String.join(", ", groups));
  }

  private long lost(List<KeyValue> expected) {
    Path list = folder.resolve("acknowledged");
    try {
      EntryList.write(list, expected);
      long lost = ShardedReplica.read(replicas.embedded(), list).lost();
      for (ReplicaProcess child : replicas.children()) {
        Verification found = ShardedReplica.read(child, list);
        lost += found.lost() + expected.size() - found.checked();
      }
      return lost;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
