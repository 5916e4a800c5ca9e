// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.startup;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.call.Backoff;
import io.kvorum.api.internal.call.Blocking;
import io.kvorum.raft.internal.net.protocol.NodeProto.StatusProto;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.protocol.Response;
import io.kvorum.raft.internal.net.rpc.MemberLookup;
import io.kvorum.raft.internal.net.rpc.PeerLinks;
import io.kvorum.raft.internal.net.rpc.Peers;
import io.kvorum.raft.internal.node.resources.Founding;
import io.kvorum.raft.internal.node.resources.GroupSettings;
import io.kvorum.raft.internal.node.resources.ReplicaIdentity;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Ticker;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The start of a node that has seeds and a number of replicas, and does not know its group. The
 * node asks all seeds in rounds, and joins the first member that answers. It also asks the nodes
 * with data that have greeted or called it, and founds nothing once there was such a node. A
 * learner restarts this way too, and calls the empty seeds while it waits for a voter.
 *
 * <p>A round in which every seed says that its directory is empty gives the node a <em>view</em>:
 * the ids of the seeds. It has none while the {@link Founding} of a seed objects, or needs a
 * request that no seed has got. The node founds the cluster if its id is the lowest in its view,
 * and every other seed reports the same view. Nothing is stored before that, so a start may end at
 * any time. {@code docs/design/tla/Formation.tla} is a model of this.
 */
final class Formation {

  private static final Logger LOG = LoggerFactory.getLogger(Formation.class);
  private static final Backoff PAUSES = Backoff.ofMillis(100, 1_000);
  private static final long ANSWER_MILLIS = 4_000;
  private static final Duration TELL_EVERY = Duration.ofSeconds(10);

  // The facts in the status of a node with an empty directory.
  private static final String ID = "forming-id";
  private static final String ADDRESS = "forming-address";
  private static final String START = "forming-start";
  private static final String CLUSTER = "forming-cluster";
  private static final String VIEW = "forming-view";
  private static final String OBJECTION = "forming-objection";
  private static final String NEEDS_REQUEST = "forming-needs-request";
  private static final String HAS_REQUEST = "forming-has-request";

  private final GroupSettings settings;
  private final Founding founding;
  private final MemberNames.Names names;
  private final String start;
  private final boolean isUsed; // the directory
  private final Set<String> callers = ConcurrentHashMap.newKeySet(); // addresses of their group

  private volatile @Nullable String veto; // why a cluster must exist already
  private volatile String view = ""; // empty: the last round has given none

  private volatile String objection = ""; // of Founding
  private volatile String obstacle = "";

  // confined to the starting thread
  private int emptySeeds;

  Formation(GroupSettings settings, MemberNames.Names names) {
    this.settings = settings;
    this.founding = settings.node().startup().founding();
    this.names = names;
    this.start = settings.node().scheduler().uuid().toString();
    this.isUsed = ReplicaIdentity.find(settings.dataDir()).isPresent();
    this.veto = isUsed ? "its directory has been used in a cluster" : null;
  }

  /**
   * The address of each member by name; none if this node founds the cluster.
   *
   * @throws UnavailableException if the start timeout passes first
   * @throws InvalidArgumentException if a seed is of another cluster, or has this node's id or
   *     address
   */
  Map<String, String> members() {
    Deadline deadline = settings.node().scheduler().deadline(settings.node().startup().timeout());
    Deadline fresh = MemberNames.untilDnsIsFresh(settings);
    WaitingPort port = new WaitingPort(settings, this::called, this::nodeStatus, () -> obstacle);
    try (PeerLinks links =
        PeerLinks.ofClient(
            Map::of,
            settings.node().network(),
            MemberDiscovery.MAX_ANSWER_BYTES,
            Duration.ofMillis(ANSWER_MILLIS))) {
      Deadline listened =
          settings
              .node()
              .scheduler()
              .deadline(Duration.ofMillis(WaitingPort.listeningMillis(settings)));
      Deadline nextLog = settings.node().scheduler().deadline(TELL_EVERY);
      for (int rounds = 0; ; rounds++) {
        Map<String, String> members;
        try {
          members = round(links, listened.hasPassed());
        } catch (MemberDiscovery.Clash e) {
          // A stale DNS record may lead to this node's predecessor, which is about to stop.
          if (!MemberNames.isDnsName(settings.self()) || fresh.hasPassed()) {
            throw new InvalidArgumentException(String.valueOf(e.getMessage()));
          }
          founding.note(Optional.of(String.valueOf(e.getMessage())));
          members = without(String.valueOf(e.getMessage()));
        }
        if (members != null) {
          if (!members.isEmpty()) {
            LOG.info(
                "{}: joining the cluster (members: {})",
                settings.self().id(),
                String.join(" ", members.keySet()));
          }
          return members;
        } else if (deadline.hasPassed()) {
          throw new UnavailableException(
              "replica "
                  + settings.self().id()
                  + " could not find or form its cluster within "
                  + settings.node().startup().timeout()
                  + ": "
                  + obstacle,
              null);
        } else if (nextLog.hasPassed()) {
          nextLog = nextLog.anew();
          LOG.warn("{}: waiting for the cluster: {}", settings.self().id(), obstacle);
        }
        settings
            .node()
            .scheduler()
            .pause(
                settings.node().scheduler().backoffNanos(PAUSES, rounds),
                "while discovering the cluster");
      }
    } finally {
      port.close();
    }
  }

