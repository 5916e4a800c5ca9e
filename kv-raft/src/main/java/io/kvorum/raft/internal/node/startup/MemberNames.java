// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.startup;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.internal.call.Backoff;
import io.kvorum.api.internal.call.Blocking;
import io.kvorum.raft.internal.node.resources.GroupSettings;
import io.kvorum.raft.internal.node.resources.PeerAddress;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.Ticker;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Looks up the host names of a group when a replica starts. A name that is not known yet is no
 * reason to refuse the start, for its machine may come later: the name is logged once.
 */
public final class MemberNames {

  /** A name server that is away must not keep the replica from starting. */
  private static final long TIMEOUT_MILLIS = 2_000;

  /* The cache of the JVM and the records of a cluster's DNS each live for 30 s by default. */
  private static final long STALE_MILLIS = 60_000;
  private static final Logger LOG = LoggerFactory.getLogger(MemberNames.class);

  private static final Backoff PAUSES = Backoff.ofMillis(100, 1_000);

  interface Names {
    InetAddress[] lookUp(String host) throws UnknownHostException;
  }

  private MemberNames() {}

  /**
   * The full name of this host.
   *
   * @throws InvalidArgumentException if the name is not known when the time has passed
   */
  public static String ownHost(Duration maxWait, Scheduler scheduler) {
    return await(
        "the name of this host",
        maxWait,
        () -> {
          InetAddress own = InetAddress.getLocalHost();
          String full = own.getCanonicalHostName();
          // Reverse DNS may have no entry, or one such as "localhost" that other hosts have too.
          return full.startsWith(own.getHostName() + ".") ? full : own.getHostName();
        },
        scheduler);
  }

  /** The id that follows from a host name: its first label. */
  public static String idOf(String host) {
    return host.split("\\.", -1)[0];
  }

  /**
   * The address of a member's host.
   *
   * @throws InvalidArgumentException if the address is not known when the time has passed
   */
  public static InetAddress addressOf(PeerAddress member, Duration maxWait, Scheduler scheduler) {
    return await(
        "host \"" + member.host() + "\" of peer " + member.id(),
        maxWait,
        () -> InetAddress.getByName(member.host()),
        scheduler);
  }

  /** Whether each of these hosts leads only to loopback. It stops at the first other. */
  public static boolean areOnLoopback(List<PeerAddress> members) {
    try {
      for (PeerAddress member : members) {
        InetAddress[] all = InetAddress.getAllByName(member.host());
        if (!Stream.of(all).allMatch(InetAddress::isLoopbackAddress)) {
          return false;
        }
      }
      return true;
    } catch (UnknownHostException e) {
      return false;
    }
  }

  /** Warns if a replica is to listen under a name of its host that leads to loopback there. */
  public static void warnOfLoopback(PeerAddress bound, InetAddress address) {
    loopbackByName(bound, address).ifPresent(why -> LOG.warn("{}: {}", bound.id(), why));
  }

  static Optional<String> loopbackByName(PeerAddress bound, InetAddress address) {
    return !isDnsName(bound) || !address.isLoopbackAddress()
        ? Optional.empty()
        : Optional.of(
            "the name "
                + bound.host()
                + " resolves to "
                + address.getHostAddress()
                + " on this host, so other hosts cannot reach the replica; correct /etc/hosts,"
                + " or set bind to 0.0.0.0:"
                + bound.port());
  }

  interface Lookup<T> {
    T find() throws UnknownHostException;
  }

  static <T> T await(String what, Duration maxWait, Lookup<T> lookup, Scheduler scheduler) {
    long end = scheduler.nanos() + maxWait.toNanos();
    for (int tries = 0; ; tries++) {
      try {
        return lookup.find();
      } catch (UnknownHostException e) {
        if (scheduler.nanos() - end >= 0) {
          throw new InvalidArgumentException(
              what + " cannot be resolved" + (maxWait.isZero() ? "" : " after " + maxWait));
        } else if (tries == 0) {
          LOG.warn("{} cannot be resolved yet; waiting for up to {}", what, maxWait);
        }
        scheduler.pause(
            scheduler.backoffNanos(PAUSES, tries), "while waiting for a host name to resolve");
      }
    }
  }

