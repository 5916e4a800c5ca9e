// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm;

import io.kvorum.api.LogPosition;
import io.kvorum.api.StoreFailedException;
import io.kvorum.fsm.interpret.ExpiredLease;
import io.kvorum.fsm.interpret.Span;
import io.kvorum.fsm.wire.Command;
import io.kvorum.fsm.wire.Outcome;
import java.util.List;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * The events that a state machine reports to its replica. No method may block; an exception from
 * {@link #applied} stops the state machine.
 *
 * @hidden
 */
public interface ReplicaListener {

  /**
   * Everything up to this position can be read in the store now. Rising; called from one thread at
   * a time. Called before the futures of the entries it covers complete.
   */
  void applied(LogPosition position);

  /**
   * The durable checkpoint that this start begins with holds every entry of the Raft log and more.
   * Called before the log is opened, at most once; the log must durably have no entries when this
   * returns. Otherwise the entry after the checkpoint could never be appended.
   *
   * @throws StoreFailedException if the entries cannot be removed; the start fails
   */
  void logIsSuperseded();

  /** The state machine has stopped for good, for this reason. Called at most once. */
  void failed(Throwable first);

  /** The state machine was closed: by its owner, or by a Raft server that gave up. */
  void closed();

  /** This replica leads, and is about to put a command into the log. Called by any thread. */
  default void proposed(Command command) {}

  /** A follower has appended an entry, or reads one from its log. */
  default void appended(long index, ByteString logData) {}

  /** A command has its outcomes, which can be read after the next {@link #applied}. */
  default void carriedOut(long index, Command command, List<Outcome> outcomes) {}

  /** An fsync of the Raft log took the given time. Called by the log's writer. */
  default void logFsynced(long nanos) {}

  /**
   * This replica follows another leader than before, or the same leader again; it may lead itself.
   */
  default void leaderChanged() {}

  /** This replica leads, and Raft takes its commands from now on. */
  default void leaderReady() {}

  /** An entry has replaced the catalog of routes; the new catalog can be read in the store. */
  default void routesChanged() {}

  /**
   * Entries with these spans are about to be written to the store. May wait for the disk; an
   * exception stops the state machine.
   */
  default void spanned(List<Span> spans) {}

  /** An entry has ended a lease that was not renewed. Also called when the log is replayed. */
  default void leaseExpired(ExpiredLease lease) {}
}
