// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.owners;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.Mutation;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.WriteConflictException;
import io.kvorum.fsm.interpret.OwnerRecords;
import io.kvorum.fsm.interpret.OwnerRecords.Stored;
import io.kvorum.fsm.interpret.ReadKeys;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.client.group.GroupClient;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Waiting;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The entries of one store, for one call. Its reads need no leader, and may be stale unless they
 * follow {@link #confirm}.
 *
 * @param store the first byte of the paths
 */
record StoredOwners(GroupClient group, byte store, Deadline deadline) {

  /** No text has it. */
  private static final byte ONE_KEY = (byte) 0xFF;

  /** Waits until the reads show all acknowledged changes. Returns the timestamp of the last one. */
  long confirm(Deadline until) {
    Long _ =
        Waiting.until(
            until,
            group.timestamps().find(ReadKeys.all(), ReadOptions.linearizable(), until),
            UnavailableException::new);
    return OwnerRecords.head(group.store(deadline)).changedAt();
  }

  /** The entry for the same keys. */
  @Nullable OwnerEntry of(OwnerEntry owner) {
    Stored stored = OwnerRecords.at(group.store(deadline), pathOf(owner));
    return stored == null ? null : toEntry(stored);
  }

  /** The entries that have a key, the widest first. */
  Stream<OwnerEntry> holding(byte[] key) {
    return OwnerRecords.above(group.store(deadline), pathOf(key, true)).stream()
        .map(StoredOwners::toEntry)
        .filter(entry -> entry.keys().contains(key));
  }

  /** The entries within a prefix, except for a map of that very prefix. Read page by page. */
  Stream<OwnerEntry> within(byte[] prefix) {
    byte[] path = pathOf(prefix, false);
    return Stream.iterate(
            page(path, path),
            page -> !page.isEmpty(),
            page -> page.size() < OwnerRecords.PAGE ? List.of() : page(path, page.getLast().path()))
        .flatMap(List::stream)
        .map(StoredOwners::toEntry);
  }

  private List<Stored> page(byte[] path, byte[] behind) {
    return OwnerRecords.below(group.store(deadline), path, behind);
  }

  /** Writes entries; false if one that nests with them has changed after {@code seen}. */
  boolean put(long seen, List<OwnerEntry> entries) {
    List<Mutation> puts =
        entries.stream().<Mutation>map(one -> Mutation.put(pathOf(one), one.encode())).toList();
    return change(
        new Request.ChangeOwners(seen, puts, entries.stream().anyMatch(OwnerEntry::isLeaving)));
  }

  /** Deletes entries, on the condition of {@link #put}. */
  boolean delete(long seen, List<OwnerEntry> entries) {
    List<Mutation> deletes =
        entries.stream().<Mutation>map(one -> Mutation.delete(pathOf(one))).toList();
    return change(new Request.ChangeOwners(seen, deletes, false));
  }

  private boolean change(Request.ChangeOwners request) {
    try {
      var _ = group.writes().submit(request, Commands.request(request), deadline).await();
      return true;
    } catch (WriteConflictException changed) {
      return false;
    } catch (OutcomeUnknownException e) { // the caller would take the outcome for its write's
      throw new UnavailableException("the group did not answer; nothing was written", e);
    }
  }

  private byte[] pathOf(OwnerEntry entry) {
    return pathOf(entry.name(), entry.hasOneKey());
  }

  private byte[] pathOf(byte[] name, boolean isOneKey) {
    ByteBuffer path = ByteBuffer.allocate(name.length + (isOneKey ? 2 : 1)).put(store).put(name);
    return (isOneKey ? path.put(ONE_KEY) : path).array();
  }

  private static OwnerEntry toEntry(Stored stored) {
    byte[] path = stored.path();
    int end = path[path.length - 1] == ONE_KEY ? path.length - 1 : path.length;
    return OwnerEntry.decode(
        new String(path, 1, end - 1, UTF_8), stored.changedAt(), stored.entry());
  }
}
