// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.resources;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.api.internal.call.Preconditions;
import io.kvorum.raft.internal.group.log.StoredMembers;
import io.kvorum.raft.internal.runtime.Ticker;
import io.kvorum.store.DurableFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * Where a node keeps a group that is not its first group: {@code groups/NAME} in the data
 * directory. The folder looks like a data directory of its own, without a node-local store. The
 * file {@code GROUP} says that the group starts with the node, and with which members it was made:
 * {@code n1=host:port,n2=host:port,...}. In its place stands {@code join} if the node has joined
 * the group later, or has recovered it. The empty file {@code RECOVERED} says that the group began
 * anew with this node alone. The file {@code REMOVED} stays behind when the node deletes its data
 * of the group, as other nodes may still hold data. It is empty, or says {@code deleting} until all
 * is gone.
 */
public record GroupFolder(String name, Path path) {

  static final String FILE = "GROUP";
  static final String REMOVED = "REMOVED";

  private static final String RECOVERED = "RECOVERED";
  private static final String JOIN = "join";
  private static final String DELETING = "deleting";

  private static final String GROUPS = "groups";
  private static final Pattern NAME = Pattern.compile("[a-z0-9][a-z0-9._-]{0,63}");

  /** Refuses a name that no additional group can have. */
  public static void checkName(String name) {
    Preconditions.notNull(name, "name");
    if (!NAME.matcher(name).matches()) {
      throw new InvalidArgumentException(
          "group name \""
              + name
              + "\" is invalid: 1 to 64 lower-case letters, digits, '-', '_' and '.' are allowed,"
              + " and the first character must be a letter or a digit");
    }
  }

  /** The folder of a group, whether it exists or not. */
  public static GroupFolder of(DataDirectory node, String name) {
    return of(node.root(), name);
  }

  /** The folder of a group in the data directory with this path. */
  public static GroupFolder of(Path node, String name) {
    return new GroupFolder(name, node.resolve(GROUPS).resolve(name));
  }

  /** Where a group is restored before it takes its place; no group has this name. */
  public static GroupFolder scratch(DataDirectory node) {
    return of(node, ".restoring");
  }

  /** The folders of the groups that start with the node. */
  public static List<GroupFolder> all(Path node) throws IOException {
    List<GroupFolder> found = new ArrayList<>();
    Path groups = node.resolve(GROUPS);
    if (Files.exists(groups)) {
      for (Path path : DurableFiles.list(groups)) {
        if (Files.exists(path.resolve(FILE))) {
          found.add(new GroupFolder(String.valueOf(path.getFileName()), path));
        }
      }
    }
    return found;
  }

  /**
   * The clusters whose data a node holds, open or not: that of its first group, and one for each
   * additional group.
   */
  static Set<String> withStore(DataDirectory node, String cluster) {
    Set<String> found = new TreeSet<>(Set.of(cluster));
    try {
      for (Path path : DurableFiles.list(node.root().resolve(GROUPS))) {
        if (Files.exists(path.resolve("store"))) {
          found.add(GroupSettings.clusterOf(cluster, String.valueOf(path.getFileName())));
        }
      }
      return found;
    } catch (IOException e) {
      throw new UncheckedIOException("the groups of the node cannot be listed", e);
    }
  }

  /** The members with which the group was made, by name; empty if the node has joined it later. */
  public Map<String, PeerAddress> members() throws IOException {
    String text = Files.readString(path.resolve(FILE));
    return text.equals(JOIN) ? new LinkedHashMap<>() : PeerAddress.group(text);
  }

  /** The members in the log of a replica that has ended joining, by name; else empty. */
  public Map<String, PeerAddress> joinedMembers(GroupSettings ofGroup) throws IOException {
    Map<String, String> stored = StoredMembers.read(DataDirectory.log(path, ofGroup));
    Map<String, PeerAddress> members = new LinkedHashMap<>();
    if (stored.containsKey(ofGroup.self().id()) && hasTakenPart()) {
      stored.forEach((id, address) -> members.put(id, PeerAddress.of(id, address)));
    }
    return members;
  }

  /** From now on the group starts with the node, which joins it; durable on return. */
  public void beginToJoin() throws IOException {
    begin(JOIN);
  }

  /** From now on the group starts with the node; durable on return. */
  public void begin(String members) throws IOException {
    DurableFiles.create(path);
    DurableFiles.replace(path.resolve(FILE), members.getBytes(StandardCharsets.UTF_8));
  }

  /** From now on the group starts with the node, as after a recovery; durable on return. */
  public void beginRecovered() throws IOException {
    DurableFiles.replace(path.resolve(RECOVERED), new byte[0]);
    beginToJoin(); // the members that the group was made with count no more
  }

  /** Whether the replica has founded the group anew, whichever members have joined since. */
  public boolean isRecovered() throws IOException {
    return Files.exists(path.resolve(RECOVERED))
        && !(Files.exists(note()) && Files.readString(note()).equals(DELETING));
  }

  /** From now on the group does not start with the node; its data stay. Durable on return. */
  public void end() throws IOException {
    var _ = Files.deleteIfExists(path.resolve(FILE));
    DurableFiles.sync(path);
  }

  /**
   * Deletes the node's data of the group, and notes durably that it has done so, unless the replica
   * never took part.
   */
  public void delete() throws IOException {
    if (wasUsed()) {
      DurableFiles.replace(note(), DELETING.getBytes(StandardCharsets.UTF_8));
      endDeletion();
    } else {
      DurableFiles.deleteTree(path);
    }
  }

  /**
   * Moves the node's data of the group to {@code outdated/} in its data directory, where nothing
   * reads or deletes them. The group is then {@link #delete deleted} here. Durable on return.
   */
  public void setAside(Ticker ticker) throws IOException {
    if (DurableFiles.list(path).stream().allMatch(note()::equals)) {
      return;
    }
    Path groups = path.resolveSibling(".").normalize();
    Path outdated = groups.resolveSibling("outdated");
    DurableFiles.create(outdated);
    DurableFiles.rename(path, outdated.resolve(name + "-" + ticker.epochMillis()));
    DurableFiles.create(path); // syncs the parent
    DurableFiles.replace(note(), new byte[0]);
  }

  /** Replaces this folder with a restored directory, whose group then starts with the node. */
  public void replaceBy(GroupFolder restored, Ticker ticker) throws IOException {
    setAside(ticker);
    DurableFiles.deleteTree(path);
    DurableFiles.rename(restored.path, path);
    beginRecovered();
  }

  /** Ends a deletion that was cut short, if there is one: half of a directory must not start. */
  public void endDeletion() throws IOException {
    if (Files.exists(note()) && Files.readString(note()).equals(DELETING)) {
      for (Path each : DurableFiles.list(path)) {
        if (!each.equals(note())) {
          DurableFiles.deleteTree(each);
        }
      }
      DurableFiles.replace(note(), new byte[0]);
    }
  }

  private Path note() {
    return path.resolve(REMOVED);
  }

  /** Whether the node has or had a replica of the group in this data directory. */
  public boolean wasUsed() throws IOException {
    return Files.exists(note()) || hasTakenPart();
  }

  /** Whether the folder holds a replica that has taken part in its group. */
  public boolean hasTakenPart() throws IOException {
    if (DurableFiles.list(path).stream().allMatch(note()::equals)) {
      return false;
    }
    try {
      return ReplicaIdentity.read(path).isAdmitted();
    } catch (StoreCorruptException e) {
      return true; // it cannot be ruled out
    }
  }
}
