// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.chaos;

import io.kvorum.raft.KvNode;
import io.kvorum.raft.Recovery;
import io.kvorum.testkit.process.Hosts;
import io.kvorum.testkit.process.ProcessCluster;
import io.kvorum.testkit.process.RelayedHosts;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Carries out the procedures of the manual as they are written. Between two steps the operator
 * waits for {@code ready()} of the node that it has changed, and for nothing else. One thread.
 */
final class Operator {

  private static final Duration CHANGE = Duration.ofSeconds(20);

  /*
   * The network delay while a node gets its copy, so that a step which comes too early is noticed.
   */
  private static final long COPY_DELAY_MILLIS = 10;

  private static final Duration SHORT_REPAIR_DELAY = Duration.ofSeconds(5);
  private static final Duration USUAL_REPAIR_DELAY = Duration.ofMinutes(5);

  private final ProcessCluster cluster;
  private final RelayedHosts hosts;
  private final ChaosSetup setup;
  private final Nodes nodes;
  private final Certificates certificates;
  private final KeptBackups backups;
  private final ColdValue cold = new ColdValue();
  private final Pods pods;
  private final Set<String> drained = new HashSet<>();

  private int generation; // of the cluster: each restore and recovery names a new one
  private boolean hasGrown; // from one replica
  private @Nullable String loneFounder;
  private List<String> transport;

  Operator(ProcessCluster cluster, RelayedHosts hosts, ChaosSetup setup) {
    this.cluster = cluster;
    this.hosts = hosts;
    this.setup = setup;
    this.nodes = new Nodes(cluster, setup.isPlaced());
    this.pods = new Pods(cluster, hosts);
    this.certificates =
        new Certificates(cluster.directory(ChaosReplica.TLS), hosts.addresses().keySet());
    this.backups = new KeptBackups(cluster);
    this.transport = setup.hasTls() ? List.of(ChaosReplica.TLS) : List.of();
  }

  Nodes nodes() {
    return nodes;
  }

  KeptBackups backups() {
    return backups;
  }

  ColdValue cold() {
    return cold;
  }

  /** Whether this node is started with settings that name no other node. */
  boolean isLoneFounder(String id) {
    return id.equals(loneFounder);
  }

  // ---- a new cluster -------------------------------------------------------------------------

  /**
   * Creates a cluster of {@code size} nodes, as its origin prescribes, with the accounts and the
   * cold value.
   */
  void found(int size) throws IOException, InterruptedException {
    if (setup.hasTls()) {
      certificates.addAuthority();
      certificates.certify();
    }
    String first = spareHost();
    switch (setup.origin()) {
      case LISTED -> {
        foundListed(size);
        fill();
      }
      case GROWN -> foundAlone(first);
      case RESTORED -> {
        foundAlone(first);
        restore(first);
      }
      case RECOVERED -> {
        foundListed(size);
        if (setup.isSharded()) { // a recovery continues the first group only
          continueWith(first);
          fill();
        } else {
          fill();
          recover(first);
        }
      }
    }
    growTo(size);
  }

  private void foundListed(int size) throws InterruptedException {
    configure();
    if (setup.isPlaced()) {
      pods.form(Hosts.names(size));
    } else {
      cluster.startGroup(Hosts.names(size));
    }
    nodes.awaitWhole();
  }

  private void foundAlone(String id) throws InterruptedException {
    if (setup.hasSeedList() || setup.isPlaced()) {
      offline(id).init();
    }
    startAlone(id);
    fill();
  }

  private void fill() throws InterruptedException {
    String first = cluster.ids().get(0);
    if (setup.isSharded()) {
      makeGroups(first);
      nodes.insist(first, "ROUTE-GROUPS", Integer.toString(setup.groups()));
    }
    Patience.repeat("the accounts are opened", () -> Transfers.open(cluster.kv(first, CHANGE)));
    nodes.insist(first, "PUT-LARGE", ColdValue.WORDS);
    cluster.ids().forEach(id -> cold.noteParts(cluster.directory(id)));
  }

