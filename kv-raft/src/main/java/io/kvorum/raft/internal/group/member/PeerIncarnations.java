// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.member;

import io.kvorum.api.StoreFailedException;
import io.kvorum.store.DurableFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The newest start that this replica has seen of each other replica, in the file {@code PEERS}.
 * Each has a line {@code id start address}, followed by the word {@code moved} once the address has
 * changed or differs from the group's address for that replica. Thread-safe.
 */
public final class PeerIncarnations {

  static final String FILE = "PEERS";
  private static final String MOVED = "moved";

  /* The newest start, and where the replica said that it is reached. */
  private record Seen(Incarnation start, String address, boolean moved) {

    static Seen parse(String[] words) {
      return new Seen(
          Incarnation.parse(words[1]), words[2], words.length > 3 && words[3].equals(MOVED));
    }

    @Override
    public String toString() {
      return start + " " + address + (moved ? " " + MOVED : "");
    }
  }

  private final Path file;

  // guarded by this
  private final Map<String, Seen> newest = new TreeMap<>();
  private final Map<String, Incarnation> newcomers = new TreeMap<>();

  private PeerIncarnations(Path file) {
    this.file = file;
  }

  /** Reads the records of a data directory; a new directory has none. */
  public static PeerIncarnations open(Path directory) throws IOException {
    PeerIncarnations opened = new PeerIncarnations(directory.resolve(FILE));
    if (Files.exists(opened.file)) {
      for (String line : Files.readAllLines(opened.file)) {
        String[] words = line.split(" ", -1);
        try {
          opened.newest.put(words[0], Seen.parse(words));
        } catch (IllegalArgumentException | ArrayIndexOutOfBoundsException e) {
          throw new IOException(opened.file + " is damaged: delete it", e);
        }
      }
    }
    return opened;
  }

  /** Removes the records of a data directory that is not open. */
  public static void forget(Path directory) throws IOException {
    var _ = Files.deleteIfExists(directory.resolve(FILE));
    DurableFiles.sync(directory);
  }

  /** The starts of the replicas that greeted this replica while they were not admitted, by name. */
  synchronized Map<String, Incarnation> newcomers() {
    return Map.copyOf(newcomers);
  }

  /** Whether this start, as text, is the newest with which the replica has greeted this one. */
  public synchronized boolean hasMet(String replica, String start) {
    Seen seen = newest.get(replica);
    return seen != null && seen.start().toString().equals(start);
  }

  /** All replicas that have ever greeted this replica. */
  synchronized Set<String> names() {
    return Set.copyOf(newest.keySet());
  }

  /** The address of each replica that has moved, by name: the settings may name the old address. */
  public synchronized Map<String, String> moved() {
    return newest.entrySet().stream()
        .filter(replica -> replica.getValue().moved())
        .collect(Collectors.toMap(Map.Entry::getKey, replica -> replica.getValue().address()));
  }

  /** See {@link Handshake#addressBeforeMove}; the arguments are those of {@link #meet}. */
  synchronized Optional<String> addressBeforeMove(
      String replica, Incarnation start, String address, @Nullable String inGroup) {
    Seen known = newest.get(replica);
    if (known == null) {
      return Optional.ofNullable(inGroup).filter(old -> !old.equals(address));
    }
    String old = inGroup == null || inGroup.equals(address) ? known.address() : inGroup;
    boolean stays = old.equals(address) && start.made() == known.start().made();
    return stays || start.equals(known.start()) ? Optional.empty() : Optional.of(old);
  }

  /**
   * Meets a replica that has started; durable on return.
   *
   * @param earlier the starts that its directory has had before
   * @param isAdmitted whether the replica believes that its directory holds all its promises
   * @param address where it is reached
   * @param inGroup its address in the group; null if it is no member yet
   * @return whether the replica is mistaken: a later start was seen
   */
  public synchronized boolean meet(
      String replica,
      Incarnation start,
      List<Incarnation> earlier,
      boolean isAdmitted,
      String address,
      @Nullable String inGroup) {
    Seen known = newest.get(replica);
    if (isAdmitted) {
      newcomers.remove(replica);
    } else {
      newcomers.put(replica, start);
    }
    if (known != null && start.equals(known.start())) {
      return false;
    }
    if (isAdmitted && known != null && known.start().outdates(start, earlier)) {
      return true;
    }
    boolean moved =
        (known != null && (known.moved() || !known.address().equals(address)))
            || (inGroup != null && !inGroup.equals(address));
    newest.put(replica, new Seen(start, address, moved));
    StringBuilder text = new StringBuilder();
    newest.forEach((id, seen) -> text.append(id).append(' ').append(seen).append('\n'));
    try {
      DurableFiles.replace(file, text.toString().getBytes(StandardCharsets.UTF_8));
    } catch (IOException e) {
      throw new StoreFailedException(file + " cannot be written", new UncheckedIOException(e));
    }
    return false;
  }
}
