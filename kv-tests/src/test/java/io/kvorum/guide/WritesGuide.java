// SPDX-License-Identifier: Apache-2.0
package io.kvorum.guide;

import io.kvorum.api.Commit;
import io.kvorum.api.ConflictException;
import io.kvorum.api.Mutation;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.RequestOutcome;
import io.kvorum.api.TryLaterException;
import io.kvorum.api.Update;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** The code of docs/guide/writes-and-errors.md. */
final class WritesGuide {

  private final ReplicatedKv kv;

  WritesGuide(ReplicatedKv kv) {
    this.kv = kv;
  }

  // guide: together
  /** Renames a key: other readers see both changes or none. */
  Commit rename(byte[] from, byte[] to, byte[] value) {
    return kv.write(List.of(Mutation.put(to, value), Mutation.delete(from)));
  }

  // guide ends

  // guide: updates
  /** Registers a name and counts it, both or neither; false if the name is taken. */
  boolean register(byte[] name, byte[] user, byte[] count) {
    List<Update> updates = List.of(Update.putIfAbsent(name, user), Update.add(count, 1));
    return kv.write(List.of(), updates).isApplied();
  }

  // guide ends

  // guide: errors
  /** Whether the value was written; false if it was not and never will be. */
  boolean save(byte[] key, byte[] value) {
    try {
      kv.put(key, value);
      return true;
    } catch (TryLaterException | ConflictException e) {
      return false; // nothing was written
    } catch (OutcomeUnknownException e) {
      return wasCommitted(e);
    }
  }

  /** Settles a write in doubt. Throws the same exception if the outcome stays unknown. */
  boolean wasCommitted(OutcomeUnknownException doubt) {
    RequestOutcome outcome;
    try {
      outcome = kv.outcomeOf(doubt.requestId().orElseThrow(() -> doubt));
    } catch (TryLaterException e) {
      throw doubt; // the outage goes on: ask again later
    }
    if (outcome instanceof RequestOutcome.Forgotten) {
      throw doubt; // too late to ask: only the data can tell
    }
    return outcome instanceof RequestOutcome.Committed;
  }

  // guide ends

  // guide: expiry
  /** Remembers a login for half an hour. */
  Commit login(byte[] token, byte[] user) {
    return kv.put(token, user, Duration.ofMinutes(30));
  }

  // guide ends

  // guide: async
  /** The size of the value, without blocking the caller. */
  CompletableFuture<Integer> size(byte[] key, Executor own) {
    return kv.getAsync(key).thenApplyAsync(value -> value == null ? 0 : value.length, own);
  }
  // guide ends
}