  private void makeGroups(String first) throws InterruptedException {
    if (setup.isPlaced()) {
      for (String name : OperatorWords.routes(setup.groups()).groups()) {
        nodes.insist(first, "CREATE-GROUP", name);
      }
      return;
    }
    String members = group(cluster.ids());
    for (String id : cluster.ids()) {
      nodes.insist(id, "ADD-GROUPS", members);
    }
  }

  /** Loses all directories, and restores the newest state on one host. No client may write. */
  void restore(String id) throws InterruptedException {
    backups.catchUp();
    loseAllBut(List.of());
    generation++;
    var _ = offline(id).restore(backups.folder());
    startAlone(id);
  }

  /**
   * Loses all other directories, and continues with the directory of this node. No client may
   * write.
   */
  void recover(String id) throws InterruptedException {
    nodes.awaitWhole();
    // A recovery may lose the writes that the survivor lacks, so the survivor must catch up first.
    nodes.awaitWrites(List.of(id));
    Patience.await(id + " holds all blobs", () -> holdsParts(id));
    continueWith(id);
  }

  private void continueWith(String id) throws InterruptedException {
    loseAllBut(List.of(id));
    generation++;
    try (Recovery recovery = Recovery.open(cluster.directory(id))) {
      recovery.begin(name(), address(id));
    }
    startAlone(id);
  }

  private void loseAllBut(List<String> left) {
    cluster.ids().forEach(cluster::kill);
    cluster.ids().stream()
        .filter(id -> !left.contains(id))
        .map(cluster::directory)
        .forEach(Directories::delete);
    if (setup.isPlaced()) {
      pods.retire(cluster.ids().stream().filter(id -> !left.contains(id)).toList(), Duration.ZERO);
      pods.deleteKeptVolumes();
    }
  }

  /*
   * This process does not know the names of the hosts; the node gets its real address at the start.
   */
  private KvNode.Builder offline(String id) {
    return KvNode.builder().dataDir(cluster.directory(id)).peer(id, "127.0.0.1:1").cluster(name());
  }

  private void startAlone(String id) throws InterruptedException {
    hasGrown = true;
    loneFounder = setup.hasSeedList() || setup.isPlaced() ? null : id;
    if (setup.isPlaced()) {
      pods.announce(id);
    }
    configure();
    cluster.startGroup(List.of(id));
    nodes.awaitReady(id);
  }

  void growTo(int size) throws InterruptedException {
    while (cluster.ids().size() < size) {
      add(spareHost());
    }
  }

  // ---- members -------------------------------------------------------------------------------

  void add(String id) throws InterruptedException {
    Directories.delete(cluster.directory(id));
    if (setup.isPlaced()) {
      createPods(List.of(id));
      awaitCopy(id);
    } else {
      Patience.repeat(id + " joins", () -> cluster.join(id));
      completeJoin(id);
    }
  }

  /** Starts a node with a group that names it and all members, and calls {@code addMember}. */
  void addByCall(String id) throws InterruptedException {
    if (setup.isPlaced()) { // needs no call
      add(id);
      return;
    }
    List<String> members = new ArrayList<>(cluster.ids());
    members.add(id);
    Directories.delete(cluster.directory(id));
    configure(List.of(ChaosReplica.GROUP + group(members)));
    cluster.join(id);
    configure();
    nodes.insist(members.get(0), "ADD", id, address(id));
    completeJoin(id);
  }

  private void completeJoin(String id) throws InterruptedException {
    if (setup.isSharded()) {
      nodes.awaitReady(id);
      nodes.insist(id, "JOIN-GROUPS");
    }
    awaitCopy(id);
  }

