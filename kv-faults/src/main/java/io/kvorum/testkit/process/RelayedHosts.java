// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.process;

import io.kvorum.testkit.FreePorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. All of 127.0.0.0/8 is the loopback interface on Linux, and the JVM can be
 * given a hosts file of its own. So each replica knows itself by an address of its own, and each
 * other replica by an address where this process listens for just this pair:
 *
 *   127.x.0.i    where replica i listens
 *   127.x.i.j    where the relay listens that leads from replica i to replica j
 *
 * A host that is withdrawn gets the next last byte that no other host can have.
 *
 * What was held back by a cut arrives after it, as TCP would send it again.
 */

/**
 * Hosts on this machine whose connections lead through this process, so that the network between
 * them can be cut and slowed. Needs Linux, and no special privileges. {@link NamespaceHosts} cut
 * the network itself, and need root. Thread-safe.
 *
 * <pre>{@code
 * String program = ReplicaProgram.class.getName();
 * RelayedHosts hosts = RelayedHosts.create(folder, 3);
 * try (ProcessCluster cluster = ProcessCluster.start(folder, hosts, 3, program, settings)) {
 *   cluster.awaitEveryLog();
 *   hosts.slow("n1", 5); // ms in each direction
 *   aLeaderDies(cluster);
 *   hosts.isolate("n1"); // both ways; cut() holds back what goes one way
 *   hosts.heal();
 *   hashes.add(cluster.awaitSameHash());
 * }
 * }</pre>
 */
public final class RelayedHosts implements Hosts {

  private static final String SERVICE = "kv";
  private static final int LAST_BYTES = 254;

  /* As in samples/kubernetes: the JVM would remember an address for 30 s. */
  private static final String SHORT_MEMORY =
      "networkaddress.cache.ttl=1\nnetworkaddress.cache.negative.ttl=1\n";

  private final Path folder;
  private final List<String> ids;
  private final int network;
  private final SortedMap<String, Integer> ports = new TreeMap<>(); // guarded by this
  private final Map<String, Direction> directions = new ConcurrentHashMap<>();
  private final Map<String, List<Relay>> relays = new TreeMap<>(); // guarded by this

  private final int servicePort; // 0: there is no service
  private final Map<String, Integer> withdrawals = new TreeMap<>(); // guarded by this
  private final Set<List<String>> known = new HashSet<>(); // known names; guarded by this

  private RelayedHosts(Path folder, int hosts, int servicePort) {
    this.servicePort = servicePort;
    this.folder = folder;
    this.ids = Hosts.names(hosts);
    this.network = 1 + (int) (ProcessHandle.current().pid() % 250);
  }

  /**
   * Creates the hosts.
   *
   * @param folder for the hosts files of the replicas
   */
  public static RelayedHosts create(Path folder, int hosts) {
    RelayedHosts created = new RelayedHosts(folder, hosts, 0).open();
    created.ids.forEach(id -> created.announce(id, created.ids));
    return created;
  }

  /**
   * Creates hosts like the pods of a headless service. They have the same port, and their names are
   * unknown until they are {@linkplain #announce announced}.
   */
  public static RelayedHosts createService(Path folder, int hosts) {
    return new RelayedHosts(folder, hosts, FreePorts.choose(1).get(0)).open();
  }

  private synchronized RelayedHosts open() {
    try {
      Files.createDirectories(folder);
      if (servicePort != 0) {
        Files.writeString(securityFile(), SHORT_MEMORY);
      }
      for (String id : ids) {
        writeNames(id);
        listen(id, servicePort == 0 ? FreePorts.choose(1).get(0) : servicePort);
      }
      return this;
    } catch (IOException e) {
      close();
      throw new UncheckedIOException("cannot create hosts on the loopback interface", e);
    }
  }

  /**
   * One name for all announced hosts of a {@linkplain #createService service}, with their port.
   *
   * @throws IllegalStateException if these hosts are not a service
   */
  public String service() {
    if (servicePort == 0) {
      throw new IllegalStateException(
          "these test hosts have no service address; create them with createService");
    }
    return SERVICE + ":" + servicePort;
  }

  /** Makes the name of one host known to the given hosts, which may include that host. */
  public synchronized void announce(String id, List<String> to) {
    for (String other : to) {
      known.add(List.of(other, id));
      writeNames(other);
    }
  }

