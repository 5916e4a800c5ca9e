// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.resources;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.DiskError;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.LogPosition;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.api.StoreFailedException;
import io.kvorum.fsm.apply.RecentChecksums;
import io.kvorum.fsm.interpret.Lineage;
import io.kvorum.raft.internal.group.log.StoredMembers;
import io.kvorum.raft.internal.group.member.AdmissionState;
import io.kvorum.raft.internal.group.member.Incarnation;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.store.DirectoryLock;
import io.kvorum.store.DurableFiles;
import java.io.IOException;
import java.io.StringReader;
import java.io.StringWriter;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Whose data a directory holds, in the file {@code IDENTITY}. A replica that starts on another
 * one's votes and log, or on those of another group, breaks what its group relies on, so the
 * directory says it, from before the first vote on:
 *
 * <pre>
 * cluster     name of the cluster
 * replica     name of the replica
 * host        the host, by the first label of its name, on which a start without an id keeps the
 *             replica's name; see {@code DefaultId}
 * members     names of all members, as the last start named them, with spaces between them
 * start       the newest start, see {@link Incarnation}
 * earlier     the starts before it, newest first, 32 at most, with spaces between them
 * remembers   whether the directory holds all that the replica has promised
 * votesAbove  a term up to which it may have promised something that the directory does not hold
 * copiedAfter the index after which the entries are a copy that the other voters have not verified
 * joinsBehind while it joins: when the directory was made, and the term and index that a leader
 *             had committed without it
 * beganWith   the starts of the others with which the group began, with spaces between them
 * founders    how many empty seeds have formed the cluster, until it has enough voters
 * recovers    the cluster's name before a {@link io.kvorum.raft.Recovery} that has not ended yet
 * history     the id of the history that the log and the store belong to, once it was applied
 * calledBy    addresses of the group that a lone start has joined, with spaces between them
 * fencedBy    the member of another group that has called this lone founder; it starts no more
 * </pre>
 *
 * <p>The first line is the comment {@code #crc32c=} with the checksum of all further lines, in
 * eight hex digits. Versions up to 0.3 skip it, and write the file without it.
 *
 * <p>The released version 0.1 knows the first two alone. A directory of that version has been there
 * from the first promise on, so it remembers. Only the owner of the directory's lock uses this.
 * Thread-safe.
 */
public final class ReplicaIdentity implements AdmissionState {

  public static final String FILE = "IDENTITY";

  private static final String CHECKSUM = "#crc32c=";
  private static final String CLUSTER = "cluster";
  private static final String REPLICA = "replica";
  private static final String HOST = "host";
  private static final String MEMBERS = "members";
  private static final String START = "start";
  private static final String OLDER_COPY = "olderCopy";
  private static final String REMEMBERS = "remembers";
  private static final String VOTES_ABOVE = "votesAbove";
  private static final String JOINS_BEHIND = "joinsBehind";
  private static final String COPIED_AFTER = "copiedAfter";
  private static final String EARLIER = "earlier";
  private static final int MAX_EARLIER = 32;
  private static final String BEGAN_WITH = "beganWith";
  private static final String FOUNDERS = "founders";
  private static final String RECOVERS = "recovers";
  private static final String HISTORY = "history";
  private static final String CALLED_BY = "calledBy";
  private static final String FENCED_BY = "fencedBy";

  private final Path file;
  private final Properties properties;
  private final Set<String> members;
  private volatile @Nullable UUID history;

  private ReplicaIdentity(Path file, Properties properties, Set<String> members) {
    this.members = members;
    this.file = file;
    this.properties = properties;
    String id = properties.getProperty(HISTORY);
    this.history = id == null ? null : UUID.fromString(id);
  }

  /**
   * Writes the identity into a directory that has none yet, or compares it, and counts this start.
   *
   * @throws InvalidArgumentException if the directory is another one's; nothing was changed
   * @throws StoreCorruptException if the directory has been in use and does not say whose it is, or
   *     lacks a part
   */
  static ReplicaIdentity claim(Path directory, DirectoryLock lock, GroupSettings settings)
      throws IOException {
    Path file = directory.resolve(FILE);
    String replica = settings.self().id();
    Set<String> members =
        settings.members().stream().map(PeerAddress::id).collect(Collectors.toUnmodifiableSet());
    Path log = DataDirectory.log(directory, settings);
    Set<String> stored = StoredMembers.read(log).keySet();
    Properties properties = new Properties();
    if (Files.exists(file)) {
      read(file, properties);
      new ReplicaIdentity(file, properties, members).check(directory, settings);
      if (settings.join().isEmpty()) {
        compareMembers(directory, properties, replica, members, stored);
      } else if (settings.bootstrap() == Bootstrap.NAMED
          && replica.equals(properties.getProperty(MEMBERS))) {
        throw new InvalidArgumentException(
            "cannot join: "
                + directory
                + " holds the data of a standalone replica. A standalone replica does not join"
                + " another group; move the directory away");
      }
      checkParts(directory, log, properties, settings.profile().hasLocalStore());
    } else if (lock.isMarked()) {
      throw new StoreCorruptException(
          file
              + " is missing, although the directory has been used before; move the directory"
              + " away and start the replica again to fetch a copy of the data from the other"
              + " replicas",
          null);
    } else {
      properties.setProperty(CLUSTER, settings.cluster());
      properties.setProperty(REPLICA, replica);
      properties.setProperty(REMEMBERS, "false"); // there is nothing yet
      if (settings.founders() > 1) {
        properties.setProperty(FOUNDERS, String.valueOf(settings.founders()));
      }
      if (settings.bootstrap() == Bootstrap.CALLED) {
        properties.setProperty(CALLED_BY, String.join(" ", settings.join()));
      }
    }
    String hostId = settings.node().startup().hostId();
    if (settings.bootstrap() == Bootstrap.SEEDS && hostId != null && !hostId.equals(replica)) {
      properties.setProperty(HOST, hostId);
    }
    // A replica that has joined and is left alone has not become a founder.
    if (settings.join().isEmpty() || members.size() > 1 || !properties.containsKey(MEMBERS)) {
      properties.setProperty(MEMBERS, text(members));
    }
    // An unfinished copy may name the founder alone, as the group once was.
    boolean isOutdated = !isAdmitted(properties) && stored.equals(Set.of(replica));
    ReplicaIdentity identity =
        new ReplicaIdentity(
            file, properties, Set.copyOf(stored.isEmpty() || isOutdated ? members : stored));
    identity.countStart(settings.node().scheduler());
    identity.write();
    lock.mark(); // from now on a missing file is damage, not a start that a crash cut short
    return identity;
  }

  /**
   * What the directory of a replica that does not run says of itself.
   *
   * @param members names of all members of its group, as its last start named them
   */
  public record Owner(String cluster, String replica, Set<String> members) {}

  /** Reads whose data a directory holds. */
  public static Owner ownerOf(Path directory) throws IOException {
    Properties properties = new Properties();
    read(directory.resolve(FILE), properties);
    return new Owner(
        properties.getProperty(CLUSTER),
        properties.getProperty(REPLICA),
        Set.of(properties.getProperty(MEMBERS, "").split(" ", -1)));
  }

  /** Says in a directory that was filled without a replica whose data it is, durably on return. */
  public static void write(Path directory, GroupSettings settings) throws IOException {
    Properties properties = new Properties();
    properties.setProperty(CLUSTER, settings.cluster());
    properties.setProperty(REPLICA, settings.self().id());
    properties.setProperty(MEMBERS, settings.self().id());
    new ReplicaIdentity(directory.resolve(FILE), properties, Set.of()).write();
  }

  /*
   * All parts are made before the replica first takes part, so one that is missing was lost. The
   * replicated store is not asked for: the log and its checkpoints bring it back, or say what lacks.
   */
  private static void checkParts(Path directory, Path log, Properties found, boolean mayHaveLocal) {
    boolean tookPart =
        found.containsKey(START) && Boolean.parseBoolean(found.getProperty(REMEMBERS));
    if (!tookPart && !Files.exists(log)) {
      return;
    }
    // Only the first group of a node has one. A command may start another as if it was that.
    Path local = directory.resolve("local");
    boolean hasLocal = mayHaveLocal && !Files.exists(directory.resolve(GroupFolder.FILE));
    for (Path part : hasLocal ? List.of(log, local) : List.of(log)) {
      if (!Files.exists(part)) {
        throw new StoreCorruptException(
            part
                + " is missing, although the directory has been used before; put it back, or"
                + " move the whole data directory away and start the replica again. The replica"
                + " then fetches a copy of the data from the other replicas, but loses its"
                + " node-local store",
            null);
      }
    }
  }

  /**
   * Reads whose data a directory holds that is not started.
   *
   * @throws StoreCorruptException if it does not say so
   */
  public static ReplicaIdentity read(Path directory) throws IOException {
    Path file = directory.resolve(FILE);
    if (!Files.exists(file)) {
      throw unreadable(file, null);
    }
    Properties properties = new Properties();
    read(file, properties);
    return new ReplicaIdentity(file, properties, Set.of());
  }

  /** The same before a start; empty if the directory holds no replica's data yet. */
  public static Optional<ReplicaIdentity> find(Path directory) {
    try {
      return Files.exists(directory.resolve(FILE))
          ? Optional.of(read(directory))
          : Optional.empty();
    } catch (IOException e) {
      throw DataDirectory.unusable(directory, e);
    }
  }

  /**
   * Refuses a directory that cannot start with these settings, before a start waits for its group.
   *
   * @throws InvalidArgumentException with the names that the directory has
   * @throws StoreFailedException if the directory is {@link #fence fenced}
   */
  public void check(GroupSettings settings) {
    check(settings.dataDir(), settings);
  }

  private void check(Path directory, GroupSettings settings) {
    if (isRecovering()) {
      throw new InvalidArgumentException(
          "the recovery of the replica in "
              + directory
              + " was interrupted; repeat the recovery before starting the replica. The directory"
              + " holds "
              + words(cluster(), replica()));
    }
    compare(directory, settings);
    if (properties.containsKey(FENCED_BY)) {
      throw fenced(properties.getProperty(FENCED_BY));
    }
  }

  /** Whether the directory was made or last started as that of a group of one. */
  public boolean isAlone() {
    return replica().equals(properties.getProperty(MEMBERS));
  }

  /** Whether the replica is the only voter of its group, or is about to found one. */
  public boolean holdsGroupOfOne() {
    Path directory = file.toAbsolutePath().resolveSibling(".").normalize();
    try {
      Set<String> voters = StoredMembers.read(DataDirectory.log(directory, cluster())).keySet();
      return voters.isEmpty()
          ? isAlone()
          : voters.equals(Set.of(replica())) && (isAlone() || isAdmitted());
    } catch (IOException e) {
      throw DataDirectory.unusable(directory, e);
    }
  }

  /** The host on which a start without an id keeps the name of the replica; mostly null. */
  public @Nullable String host() {
    return properties.getProperty(HOST);
  }

  /** Addresses of the group that has called this replica at its first start; mostly none. */
  public List<String> calledBy() {
    String addresses = properties.getProperty(CALLED_BY);
    return addresses == null ? List.of() : List.of(addresses.split(" ", -1));
  }

  /** The id of the history in this directory; null until the replica has applied it. */
  public @Nullable UUID history() {
    return history;
  }

  /**
   * Notes the history of the store, durably: a store that does not fsync may forget it in a crash,
   * while the log stays.
   *
   * @throws StoreCorruptException if the directory has another one
   */
  public void noteHistory(CheckpointableStore store) {
    UUID id = Lineage.of(store).current().map(Lineage.History::id).orElse(null);
    if (id == null || id.equals(history)) {
      return;
    }
    if (history != null) {
      throw new StoreCorruptException(
          file
              + " belongs to history "
              + history
              + ", but the store belongs to history "
              + id
              + ": the directory holds files of two groups. Move the directory away and start"
              + " the replica again to fetch a copy of the data from the other replicas",
          null);
    }
    properties.setProperty(HISTORY, id.toString());
    store();
    history = id;
  }

  /** How many empty seeds have formed the cluster; 0 after {@link #endFounding}. */
  public int founders() {
    return Integer.parseInt(properties.getProperty(FOUNDERS, "0"));
  }

  /** Notes durably that the cluster waits for no further voter. */
  public synchronized void endFounding() {
    if (properties.remove(FOUNDERS) != null) {
      store();
    }
  }

  /** See {@link RecentChecksums#ownUpTo}. */
  public long ownUpTo() {
    String index = properties.getProperty(COPIED_AFTER, String.valueOf(RecentChecksums.ALL));
    return isAdmitted() ? Long.parseLong(index) : RecentChecksums.NONE;
  }

  /** Records that index durably. */
  public synchronized void setOwnUpTo(long index) {
    if (index == RecentChecksums.ALL) {
      properties.remove(COPIED_AFTER);
    } else {
      properties.setProperty(COPIED_AFTER, String.valueOf(index));
    }
    store();
  }

  /** Refuses all later starts, until a recovery. */
  public void fence(String caller) {
    properties.setProperty(FENCED_BY, caller);
    store();
  }

  /** Tells the owner why this replica does not run. */
  public StoreFailedException fenced(String caller) {
    return new StoreFailedException(
        "replica "
            + replica()
            + " has stopped to prevent a split brain: it was started standalone, but replica "
            + caller
            + " lists "
            + replica()
            + " as a member of another group. Its writes, if it has any, are kept in "
            + file.getParent()
            + "; read them with 'kv export --dir'. To join the other group, move the directory away"
            + " and start the replica again. To keep the replica as a group of its own, run"
            + " 'kv recover'",
        null);
  }

  /** The name of the replica. */
  public String replica() {
    return properties.getProperty(REPLICA);
  }

  /** The name of its cluster. */
  public String cluster() {
    return properties.getProperty(CLUSTER);
  }

  /** The name of the cluster before the recovery that is under way; the present one if none is. */
  public String recovers() {
    return properties.getProperty(RECOVERS, cluster());
  }

  /** From now on it is the only member of this cluster, and does not start until the end. */
  public void beginRecovery(String cluster) {
    beginRecovery(cluster, replica());
  }

  /** The same for the node with this id, which may have copied the directory from another one. */
  public void beginRecovery(String cluster, String replica) {
    properties.setProperty(REPLICA, replica);
    properties.setProperty(RECOVERS, recovers());
    properties.setProperty(CLUSTER, cluster);
    properties.setProperty(MEMBERS, replica());
    List.of(BEGAN_WITH, FOUNDERS, JOINS_BEHIND, HISTORY, CALLED_BY, FENCED_BY)
        .forEach(properties::remove);
    store();
  }

  /** Whether a recovery has begun and not ended. */
  public boolean isRecovering() {
    return properties.containsKey(RECOVERS);
  }

  /** From now on it may start. */
  public void endRecovery() {
    properties.remove(RECOVERS);
    store();
  }

  /** The names of all members of the group, this replica included. */
  public Set<String> members() {
    return members;
  }

  @Override
  public Incarnation start() {
    return Incarnation.parse(properties.getProperty(START));
  }

  @Override
  public boolean isAdmitted() {
    return isAdmitted(properties);
  }

  private static boolean isAdmitted(Properties properties) {
    return Boolean.parseBoolean(properties.getProperty(REMEMBERS, "true"));
  }

  @Override
  public boolean isAfterRemoval() {
    return Files.exists(file.resolveSibling(GroupFolder.REMOVED));
  }

  @Override
  public long votesAbove() {
    return Long.parseLong(properties.getProperty(VOTES_ABOVE, "0"));
  }

  @Override
  public Set<Incarnation> beganWith() {
    return Set.copyOf(starts(BEGAN_WITH));
  }

  @Override
  public List<Incarnation> earlierStarts() {
    return starts(EARLIER);
  }

  private List<Incarnation> starts(String key) {
    String text = properties.getProperty(key, "");
    return text.isEmpty()
        ? List.of()
        : Stream.of(text.split(" ", -1)).map(Incarnation::parse).toList();
  }

  /* An earlier release leaves the line when it remembers or forgets. */
  @Override
  public Optional<LogPosition> joinsBehind() {
    String[] words = properties.getProperty(JOINS_BEHIND, "").split(" ", -1);
    return isAdmitted() || words.length != 3 || Long.parseLong(words[0]) != start().made()
        ? Optional.empty()
        : Optional.of(new LogPosition(Long.parseLong(words[1]), Long.parseLong(words[2])));
  }

  @Override
  public synchronized void joinBehind(LogPosition committed) {
    properties.setProperty(
        JOINS_BEHIND, start().made() + " " + committed.term() + " " + committed.index());
    store();
  }

  @Override
  public synchronized void begin(Set<Incarnation> others) {
    properties.setProperty(
        BEGAN_WITH, others.stream().map(Incarnation::toString).collect(Collectors.joining(" ")));
    remember(0);
  }

  @Override
  public synchronized void forget(Scheduler scheduler) {
    properties.setProperty(REMEMBERS, "false");
    properties.setProperty(OLDER_COPY, "true");
    List.of(START, EARLIER, JOINS_BEHIND).forEach(properties::remove);
    countStart(scheduler);
    store();
  }

  @Override
  public synchronized boolean isOlderCopy() {
    return properties.containsKey(OLDER_COPY);
  }

  @Override
  public synchronized void remember(long votesAbove) {
    List.of(OLDER_COPY, JOINS_BEHIND).forEach(properties::remove);
    if (votesAbove > 0) { // the group has run without this directory
      properties.setProperty(COPIED_AFTER, String.valueOf(RecentChecksums.NONE));
    }
    properties.setProperty(REMEMBERS, "true");
    properties.setProperty(VOTES_ABOVE, String.valueOf(votesAbove));
    store();
  }

  private void countStart(Scheduler scheduler) {
    String last = properties.getProperty(START);
    long made = last == null ? scheduler.epochMillis() : Incarnation.parse(last).made();
    long number = last == null ? 1 : Incarnation.parse(last).number() + 1;
    Incarnation now = new Incarnation(made, number, scheduler.uuid().getLeastSignificantBits());
    if (last != null) {
      properties.setProperty(
          EARLIER,
          Stream.concat(Stream.of(last), earlierStarts().stream().map(Incarnation::toString))
              .limit(MAX_EARLIER)
              .collect(Collectors.joining(" ")));
    }
    properties.setProperty(START, now.toString());
  }

  private void store() {
    try {
      write();
    } catch (IOException e) {
      throw new StoreFailedException(file + " cannot be written: " + DiskError.reason(e), e);
    }
  }

  private synchronized void write() throws IOException {
    StringWriter text = new StringWriter();
    properties.store(text, null);
    String lines = text.toString();
    DurableFiles.replace(file, (checksumLine(lines) + lines).getBytes(StandardCharsets.UTF_8));
  }

  private static String checksumLine(String lines) {
    CRC32C crc = new CRC32C();
    crc.update(lines.getBytes(StandardCharsets.UTF_8));
    return CHECKSUM + HexFormat.of().toHexDigits((int) crc.getValue()) + "\n";
  }

  /* Without a checksum, only a cut within a line shows. */
  private static boolean isWhole(String text) {
    return text.startsWith(CHECKSUM)
        ? text.startsWith(checksumLine(text.substring(text.indexOf('\n') + 1)))
        : text.endsWith("\n");
  }

  private void compare(Path directory, GroupSettings settings) {
    boolean isOfCluster = cluster().equals(settings.cluster());
    if (!isOfCluster || !replica().equals(settings.self().id())) {
      throw new InvalidArgumentException(
          directory
              + " holds the data of "
              + words(cluster(), replica())
              + ", but this node is configured as "
              + words(settings.cluster(), settings.self().id())
              + ": check dataDir, peer and cluster"
              + (isOfCluster && settings.bootstrap() == Bootstrap.SEEDS
                  ? adviceOnId(settings)
                  : ""));
    }
  }

  private String adviceOnId(GroupSettings settings) {
    return settings.node().startup().hostId() == null && (host() != null || holdsGroupOfOne())
        ? ". To keep using this directory, leave the id out, or set it to " + replica()
        : ". If this is that replica, perhaps under a new host name, set the id to "
            + replica()
            + ". If the directory is a copy, move it away";
  }

  private static void compareMembers(
      Path directory, Properties found, String replica, Set<String> members, Set<String> stored) {
    // The members may have changed since, by the log; a start may name either.
    String known = found.getProperty(MEMBERS, text(stored));
    if (!known.isEmpty()
        && !known.equals(text(members))
        && !(stored.equals(members) && (members.size() > 1 || isAdmitted(found)))) {
      throw new InvalidArgumentException(
          "replica "
              + replica
              + " in "
              + directory
              + " belongs to the group of "
              + known.replace(" ", ", ")
              + ", but is now configured with "
              + text(members).replace(" ", ", ")
              + ". A restart cannot change the members of a group. In place of group(...), give"
              + " every replica seeds(...) with the addresses of all, and start the new ones on"
              + " empty directories. After a restore or a recovery, stop the old cluster first");
    }
  }

  private static String words(String cluster, String replica) {
    return "replica " + replica + " of cluster " + cluster;
  }

  private static String text(Set<String> members) {
    return String.join(" ", new TreeSet<>(members));
  }

  private static void read(Path file, Properties properties) throws IOException {
    try {
      String text = Files.readString(file);
      if (!isWhole(text)) {
        throw unreadable(file, null);
      }
      properties.load(new StringReader(text));
      if (properties.containsKey(START)) {
        Incarnation.parse(properties.getProperty(START));
      }
      ReplicaIdentity read = new ReplicaIdentity(file, properties, Set.of());
      var _ = read.votesAbove();
      Set<Incarnation> _ = read.beganWith();
      int _ = read.founders();
      long _ = read.ownUpTo();
      var _ = read.earlierStarts();
      var _ = read.joinsBehind();
    } catch (IllegalArgumentException | CharacterCodingException e) {
      throw unreadable(file, e);
    }
    if (!properties.containsKey(CLUSTER) || !properties.containsKey(REPLICA)) {
      throw unreadable(file, null);
    }
  }

  private static StoreCorruptException unreadable(Path file, @Nullable Throwable cause) {
    return new StoreCorruptException(
        file
            + " is truncated, modified or missing, so it does not identify the replica; move the"
            + " directory away and start the replica again to fetch a copy of the data from the"
            + " other replicas",
        cause);
  }
}
