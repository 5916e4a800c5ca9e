// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.KeyRange;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.api.lock.HeldLock;
import io.kvorum.api.lock.Lease;
import io.kvorum.cli.console.WebConsole;
import io.kvorum.cli.data.TimeoutOption;
import io.kvorum.cli.text.Advice;
import io.kvorum.raft.KvGroups;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.KvorumClient;
import io.kvorum.raft.TlsOptions;
import io.kvorum.raft.internal.tools.Connector;
import io.kvorum.records.Schedule;
import io.kvorum.records.Table;
import io.kvorum.records.WorkQueue;
import io.kvorum.records.Workers;
import io.kvorum.s3.S3Folder;
import io.kvorum.s3.S3Server;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.process.Hosts;
import io.kvorum.testkit.process.ProcessCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Every view of the console, in Chromium, against three real nodes. */
@Tag("slow")
@Timeout(900)
final class ConsoleBrowserTest {
  private static final Duration PATIENCE = Duration.ofMinutes(2);
  private static final String MARKUP = "<b>bold</b>";

  record User(int id, String name, String city, long points) {}

  record Mail(String to) {}

  @TempDir Path folder;

  private final List<Process> commands = new ArrayList<>();

  @AfterEach
  void endCommands() throws InterruptedException {
    for (Process command : commands) {
      command.destroy();
      command.waitFor();
    }
  }

  /** Starts the kv command, and returns the address that it prints. */
  private String serve(String... arguments) throws IOException {
    Process command = Run.process(folder, arguments).start();
    commands.add(command);
    String address = command.inputReader(UTF_8).readLine();
    assertThat(address).as(Files.readString(folder.resolve("err"))).startsWith("http://127.0.0.1:");
    return address;
  }

  private static Table<Integer, User> users(ReplicatedKv kv) {
    return Table.builder("users", User.class, "id", Integer.class)
        .index("by-city", "city")
        .open(kv);
  }

  private static WorkQueue<Mail> mails(ReplicatedKv kv) {
    return WorkQueue.builder("mails", Mail.class).maxAttempts(1).open(kv);
  }

  private static void fill(ReplicatedKv kv) {
    users(kv)
        .insertAll(
            IntStream.range(100, 160)
                .mapToObj(id ->
                    new User(
                        id,
                        id == 100 ? MARKUP : "user " + id,
                        id == 142 ? "Rome" : "Oslo",
                        Long.MAX_VALUE))
                .toList());
    kv.put(("notes/" + MARKUP).getBytes(UTF_8), (MARKUP + " value").getBytes(UTF_8));
    kv.put("notes/binary".getBytes(UTF_8), new byte[] {-1});
    WorkQueue<Mail> mails = mails(kv);
    mails.putRecurring("digest", Schedule.every(Duration.ofDays(1_000)), new Mail("all"));
    mails.enqueueIfAbsent("later", new Mail("cy"), Duration.ofDays(1));
    mails.enqueueIfAbsent("first", new Mail("ann"));
    mails.enqueueIfAbsent("second", new Mail("bo"));
    try (Workers workers =
        mails.work(
            1,
            job -> {
              throw new IllegalStateException(MARKUP);
            })) {
      await().atMost(PATIENCE).until(() -> mails.statistics().deadLetters() == 2);
    }
  }

  private static void visitDataAndJobs(Browser page, ReplicatedKv kv, String series)
      throws IOException {
    page.press("Data")
        .sees("#tables", "users", "by-city")
        .sees("#prefixes", "notes/")
        .screenshot(series + "-data");
    page.press("notes/").sees("#keys", "notes/" + MARKUP, "\\xff").screenshot(series + "-keys");
    page.press("notes/" + MARKUP).sees("#value", MARKUP + " value").screenshot(series + "-value");
    page.press("Data")
        .sees("#tables", "users")
        .press("users")
        .sees("#rows", MARKUP, "" + Long.MAX_VALUE)
        .screenshot(series + "-rows");
    page.press("Next page").sees("#rows", "user 159");
    page.submit("v0", "Rome").reload().sees("#rows", "user 142");
    assertThat(page.text("#rows")).doesNotContain("Oslo");
    String before = "" + kv.readTimestamp(KeyRange.all(), ReadOptions.linearizable());
    page.submit("key", "100").sees("#row", MARKUP);
    users(kv).put(new User(100, MARKUP, "Paris", Long.MAX_VALUE));
    page.submit("at", before)
        .sees("#row tr:has(.changed)", "Paris", "Oslo")
        .screenshot(series + "-row");
    page.submit("at", "yesterday").sees("#row .content", "yesterday", "Paris");
    page.press("Jobs").sees("#queues", "mails").screenshot(series + "-queues");
    page.press("mails")
        .sees("#queue", "digest")
        .sees("#states", "Delayed 1", "Dead 2")
        .press("Dead")
        .sees("#jobs", MARKUP)
        .screenshot(series + "-queue");
    page.press("first").sees("#job", MARKUP, "ann").screenshot(series + "-job");
  }