  void remove(String id) throws InterruptedException {
    if (setup.isPlaced()) {
      drain(id);
      pods.retire(List.of(id), Pods.GRACE);
      pods.deleteKeptVolumes();
      return;
    }
    if (cluster.process(id).isAlive()) { // a lost node leaves its additional groups with the first
      nodes.insist(cluster.others(id).get(0), "LEAVE-GROUPS", id);
    }
    Patience.repeat(id + " is removed", () -> cluster.remove(id, CHANGE));
    Directories.delete(cluster.directory(id));
    if (isLoneFounder(id)) {
      loneFounder = null;
    }
  }

  /**
   * The host is lost, and a spare host replaces it. With placement, no call repairs the groups.
   *
   * @param staysImpatient whether the repair delay stays so short that later faults outlast it
   */
  void replaceLost(String id, boolean staysImpatient) throws InterruptedException {
    String spare = spareHost(); // not the lost host, which is still a member
    if (!setup.isPlaced()) {
      cluster.kill(id);
      remove(id);
      add(spare);
      return;
    }
    setRepairDelay(SHORT_REPAIR_DELAY);
    cluster.kill(id);
    pods.retire(List.of(id), Duration.ZERO);
    pods.deleteKeptVolumes();
    if (cluster.ids().size() >= Chaos.REPLICAS) {
      nodes.awaitWhole();
    }
    add(spare);
    nodes.awaitWhole();
    if (!staysImpatient) {
      setRepairDelay(USUAL_REPAIR_DELAY);
    }
  }

  /** A host with another name replaces a host that is lost or, with placement, drained. */
  void exchangeHost(String old, String id) throws InterruptedException {
    if (setup.isPlaced()) {
      add(id);
      remove(old);
      return;
    }
    cluster.kill(old);
    hosts.slow(id, COPY_DELAY_MILLIS);
    add(id);
    nodes.insist(id, "REPLACE", old, id, address(id));
    remove(old); // changes no members any more
  }

  /** The node comes back with an empty disk, and is started as before. */
  void exchangeDisk(String id) throws InterruptedException {
    cluster.kill(id);
    Directories.delete(cluster.directory(id));
    hosts.slow(id, COPY_DELAY_MILLIS);
    cluster.restart(id);
    awaitCopy(id);
  }

  private void awaitCopy(String id) throws InterruptedException {
    nodes.awaitReady(id);
    if (!setup.isSpread() && !holdsParts(id)) {
      throw new AssertionError(
          nodes.insist(id, "MEMBERS").equals(id)
              ? id + " has bootstrapped a second group instead of joining the existing one"
              : id + " reports that it is ready, but has not copied all blobs of a large value");
    }
    hosts.heal();
  }

  private boolean holdsParts(String id) {
    return cold.parts(cluster.directory(id)).stream().allMatch(Files::exists);
  }

  void move(String id) throws InterruptedException {
    if (setup.isPlaced() && !setup.hasSeedList()) { // the one name of the seeds has one port
      replacePod(id, Pods.GRACE, false);
      return;
    }
    cluster.stop(id);
    hosts.move(id);
    configure();
    cluster.restart(id);
  }

  /** The steps of an upgrade. */
  void restartInTurn() throws InterruptedException {
    for (String id : cluster.ids()) {
      cluster.stop(id);
      cluster.restart(id);
      nodes.awaitReady(id);
    }
  }

  String spareHost() {
    if (setup.isPlaced()) {
      return pods.stopped().get(0);
    }
    List<String> members = cluster.ids();
    return hosts.addresses().keySet().stream()
        .filter(id -> !members.contains(id))
        .findFirst()
        .orElseThrow(() -> new IllegalStateException("no unused host is left for a new replica"));
  }

  // ---- with placement ------------------------------------------------------------------------

  /** Deletes a pod, and starts it again once all other nodes have written without it. */
  void replacePod(String id, Duration grace, boolean losesVolume) throws InterruptedException {
    pods.delete(List.of(id), grace);
    if (losesVolume) {
      Directories.delete(cluster.directory(id));
    }
    nodes.awaitWrites(cluster.others(id));
    createPods(List.of(id));
    awaitCopy(id);
  }