  /** The size of the last view, which is 0 if the cluster existed before this start. */
  int emptySeeds() {
    return emptySeeds;
  }

  /* Runs one round; null if another round is needed. */
  private @Nullable Map<String, String> round(PeerLinks links, boolean hasListened)
      throws MemberDiscovery.Clash {
    Seeds seeds = Seeds.of(settings, names);
    Set<String> addresses = new LinkedHashSet<>(seeds.addresses());
    addresses.addAll(callers);
    Map<String, CompletableFuture<Responses>> answers = new LinkedHashMap<>();
    addresses.forEach(
        address -> answers.put(address, ask(links, address, settings.node().scheduler())));
    SortedMap<String, Map<String, String>> empty = new TreeMap<>();
    SortedMap<String, String> others = new TreeMap<>();
    for (Map.Entry<String, CompletableFuture<Responses>> asked : answers.entrySet()) {
      String address = asked.getKey();
      Responses responses = Blocking.join(asked.getValue());
      PeerAnswer.Members members = responses.members().answer().orElse(null);
      Response<PeerAnswer.NodeStatus> nodeStatus = responses.nodeStatus();
      PeerAnswer.NodeStatus response = nodeStatus == null ? null : nodeStatus.answer().orElse(null);
      if (members != null) {
        if (!hasListened
            && !seeds.addresses().contains(address)
            && !MemberDiscovery.isOfGroup(settings, members)) {
          continue; // left over from before a recovery; the recovered node may greet in a moment
        }
        MemberDiscovery.check(settings, address, members);
        if (members.addresses().containsKey(members.self())) {
          return members.addresses();
        }
        veto = "replica " + members.self() + " at " + address + " belongs to a cluster";
        callers.addAll(members.addresses().values());
      } else if (response != null && response.fact(ID).isPresent()) {
        add(empty, address, response.facts());
        if (isUsed) { // see WaitingPort; the next round calls again
          var _ = links.ask(address, new PeerRequest.TermProbe(settings.self().id()));
        }
      } else if (response != null) {
        others.put(address, "it is starting");
      } else {
        others.put(address, (nodeStatus == null ? responses.members() : nodeStatus).why());
      }
    }
    Optional<String> found = obstacle(seeds, empty, others, hasListened);
    boolean isSeed = empty.containsKey(settings.self().id()); // only seeds are asked for a request
    founding.note(isSeed ? found : found.or(() -> Optional.of("this node is not a seed")));
    if (veto == null
        && firstObjection(empty).isEmpty()
        && reportsAny(empty, NEEDS_REQUEST)
        && !reportsAny(empty, HAS_REQUEST)) {
      String seed = isSeed ? settings.self().address() : seeds.addresses().iterator().next();
      return without(found.orElse("all seeds are empty") + "; " + Founding.advice("--at " + seed));
    } else if (found.isPresent()) {
      return without(found.get());
    }
    return founds(empty) ? Map.of() : null;
  }

  private static boolean reportsAny(Map<String, Map<String, String>> seeds, String fact) {
    return seeds.values().stream().anyMatch(facts -> Boolean.parseBoolean(facts.get(fact)));
  }

  /* Why no cluster may be founded, not even on request. */
  private Optional<String> obstacle(
      Seeds seeds,
      Map<String, Map<String, String>> empty,
      Map<String, String> others,
      boolean hasListened) {
    String known = veto;
    int needed = seeds.isOpen() ? settings.node().replicas() : 1;
    if (known != null) {
      return Optional.of(
          "no member answers, and no new cluster is formed: "
              + known
              + "; "
              + others
              + ". If the voters have lost their data, run kv recover on a remaining directory,"
              + " or kv restore. To start an empty cluster, stop all nodes and move all their"
              + " data directories away");
    }
    objection =
        founding.backupObjection().map(why -> "on " + settings.self().id() + ", " + why).orElse("");
    Optional<String> objected = firstObjection(empty);
    if (objected.isPresent()) {
      return Optional.of(objected.get() + (others.isEmpty() ? "" : "; " + others));
    } else if (!others.isEmpty()) {
      return Optional.of(
          "a new cluster needs all seeds, but these do not answer that they are empty: " + others);
    } else if (empty.size() < needed) {
      return Optional.of(
          "a new cluster needs "
              + needed
              + " instances, but the seeds resolve only to "
              + empty.keySet());
    }
    return hasListened
        ? Optional.empty()
        : Optional.of("this node is still checking for an existing cluster");
  }