  @Test
  void throughAKilledLeaderAndALostMajority() throws Exception {
    Hosts hosts = Hosts.loopback(3);
    try (Browser page = new Browser(folder, false);
        ProcessCluster cluster =
            ProcessCluster.start(
                folder.resolve("nodes"), hosts, Duration.ofSeconds(2), Duration.ofSeconds(4));
        KvorumClient client =
            KvorumClient.builder()
                .seeds(String.join(",", hosts.addresses().values()))
                .requestTimeout(PATIENCE)
                .start()) {
      ReplicatedKv kv = client.kv();
      String address =
          serve(
              "console",
              "--allow-changes",
              "--at",
              requireNonNull(hosts.addresses().get(cluster.awaitLeader())));
      page.open(address)
          .sees("#nodes", "n1", "n2", "n3", "leader", "free")
          .sees("#locks", "No lock")
          .screenshot("empty-cluster");
      page.press("Data").sees("#tables", "no tables").screenshot("empty-data");
      page.press("Jobs").sees("#queues", "no queues").screenshot("empty-queues");
      users(kv);
      mails(kv);
      List<String> views =
          List.of(
              "keys?prefix=notes/",
              "value?ref=AA",
              "rows?table=users",
              "row?table=users&key=100",
              "queue?queue=mails",
              "job?queue=mails&id=first");
      for (String view : views) {
        page.open(address + "#" + view)
            .screenshot("empty-" + view.replaceAll("[?].*", ""))
            .lacks(".stale");
      }

      fill(kv);
      try (Lease holder = Lease.open(kv, PATIENCE);
          Lease waiter = Lease.open(kv, PATIENCE);
          HeldLock held = holder.lock(MARKUP, PATIENCE)) {
        var _ = waiter.lockAsync(MARKUP, PATIENCE);
        page.press("Cluster")
            .sees("#problems", "2 dead letters")
            .sees("#locks", MARKUP, "holds", "waits")
            .screenshot("full-cluster");
      }
      page.press("n2")
          .sees("#node", "ready", "Last commit", "Oldest snapshot", "(first)")
          .screenshot("full-node");

      String killed = cluster.awaitLeader();
      cluster.kill(killed);
      String next = cluster.awaitLeaderAmong(cluster.others(killed));
      page.press("Cluster")
          .sees("#nodes", "no answer")
          .sees("#nodes .accent", "leader")
          .sees("#problems", killed);
      visitDataAndJobs(page, kv, "full");
      page.press("Retry").screenshot("full-confirmation").press("Back").lacks("dialog");
      assertThat(mails(kv).statistics().deadLetters()).isEqualTo(2);
      page.press("Retry").press("Yes").sees("#outcome", "first").sees("#jobs", "second");
      page.press("second").press("Discard").press("Yes").sees("#jobs", "No job is dead");
      page.press("Delayed")
          .press("later")
          .press("Cancel")
          .press("Yes")
          .sees("#jobs", "No job is delayed");
      page.press("Waiting").sees("#jobs", "first");

      cluster.kill(next);
      page.sees("#jobs.stale", "Out of date", "first").screenshot("stale-queue");
      for (String view : Stream.concat(views.stream(), Stream.of("data", "queues")).toList()) {
        page.open(address + "#" + view)
            .sees(".stale", "Not available")
            .sees("#health .bad", "critical")
            .screenshot("failing-" + view.replaceAll("[?].*", ""));
      }
      page.press("Cluster")
          .sees("#nodes", "not ready", "no leader")
          .sees("#problems .content", killed, next)
          .screenshot("failing-cluster");

      page.press(killed)
          .sees("#node", "no answer")
          .sees("#problems", "does not answer")
          .screenshot("failing-node");
      // A console also starts during the outage.
      page.open(serve("console", "--at", String.join(",", hosts.addresses().values())))
          .sees("#nodes", "not ready")
          .sees("#problems .content", killed)
          .sees("#locks.stale", "Not available");

      cluster.restart(killed);
      page.sees("#nodes .accent", "leader").sees("#locks", "No lock").lacks(".stale");
    }
  }