  /**
   * Gives a host another IP address, and makes all hosts forget its name until it is announced. Its
   * replica must not run.
   */
  public synchronized void withdraw(String id) {
    withdrawals.merge(id, 1, Integer::sum);
    known.removeIf(pair -> pair.get(1).equals(id));
    ids.forEach(this::writeNames);
    listen(id, Objects.requireNonNull(ports.get(id), id));
  }

  /** Gives a host another port; its replica must not run. */
  public synchronized void move(String id) {
    listen(id, FreePorts.choose(1).get(0));
  }

  private void listen(String id, int port) {
    ports.put(id, port);
    List<Relay> leadingHere = new ArrayList<>();
    close(relays.put(id, leadingHere));
    try {
      for (String other : ids) {
        if (!other.equals(id)) {
          leadingHere.add(
              new Relay(
                  new InetSocketAddress(seenFrom(other, id), port),
                  new InetSocketAddress(seenFrom(id, id), port),
                  direction(other, id),
                  direction(id, other)));
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException("cannot open a new port for " + id, e);
    }
  }

  // ---- the network ---------------------------------------------------------------------------

  /** Holds back everything that one host sends to the other; the opposite direction still works. */
  public void cut(String from, String to) {
    direction(from, to).cut();
  }

  /** Cuts a host off from all others, in both directions. */
  public void isolate(String id) {
    for (String other : ids) {
      cut(id, other);
      cut(other, id);
    }
  }

  /** Delays everything that this host sends and receives by {@code millis}. */
  public void slow(String id, long millis) {
    for (String other : ids) {
      direction(id, other).delay(millis);
      direction(other, id).delay(millis);
    }
  }

  /**
   * Permanently silences the current connections of this host, as a firewall that has forgotten
   * them does: their bytes are lost, and neither end is notified. New connections work. {@link
   * #heal} does not revive the old connections.
   */
  public void silence(String id) {
    for (String other : ids) {
      direction(id, other).silence();
      direction(other, id).silence();
    }
  }

  /** Ends all cuts and delays. */
  public void heal() {
    directions.values().forEach(Direction::heal);
  }

  private Direction direction(String from, String to) {
    return directions.computeIfAbsent(from + " " + to, pair -> new Direction());
  }

  // ---- the hosts -----------------------------------------------------------------------------

  @Override
  public synchronized SortedMap<String, String> addresses() {
    SortedMap<String, String> addresses = new TreeMap<>();
    ports.forEach((id, port) -> addresses.put(id, id + ":" + port));
    return addresses;
  }

  @Override
  public List<String> commandPrefix(String id) {
    return List.of();
  }

  @Override
  public List<String> jvmOptions(String id) {
    String names = "-Djdk.net.hosts.file=" + hostsFile(id);
    return servicePort == 0
        ? List.of(names)
        : List.of(names, "-Djava.security.properties=" + securityFile());
  }

  @Override
  public synchronized void close() {
    heal();
    relays.values().forEach(RelayedHosts::close);
    relays.clear();
  }

  private static void close(@Nullable List<Relay> relays) {
    if (relays != null) {
      relays.forEach(Relay::close);
    }
  }

  private Path hostsFile(String id) {
    return folder.resolve(id + ".hosts").toAbsolutePath();
  }

  private Path securityFile() {
    return folder.resolve("dns.properties").toAbsolutePath();
  }

  /* By a rename: the replica reads the file at each lookup. */
  private void writeNames(String id) {
    StringBuilder names = new StringBuilder("127.0.0.1 localhost\n");
    for (String to : ids) {
      if (known.contains(List.of(id, to))) {
        names.append(seenFrom(id, to)).append(' ').append(to);
        names.append(servicePort == 0 ? "" : " " + SERVICE).append('\n');
      }
    }
    try {
      Path next = Files.writeString(folder.resolve("next.hosts"), names);
      Files.move(next, hostsFile(id), StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot write the hosts file of " + id, e);
    }
  }

  private String seenFrom(String from, String to) {
    int sender = from.equals(to) ? 0 : 1 + ids.indexOf(from);
    int turn = withdrawals.getOrDefault(to, 0) % (LAST_BYTES / ids.size());
    return "127." + network + "." + sender + "." + (1 + ids.indexOf(to) + turn * ids.size());
  }
}
