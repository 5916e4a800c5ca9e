// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node;

import io.kvorum.api.DiskError;
import io.kvorum.api.GroupExistsException;
import io.kvorum.api.KvException;
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.UnknownGroupException;
import io.kvorum.api.internal.call.Blocking;
import io.kvorum.raft.internal.group.raft.GroupLevel;
import io.kvorum.raft.internal.node.replica.Replica;
import io.kvorum.raft.internal.node.replica.ReplicaOwner;
import io.kvorum.raft.internal.node.resources.Closer;
import io.kvorum.raft.internal.node.resources.GroupFolder;
import io.kvorum.raft.internal.node.resources.GroupSettings;
import io.kvorum.raft.internal.node.resources.NodeContext;
import io.kvorum.raft.internal.node.resources.PeerAddress;
import io.kvorum.raft.internal.node.startup.DeferredFork;
import io.kvorum.raft.internal.node.startup.StartPlan;
import io.kvorum.store.DurableFiles;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The registry of a node's replicas. Only this class starts and ends a replica of an additional
 * group, and changes its {@link GroupFolder}. Its callers decide which replicas the node should
 * have.
 *
 * <p>Queries never block. Changes wait for the disk, and are made one after the other; an interrupt
 * of the caller does not reach them. A change throws StoreFailedException if the folder cannot be
 * used, and UnavailableException if it would start a replica after {@link #close}. Thread-safe.
 */
public final class Replicas {

  private static final Logger LOG = LoggerFactory.getLogger(Replicas.class);

  private final NodeContext context;
  private final Replica first;
  private final Function<String, ReplicaOwner> owners;
  private final Function<Replica, Replica.Attachment> attach;
  private final Object changes = new Object();
  private final SortedMap<String, HostedReplica> additional = new ConcurrentSkipListMap<>();
  private volatile boolean closed; // set in a change

  private interface FolderWork<T> {
    T run(GroupFolder folder) throws IOException;
  }

  private interface FolderStep {
    void run(GroupFolder folder) throws IOException;
  }

  /**
   * @param owners returns the owner of the replica of an additional group, by name
   * @param attach builds the services of a replica, before it starts
   */
  Replicas(
      NodeContext context,
      Replica first,
      Function<String, ReplicaOwner> owners,
      Function<Replica, Replica.Attachment> attach) {
    this.context = context;
    this.first = first;
    this.owners = owners;
    this.attach = attach;
  }

  // ---- queries -------------------------------------------------------------------------------

  /** The replica of the first group, which every node has. */
  public Replica first() {
    return first;
  }

  /** A live view of the replicas of all other groups, by name. */
  public SortedMap<String, HostedReplica> additional() {
    return Collections.unmodifiableSortedMap(additional);
  }

  /** The entry of an additional group; empty if the node does not host the group. */
  public Optional<HostedReplica> find(String name) {
    return Optional.ofNullable(additional.get(name));
  }

  /**
   * The entry of an additional group.
   *
   * @throws UnknownGroupException if the node does not host the group
   */
  public HostedReplica get(String name) {
    return find(name)
        .orElseThrow(() ->
            new UnknownGroupException(
                "replica "
                    + context.id()
                    + " hosts no group "
                    + name
                    + "; its additional groups are "
                    + additional.keySet()));
  }

  /** The replica of an additional group; empty if there is none, or it has failed. */
  public Optional<Replica> running(String name) {
    return find(name).flatMap(HostedReplica::running);
  }

  public boolean isClosed() {
    return closed;
  }

  // ---- changes -------------------------------------------------------------------------------

  /** Runs a decision and the changes that follow from it, with no other change between them. */
  public <T> T exclusively(Supplier<T> work) {
    if (Thread.holdsLock(changes)) {
      return work.get();
    }
    return context
        .scheduler()
        .call(
            "kvorum-" + context.id() + "-group",
            () -> {
              synchronized (changes) {
                return work.get();
              }
            });
  }

  /** As {@link #exclusively}, without a result. */
  public void runExclusively(Runnable work) {
    boolean _ =
        exclusively(() -> {
          work.run();
          return true;
        });
  }

  private <T> T change(String name, FolderWork<T> work) {
    return exclusively(() -> {
      try {
        return work.run(GroupFolder.of(context.directory(), name));
      } catch (IOException e) {
        throw unusable(name, e);
      }
    });
  }

  /**
   * Starts the replicas that the directory holds. A replica that cannot start is listed as failed.
   */
  void restart() {
    synchronized (changes) {
      try {
        DurableFiles.deleteTree(GroupFolder.scratch(context.directory()).path());
        for (GroupFolder folder : GroupFolder.all(context.directory().root())) {
          additional.put(folder.name(), restart(folder));
        }
      } catch (IOException e) {
        throw new StoreFailedException(
            "cannot list the groups in the data directory: " + DiskError.reason(e), e);
      }
    }
  }

  private HostedReplica restart(GroupFolder folder) {
    try {
      if (folder.isRecovered()) {
        return open(folder, alone(folder));
      }
      Map<String, PeerAddress> members = folder.members();
      if (members.isEmpty()) {
        members = folder.joinedMembers(settings(folder, List.of(), List.of()));
      }
      if (members.isEmpty()) {
        return open(folder, joining(folder));
      }
      members.put(context.id(), context.settings().self()); // it may listen elsewhere now
      return open(folder, settings(folder, members.values(), List.of()));
    } catch (IOException | RuntimeException e) {
      return notStarted(folder, e);
    }
  }

  /** Whether a replica of the group would start without data: none runs, and none has left any. */
  public boolean wouldStartEmpty(String name) {
    return change(
        name,
        folder -> {
          checkOpen();
          if (running(name).isPresent()) {
            return false;
          }
          folder.endDeletion();
          return !folder.isRecovered() && !folder.hasTakenPart();
        });
  }

  /**
   * Starts a replica as one of the members with which its group begins. A replica that runs is
   * returned, and one that has failed is started again.
   *
   * @param members {@code id=host:port,...}, this node included
   * @throws GroupExistsException if the replica runs with other members
   */
  public HostedReplica found(String name, String members) {
    Map<String, PeerAddress> given = PeerAddress.group(members);
    return change(
        name,
        folder -> {
          Optional<Replica> running = running(name);
          if (running.isPresent()) {
            checkMembers(running.get(), folder, given.keySet());
          }
          return start(
              folder,
              () -> settings(folder, given.values(), List.of()),
              begun -> begun.begin(members));
        });
  }

  /* The caller may name the group's first members, or its current ones. */
  private static void checkMembers(Replica replica, GroupFolder folder, Set<String> given)
      throws IOException {
    Set<String> now = replica.membership().addresses().keySet();
    Set<String> atFirst = folder.members().keySet(); // a node that has joined does not know them
    if (!given.equals(now) && !atFirst.isEmpty() && !given.equals(atFirst)) {
      throw new GroupExistsException(
          "group " + folder.name() + " already exists on this node with the members " + now);
    }
  }

  /**
   * Starts a replica that joins its group, after asking the other nodes for the members. A replica
   * that runs is returned, and one that has failed is started again.
   *
   * @throws UnavailableException if no other node says that it has the group
   */
  public HostedReplica join(String name) {
    return change(name, folder -> start(folder, () -> joining(folder), GroupFolder::beginToJoin));
  }

  /**
   * The same for a group whose members are known.
   *
   * @param members the address of each member, by name
   */
  public HostedReplica join(String name, Map<String, String> members) {
    return change(
        name, folder -> start(folder, () -> joining(folder, members), GroupFolder::beginToJoin));
  }

  /**
   * Joins a group that counts this node, unless the node has or ever had a replica of it in this
   * data directory. A replica that cannot start is listed as failed.
   */
  public void takeUp(String name, Map<String, String> members) {
    GroupFolder folder = GroupFolder.of(context.directory(), name);
    runExclusively(() -> {
      try {
        if (!closed && !additional.containsKey(name) && !folder.wasUsed()) {
          LOG.info(
              "{}: creating a local replica of group {}, because this node is a member and"
                  + " has no replica yet",
              context.id(),
              name);
          var _ = join(name, members);
        }
      } catch (IOException | RuntimeException e) {
        additional.put(name, notStarted(folder, e));
      }
    });
  }

  /** Ends a replica, which then does not start with the node. Its data stay. */
  public void stop(String name) {
    end(name, folder -> {});
  }

  /** Ends a replica unless it was unloaded, and deletes its data. */
  public void delete(String name) {
    end(name, GroupFolder::delete);
  }

  /** Ends a replica, and moves its data to {@code outdated/}. */
  public void setAside(String name) {
    end(name, folder -> folder.setAside(context.scheduler()));
  }

  /** Ends a replica that the caller starts anew or deletes. Its folder stays as it is. */
  public void unload(String name) {
    runExclusively(() -> {
      get(name).close();
      additional.remove(name);
    });
  }

  /** As {@link #unload(String)}; false, and without effect, if this replica has ended already. */
  public boolean unload(HostedReplica replica) {
    return exclusively(() -> {
      boolean isCurrent = !closed && additional.containsValue(replica);
      if (isCurrent) {
        unload(replica.name());
      }
      return isCurrent;
    });
  }

  /** Deletes the data of an unloaded replica; false if the group was started here again. */
  public boolean deleteUnloaded(String name) {
    return exclusively(() -> {
      boolean isUnloaded = !additional.containsKey(name);
      if (isUnloaded) {
        delete(name);
      }
      return isUnloaded;
    });
  }

  private void end(String name, FolderStep then) {
    boolean _ =
        change(
            name,
            folder -> {
              boolean isLoaded = additional.containsKey(name);
              if (!isLoaded) {
                checkOpen();
              }
              folder.end();
              if (isLoaded) {
                unload(name);
              }
              then.run(folder);
              return true;
            });
  }

  /** Sets the node's data of a group aside, and starts a restored directory as its only member. */
  public HostedReplica replace(String name, GroupFolder restored) {
    return change(
        name,
        folder -> {
          checkOpen();
          if (additional.containsKey(name)) {
            stop(name);
          }
          folder.replaceBy(restored, context.scheduler());
          return join(name); // it starts alone, as after a recovery
        });
  }

  /** Ends the replicas of all additional groups side by side, and starts no more. */
  void close() {
    synchronized (changes) {
      closed = true;
      List<CompletableFuture<Void>> ends = new ArrayList<>();
      for (HostedReplica replica : additional.values()) {
        ends.add(beginToClose(replica));
      }
      Blocking.join(CompletableFuture.allOf(ends.toArray(CompletableFuture<?>[]::new)));
    }
  }

  private CompletableFuture<Void> beginToClose(HostedReplica replica) {
    CompletableFuture<Void> end = new CompletableFuture<>();
    context
        .scheduler()
        .start(
            "kvorum-" + context.id() + "-close",
            () -> {
              try {
                replica.close();
              } catch (RuntimeException | Error e) {
                LOG.warn("{}: could not close group {}", context.id(), replica.name(), e);
              } finally {
                end.complete(null);
              }
            });
    return end;
  }

  // ---- one start -----------------------------------------------------------------------------

  /* The note last: a replica that was not started does not start with the node, either. */
  private HostedReplica start(GroupFolder folder, Supplier<GroupSettings> settings, FolderStep note)
      throws IOException {
    checkOpen();
    HostedReplica known = additional.get(folder.name());
    if (known != null && known.failure().isEmpty()) {
      return known;
    } else if (known != null) {
      known.close();
    }
    boolean isRecovered = folder.isRecovered();
    HostedReplica started = open(folder, isRecovered ? alone(folder) : settings.get());
    try {
      if (isRecovered) {
        folder.beginToJoin();
      } else {
        note.run(folder);
      }
    } catch (IOException | RuntimeException e) {
      started.close();
      throw e;
    }
    additional.put(folder.name(), started);
    return started;
  }

  /* When this throws, nothing is left open. */
  private HostedReplica open(GroupFolder folder, GroupSettings settings) throws IOException {
    String name = folder.name();
    folder.endDeletion();
    Closer opened = new Closer();
    try {
      GroupLevel.Limit limit = new GroupLevel.Limit.Follow(first.level());
      DeferredFork.finish(settings);
      Replica replica =
          Replica.open(
              context.forGroup(settings, opened),
              first.handle().port()::add,
              owners.apply(name),
              limit,
              opened);
      HostedReplica hosted = HostedReplica.of(name, replica, attach.apply(replica));
      replica.start();
      return hosted;
    } catch (IOException | RuntimeException | Error e) {
      opened.undo(e);
      throw e;
    }
  }

  private HostedReplica notStarted(GroupFolder folder, Exception why) {
    LOG.error("{}: group {} could not be started", context.id(), folder.name(), why);
    return HostedReplica.failed(folder.name(), why);
  }

  /** Throws UnavailableException after {@link #close}. */
  public void checkOpen() {
    if (closed) {
      throw new UnavailableException("replica " + context.id() + " is closed", null);
    }
  }

  /* With the current members; once the replica is a member, this sends no request. */
  private GroupSettings joining(GroupFolder folder) {
    List<String> nodes =
        first.membership().all().entrySet().stream()
            .filter(node -> !node.getKey().equals(context.id()))
            .map(Map.Entry::getValue)
            .toList();
    if (nodes.isEmpty()) {
      throw new UnavailableException(
          "cannot join group " + folder.name() + ": the cluster has no other node", null);
    }
    return StartPlan.amongPeers(settings(folder, List.of(), nodes)).settings();
  }

  private GroupSettings joining(GroupFolder folder, Map<String, String> addresses) {
    Map<String, PeerAddress> members = new TreeMap<>();
    addresses.forEach((id, address) -> members.put(id, PeerAddress.of(id, address)));
    members.put(context.id(), context.settings().self());
    return settings(folder, members.values(), List.copyOf(addresses.values()));
  }

  /** The settings of a replica that a recovery or restore has left as the only member. */
  public GroupSettings alone(GroupFolder folder) {
    return settings(folder, List.of(context.settings().self()), List.of());
  }

  private GroupSettings settings(
      GroupFolder folder, Collection<PeerAddress> members, List<String> toJoin) {
    return context.group().ofGroup(folder.name(), folder.path(), members, toJoin);
  }

  /** The failure of a change to a group's folder. */
  public static KvException unusable(String name, IOException e) {
    return new StoreFailedException(
        "the directory of group " + name + " cannot be used: " + DiskError.reason(e), e);
  }
}