  /**
   * Refuses a group in which two members are one address by different names.
   *
   * @throws InvalidArgumentException naming both
   */
  public static void check(GroupSettings settings) {
    check(
        settings.self().id(),
        settings.members(),
        InetAddress::getAllByName,
        untilDnsIsFresh(settings),
        settings.node().scheduler());
  }

  /** Until when a start waits if stale DNS records could explain a conflict. */
  static Deadline untilDnsIsFresh(GroupSettings settings) {
    return settings
        .node()
        .scheduler()
        .deadline(settings.node().startup().timeout())
        .atMost(STALE_MILLIS);
  }

  /** Whether a host is reached by a DNS record, which may outlive the host's address. */
  static boolean isDnsName(PeerAddress member) {
    return !member.host().toLowerCase(Locale.ROOT).matches("(.*\\.)?localhost\\.?|[0-9.]+|.*:.*");
  }

  static void check(
      String self, List<PeerAddress> members, Names names, Deadline fresh, Scheduler scheduler) {
    for (int tries = 0; ; tries++) {
      Clash clash = findClash(self, members, names, scheduler);
      if (clash == null) {
        return;
      } else if (!isDnsName(clash.one()) || !isDnsName(clash.other()) || fresh.hasPassed()) {
        throw new InvalidArgumentException(
            clash + "; give each replica a port or a machine of its own");
      } else if (tries == 0) {
        LOG.warn(
            "{}: {}; a DNS record may be stale, so this node is waiting for DNS to update",
            self,
            clash);
      }
      scheduler.pause(scheduler.backoffNanos(PAUSES, tries), "while waiting for DNS");
    }
  }

  private record Clash(PeerAddress one, PeerAddress other, InetAddress address) {
    @Override
    public String toString() {
      return "peers "
          + one.id()
          + " at "
          + one.address()
          + " and "
          + other.id()
          + " at "
          + other.address()
          + " have the same address "
          + address.getHostAddress()
          + ":"
          + other.port();
    }
  }

  private static @Nullable Clash findClash(
      String self, List<PeerAddress> members, Names names, Scheduler scheduler) {
    if (members.size() == 1) {
      return null; // no other member looks it up
    }
    List<CompletableFuture<InetAddress[]>> found = new ArrayList<>();
    for (PeerAddress member : members) {
      found.add(lookUp(self, member, names, scheduler));
    }
    long deadline = scheduler.nanos() + TimeUnit.MILLISECONDS.toNanos(TIMEOUT_MILLIS);
    Map<InetSocketAddress, PeerAddress> owners = new HashMap<>();
    for (int i = 0; i < members.size(); i++) {
      PeerAddress member = members.get(i);
      for (InetAddress address : await(found.get(i), deadline, scheduler)) {
        PeerAddress owner =
            owners.putIfAbsent(new InetSocketAddress(address, member.port()), member);
        if (owner != null && !owner.equals(member)) {
          return new Clash(owner, member, address);
        }
      }
    }
    return null;
  }

  private static CompletableFuture<InetAddress[]> lookUp(
      String self, PeerAddress member, Names names, Scheduler scheduler) {
    CompletableFuture<InetAddress[]> found = new CompletableFuture<>();
    scheduler.start(
        "kvorum-" + self + "-names",
        () -> {
          try {
            found.complete(names.lookUp(member.host()));
          } catch (UnknownHostException e) {
            LOG.warn(
                "{}: cannot resolve the host name \"{}\" of peer {}; that replica is"
                    + " unreachable until the name resolves",
                self,
                member.host(),
                member.id());
            found.complete(new InetAddress[0]);
          }
        });
    return found;
  }

  /** Empty if the addresses are not known in time. */
  private static InetAddress[] await(
      CompletableFuture<InetAddress[]> found, long deadline, Ticker ticker) {
    try {
      return Blocking.get(found, Math.max(0, deadline - ticker.nanos()), TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // the start itself sees to it
      return new InetAddress[0];
    } catch (ExecutionException | TimeoutException e) {
      return new InetAddress[0];
    }
  }
}