  private Optional<String> firstObjection(Map<String, Map<String, String>> empty) {
    return Stream.concat(
            Stream.of(objection),
            empty.values().stream().map(facts -> facts.getOrDefault(OBJECTION, "")))
        .filter(why -> !why.isEmpty())
        .findFirst();
  }

  private @Nullable Map<String, String> without(String why) {
    view = "";
    obstacle = why;
    return null;
  }

  private boolean founds(SortedMap<String, Map<String, String>> seeds) {
    String own = String.join(" ", seeds.keySet());
    view = own;
    emptySeeds = seeds.size();
    if (!seeds.firstKey().equals(settings.self().id())) {
      obstacle = "replica " + seeds.firstKey() + " is expected to found the cluster";
      return false;
    }
    List<String> differing =
        seeds.entrySet().stream()
            .skip(1)
            .filter(seed -> !own.equals(seed.getValue().get(VIEW)))
            .map(Map.Entry::getKey)
            .toList();
    obstacle = differing + " do not see the seeds " + seeds.keySet() + " yet";
    if (differing.isEmpty()) {
      LOG.info(
          "{}: founding the cluster, because none of the seed nodes has data yet (seeds: {})",
          seeds.firstKey(),
          own);
    }
    return differing.isEmpty();
  }

  /* One instance may have several addresses. */
  private void add(
      Map<String, Map<String, String>> empty, String address, Map<String, String> facts)
      throws MemberDiscovery.Clash {
    String id = facts.getOrDefault(ID, "");
    String itsStart = facts.getOrDefault(START, "");
    if (!settings.cluster().equals(facts.get(CLUSTER))) {
      throw MemberDiscovery.ofAnotherCluster(settings, address);
    } else if (id.equals(settings.self().id()) && !itsStart.equals(start)) {
      throw MemberDiscovery.Clash.ofId(address, id);
    }
    String advertised = facts.get(ADDRESS); // release 0.11 reports none
    Map<String, String> addresses = new TreeMap<>();
    empty.forEach((other, its) -> addresses.put(its.getOrDefault(ADDRESS, ""), other));
    addresses.put(settings.self().address(), settings.self().id());
    if (advertised != null && !addresses.getOrDefault(advertised, id).equals(id)) {
      throw MemberDiscovery.Clash.ofAddress(advertised, addresses.getOrDefault(advertised, id), id);
    }
    Map<String, String> before = empty.put(id, facts);
    if (before != null && !itsStart.equals(before.get(START))) {
      throw MemberDiscovery.Clash.ofId(address, id);
    }
  }

  /* Only a node that refuses to name its members is asked for its status. */
  private record Responses(
      Response<PeerAnswer.Members> members, @Nullable Response<PeerAnswer.NodeStatus> nodeStatus) {}

  private static CompletableFuture<Responses> ask(Peers peers, String address, Ticker ticker) {
    Deadline end = ticker.deadline(Duration.ofMillis(ANSWER_MILLIS));
    return new MemberLookup(peers, ticker, ANSWER_MILLIS)
        .ask(address)
        .thenCompose(members ->
            members.refusal().isEmpty()
                ? CompletableFuture.completedFuture(new Responses(members, null))
                : peers
                    .call(address, new PeerRequest.AskNodeStatus(), ticker, end.remainingMillis())
                    .thenApply(nodeStatus -> new Responses(members, nodeStatus)));
  }

  private void called(String by, List<String> addresses) {
    veto = "replica " + by + " holds the data of a cluster";
    callers.addAll(addresses);
  }

  private PeerAnswer nodeStatus() {
    String known = veto;
    if (known != null) {
      return new PeerAnswer.Refused(
          StatusProto.Type.NOT_LEADER, "it is waiting for its cluster: " + known);
    }
    String why = "the replica is starting"; // for a group that asks for its member's status
    return new PeerAnswer.NodeStatus(
        Map.of(
            PeerAnswer.NodeStatus.BEHIND,
            why,
            PeerAnswer.NodeStatus.UNFIT,
            why,
            ID,
            settings.self().id(),
            ADDRESS,
            settings.self().address(),
            START,
            start,
            CLUSTER,
            settings.cluster(),
            VIEW,
            view,
            OBJECTION,
            objection,
            NEEDS_REQUEST,
            String.valueOf(founding.mode() == Founding.Mode.ON_REQUEST),
            HAS_REQUEST,
            String.valueOf(founding.isRequested())));
  }
}