  /**
   * Starts the pods with the lowest free numbers on their retained volumes, and then stops as many
   * pods with the highest numbers at once. Only a sharded store needs a call for that.
   */
  void scale(Duration grace) throws InterruptedException {
    int size = cluster.ids().size();
    createPods(
        pods.stopped().stream()
            .sorted(Pods.BY_NUMBER)
            .limit(setup.placed().mostNodes() - size)
            .toList());
    nodes.awaitWhole();
    nodes.awaitWrites(cluster.ids());
    List<String> all = cluster.ids().stream().sorted(Pods.BY_NUMBER).toList();
    List<String> leaving = all.subList(size, all.size());
    if (setup.isSharded()) {
      for (String id : leaving) {
        drain(id);
      }
    } else {
      Patience.await(
          leaving + " are learners", () -> Collections.disjoint(nodes.voters(all.get(0)), leaving));
    }
    pods.retire(leaving, grace);
    nodes.awaitWrites(cluster.ids());
  }

  private void createPods(List<String> ids) throws InterruptedException {
    for (String id : ids) {
      if (drained.remove(id)) {
        nodes.insist(cluster.others(id).get(0), "UNDRAIN", id);
      }
    }
    configure();
    pods.create(ids);
  }

  private void drain(String id) throws InterruptedException {
    drained.add(id);
    nodes.insist(cluster.others(id).get(0), "DRAIN", id);
  }

  private void setRepairDelay(Duration delay) throws InterruptedException {
    nodes.insist(cluster.ids().get(0), "REPAIR-DELAY", Long.toString(delay.toMillis()));
  }

  /* A seed list names the first three hosts; all members once one of the three has left. */
  private String seedsOfPods() {
    if (!setup.hasSeedList()) {
      return hosts.service();
    }
    Set<String> seeds = new TreeSet<>(Hosts.names(Chaos.REPLICAS));
    if (!cluster.ids().containsAll(seeds)) {
      seeds.addAll(cluster.ids());
    }
    return seeds.stream().map(this::address).collect(Collectors.joining(","));
  }

  // ---- settings ------------------------------------------------------------------------------

  void changeAuthority() throws IOException, InterruptedException {
    certificates.addAuthority();
    certificates.certify();
    certificates.removeOldAuthority();
  }

  /** Starts the cluster in plain text, and brings it back to TLS while it runs. */
  void enableTls() throws InterruptedException {
    cluster.ids().forEach(cluster::kill);
    transport = List.of();
    configure();
    cluster.startAgain(cluster.ids());
    cluster.ids().forEach(cluster::awaitReady);
    nodes.awaitWhole();
    for (String next : List.of(ChaosReplica.OPTIONAL_TLS, ChaosReplica.TLS)) {
      transport = List.of(next);
      configure();
      restartInTurn();
    }
  }

  private void configure() {
    if (setup.isPlaced()) {
      List<String> settings = new ArrayList<>(setup.placed().settings());
      settings.addAll(List.of("seeds=" + seedsOfPods(), ChaosReplica.PLACED));
      configure(settings);
      return;
    }
    String seeds = "seeds=" + String.join(",", hosts.addresses().values());
    configure(setup.hasSeedList() && hasGrown ? List.of(seeds) : List.of());
  }

  private void configure(List<String> start) {
    List<String> settings = new ArrayList<>(setup.settings());
    settings.add("cluster=" + name());
    settings.addAll(transport);
    if (setup.isSharded()) {
      settings.add(ChaosReplica.SHARDED);
    }
    settings.addAll(start);
    cluster.settings(settings);
  }

  private String group(List<String> ids) {
    return ids.stream().map(id -> id + "=" + address(id)).collect(Collectors.joining(","));
  }

  private String name() {
    return generation == 0 ? "kvorum" : "kvorum-" + generation;
  }

  private String address(String id) {
    return Objects.requireNonNull(hosts.addresses().get(id));
  }
}