  @Test
  void thePageIsNeverGreenerThanTheNodes() throws Exception {
    try (Browser page = new Browser(folder, false);
        LocalCluster cluster =
            LocalCluster.start(
                folder.resolve("nodes"),
                3,
                node -> node.electionTimeout(Duration.ofSeconds(2), Duration.ofSeconds(4)));
        WebConsole console =
            new WebConsole(
                List.of(cluster.address(cluster.awaitLeader().id())),
                Connector.PLAIN,
                TimeoutOption.DEFAULT,
                Advice.at(List.of(cluster.address("n3"))),
                0,
                false)) {
      page.open(console.address()).sees("#problems .good", "No problems").has("#health .good");

      cluster.stop("n1");
      page.sees("#nodes", "no answer");
      assertThat(page.text("#problems")).contains("n1").doesNotContain("No problems");
      assertThat(page.text("#health")).containsAnyOf("warning", "critical");
      page.sees(".problem:has(.warn) a", "n1");

      page.select("#nodes dd");
      cluster.stop("n2");
      page.sees("#nodes.stale .notice", "Out of date").sees(".problem:has(.bad)", "No leader");
      assertThat(page.run("return String(getSelection())")).isEqualTo(cluster.address("n1"));
      page.screenshot("paused-cluster").run("getSelection().empty()");
      page.sees("#nodes .tiles > :nth-child(2)", "no answer").lacks("#nodes.stale");

      page.press("Data").sees("#health .bad", "critical");
      cluster.start("n1");
      cluster.start("n2");
      page.sees("#health .good", "no problems");
      cluster.ids().forEach(cluster::stop);
      page.sees("#health .bad", "critical");
    }
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs signals")
  void aFrozenFollowerHasTheLagThatItsLeaderKnows() throws Exception {
    Hosts hosts = Hosts.loopback(3);
    try (Browser page = new Browser(folder, false);
        ProcessCluster cluster =
            ProcessCluster.start(
                folder.resolve("nodes"), hosts, Duration.ofSeconds(4), Duration.ofSeconds(8))) {
      String leader = cluster.awaitLeader();
      String at = requireNonNull(hosts.addresses().get(leader));
      page.open(serve("console", "--at", at)).sees("#problems .good", "No problems");
      String frozen = cluster.others(leader).get(0);
      cluster.pause(frozen);
      try (KvorumClient client =
          KvorumClient.builder().seeds(at).requestTimeout(PATIENCE).start()) {
        IntStream.range(0, 100).forEach(i -> client.kv().put(new byte[] {1}, new byte[] {1}));
      }
      await()
          .atMost(PATIENCE)
          .untilAsserted(() ->
              assertThat(String.join(" ", page.texts("#nodes td, #nodes figcaption")))
                  .containsPattern("silent lag 1\\d\\d .*in entries1\\d\\d"));
      page.sees("#backups", "Unknown").screenshot("frozen-cluster");
      assertThat(Run.of("status", "--at", at).out())
          .containsPattern("behind." + frozen + ": 1\\d\\d")
          .contains("backup_keeper: unknown");

      cluster.pause(leader);
      page.sees("#nodes figure + figure strong", "unknown").screenshot("frozen-leader");
      cluster.resume(leader);
      cluster.resume(frozen);
    }
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs signals")
  void aLearnerADrainedNodeAndLocksThatAreHeldThroughNodes() throws Exception {
    Hosts hosts = Hosts.loopback(4);
    List<String> at = List.copyOf(hosts.addresses().values());
    String seeds = String.join(",", at.subList(0, 3));
    try (Browser page = new Browser(folder, false);
        ProcessCluster cluster =
            ProcessCluster.start(
                folder.resolve("nodes"),
                hosts,
                3,
                LockingReplica.class.getName(),
                List.of("election=4000-8000", "replicas=3", "seeds=" + seeds));
        KvorumClient client =
            KvorumClient.builder().seeds(seeds).requestTimeout(PATIENCE).start()) {
      cluster.awaitLeader();
      fill(client.kv());
      page.open(serve("console", "--at", at.get(1))).sees("#problems code", "--at " + at.get(1));
      cluster.join("n4");
      page.sees("#nodes .tiles > :nth-child(4)", "n4", "votes in none")
          .sees("#nodes tbody", "learner lag 0");

      String ofN2 = cluster.process("n2").ask("LOCK import", PATIENCE);
      String ofN4 = cluster.process("n4").ask("LOCK report", PATIENCE);
      String ofLeader = cluster.process("n1").ask("LEAD billing", PATIENCE);
      cluster.pause("n4");
      IntStream.range(0, 100).forEach(i -> client.kv().put(new byte[] {1}, new byte[] {1}));
      await()
          .atMost(PATIENCE)
          .untilAsserted(() ->
              assertThat(String.join(" ", page.texts("#nodes td, #nodes figcaption")))
                  .containsPattern("silent learner lag \\d{3} .*in entries\\d{3}"));
      String[] holders = {"candidate-7 " + ofLeader, "n2 " + ofN2, "n4 " + ofN4};
      page.sees("#locks", holders).resize(Browser.NARROW).run("scrollTo(0, 900)");
      page.screenshot("frozen-learner");
      page.press("Cluster").submit("prefix", "").sees("#locks", holders).screenshot("node-locks");
      cluster.resume("n4");

      cluster.kill("n2");
      page.press("Cluster").sees("#nodes", "no answer");
      await()
          .atMost(PATIENCE)
          .untilAsserted(() ->
              assertThat(page.texts("#problems code"))
                  .isNotEmpty()
                  .noneMatch(text -> text.contains(at.get(1))));
      String command = page.texts("#problems code").getFirst();
      assertThat(Run.of(command.substring("kv ".length()).split(" ", -1)).code())
          .as(command)
          .isZero();
      cluster.restart("n2");
      String restarted = cluster.process("n2").ask("LOCK later", PATIENCE);
      assertThat(restarted).isNotEqualTo(ofN2);
      page.reload().sees("#locks", holders).sees("#locks", "n2 " + restarted);

      assertThat(Run.of("drain", "n3", "--at", at.get(0), "--timeout=300").err()).isEmpty();
      page.sees("#nodes .tiles > :nth-child(3)", "n3", "drained, votes in none", "ready")
          .sees("#nodes .tiles > :nth-child(3) h3", "drained")
          .sees("#nodes .tiles > :nth-child(4)", "votes in (first)")
          .screenshot("drained-node");
      assertThat(page.texts("#nodes h3 a"))
          .isEqualTo(
              Run.of("status", "--at", at.get(0))
                  .out()
                  .lines()
                  .filter(line -> line.startsWith("node."))
                  .map(line -> line.substring("node.".length(), line.indexOf(':')))
                  .toList());
    }
  }

  private static WebConsole consoleOf(LocalCluster cluster) {
    List<String> nodes = List.of(cluster.address(cluster.awaitLeader().id()));
    return new WebConsole(
        nodes, Connector.PLAIN, TimeoutOption.DEFAULT, Advice.at(nodes), 0, false);
  }

  @Test
  void theBackupsAreThoseOfThePresentFolder() throws Exception {
    Path mount = Files.createFile(folder.resolve("mount"));
    Path backups = mount.resolve("backups");
    try (Browser page = new Browser(folder, false);
        LocalCluster cluster =
            LocalCluster.start(
                folder.resolve("nodes"),
                3,
                node -> node.electionTimeout(Duration.ofSeconds(2), Duration.ofSeconds(4)));
        WebConsole console = consoleOf(cluster)) {
      page.open(console.address()).sees("#backups", "No node keeps backups");
      page.sees("#erasure .age", "ago");
      cluster.running().forEach(node -> node.keepClusterBackups(backups, Duration.ofDays(1)));
      KvNode node = cluster.awaitLeader();
      await().atMost(PATIENCE).until(() -> node.backupStatus().orElseThrow().problem().isPresent());
      page.reload().sees("#backups", "No backup has been written").screenshot("no-backup");
      assertThat(page.text("main")).doesNotContain("Restorable", "can be restored");

      Files.delete(mount);
      Instant oldest = awaitOldest(node, Instant.EPOCH);
      page.reload().sees("#backups", shown(oldest));
      page.run("fetch = () => new Promise(() => {})");
      page.has("#nodes.stale").run("const now = Date.now; Date.now = () => now() + 36e6");
      page.sees("#backups .age", "10 h ago");

      node.kv().put(new byte[] {1}, new byte[] {1});
      Files.move(backups, folder.resolve("old"));
      Instant renewed = awaitOldest(node, oldest);
      page.reload().sees("#backups", shown(renewed)).sees("#problems", "No problems");
      assertThat(page.text("#backups dd:last-child")).matches("n\\d");
    }
  }

  private static Instant awaitOldest(KvNode node, Instant after) {
    return await()
        .atMost(PATIENCE)
        .pollInterval(Duration.ofSeconds(1))
        .until(
            () ->
                Instant.parse(
                    node.cluster().diagnose().facts().getOrDefault("backup_oldest", "" + after)),
            after::isBefore);
  }

  private static String shown(Instant time) {
    return time.toString().substring(0, 19).replace('T', ' ') + " UTC";
  }

  @Test
  void backupsInABucket(@TempDir Path ofServer) throws Exception {
    try (Browser page = new Browser(folder, false);
        S3Server bucket = S3Server.start(ofServer);
        S3Folder backups = bucket.folder("shop").open();
        LocalCluster cluster = LocalCluster.start(folder.resolve("nodes"), 1);
        WebConsole console = consoleOf(cluster)) {
      KvNode node = cluster.awaitLeader();
      node.keepClusterBackups(backups.path(), Duration.ofDays(1));
      Instant oldest = awaitOldest(node, Instant.EPOCH);
      page.open(console.address()).sees("#backups", shown(oldest), "n1").screenshot("bucket");
      assertThat(page.text("#backups")).doesNotContain("unknown");

      bucket.close();
      node.kv().put(new byte[] {1}, new byte[] {1});
      page.sees("#problems", "Backups fail on n1", "s3://").screenshot("bucket-away");
      assertThat(page.text("body")).doesNotContain(S3Server.ACCESS_KEY, S3Server.SECRET_KEY);
    }
  }

  @Test
  void shardedAndOverTlsWithAReadOnlyCertificate() throws Exception {
    Path authorities =
        Files.writeString(
            folder.resolve("ca"),
            certify("node", "IP:127.0.0.1") + certify("viewer", "DNS:viewer.test"));
    TlsOptions tls =
        TlsOptions.pem(folder.resolve("node.crt"), folder.resolve("node.key"), authorities)
            .allowJoin("127.0.0.1")
            .allowRead("viewer.test");
    try (Browser page = new Browser(folder, true);
        LocalCluster cluster =
            LocalCluster.start(
                folder.resolve("nodes"),
                3,
                node ->
                    node.tls(tls)
                        .requestTimeout(PATIENCE)
                        .electionTimeout(Duration.ofSeconds(2), Duration.ofSeconds(4)))) {
      KvNode node = cluster.awaitLeader();
      node.groups().route(Routes.all(KvGroups.FIRST));
      cluster.running().forEach(each -> each.groups().add("people", cluster.group()));
      node.groups().move(KeyRange.prefix("users/".getBytes(UTF_8)), "people", PATIENCE);
      node.keepClusterBackups(folder.resolve("backups"), Duration.ofHours(1));
      fill(node.kv());

      page.open(
          serve(
              "console",
              "--allow-changes",
              "--at",
              cluster.address("n2"),
              "--tls-cert",
              folder + "/viewer.crt",
              "--tls-key",
              folder + "/viewer.key",
              "--tls-ca",
              authorities.toString()));
      page.sees("#nodes", "(first)", "people")
          .sees("#backups .content", node.id(), "UTC")
          .sees("#problems code", "--at " + cluster.address("n2"), "--tls-ca " + authorities)
          .screenshot("dark-cluster");
      visitDataAndJobs(page, node.kv(), "dark");
      page.press("Discard")
          .press("Yes")
          .sees("#outcome", "was not changed", "the access rule does not allow")
          .sees("#job", "dead")
          .screenshot("dark-refusal");
      assertThat(mails(node.kv()).statistics().deadLetters()).isEqualTo(2);
    }
  }

  /** With {@code -Dgolden.update=true}, this renews the README's picture. */
  @Test
  void theDemo() throws Exception {
    try (Browser page = new Browser(folder, false)) {
      page.open(serve("demo", "--console"))
          .sees("#problems", "dead letter")
          .sees("#locks", "order-intake")
          .sees("#backups", "Keeper");
      await()
          .atMost(PATIENCE)
          .pollInterval(Duration.ofSeconds(2))
          .until(() -> page.text("#nodes").matches("(?s).*in the last ([4-9]|1\\d)\\d s.*"));
      page.screenshot("demo");
      if (Boolean.getBoolean("golden.update")) {
        Files.write(
            Path.of("../docs/console.png"),
            Files.readAllBytes(Path.of("target/console/demo-1280.png")));
      }
      page.sees("#nodes", "no answer").lacks("#nodes .bad");
      page.press("Data").sees("#tables", "orders").press("orders").sees("#rows", "SHIPPED");
    }
  }

  private String certify(String name, String host) throws Exception {
    String command =
        "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 365 -subj /CN=@ -keyout @.key -out @.crt -addext subjectAltName=";
    assertThat(
            new ProcessBuilder((command.replace("@", name) + host).split(" ", -1))
                .directory(folder.toFile())
                .start()
                .waitFor())
        .isZero();
    return Files.readString(folder.resolve(name + ".crt"));
  }
}
