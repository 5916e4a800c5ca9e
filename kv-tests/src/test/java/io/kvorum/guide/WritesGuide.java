// SPDX-License-Identifier: Apache-2.0
package io.kvorum.guide;

import io.kvorum.api.Codec;
import io.kvorum.api.Commit;
import io.kvorum.api.ConflictException;
import io.kvorum.api.KvMap;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.RequestOutcome;
import io.kvorum.api.TryLaterException;
import io.kvorum.api.Update;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/** The code of the writes, errors and threads in docs/guide/calls.md. */
final class WritesGuide {

  private final ReplicatedKv kv;

  WritesGuide(ReplicatedKv kv) {
    this.kv = kv;
  }

  // guide: together
  /** Readers see both new prices or neither. */
  Commit reprice(long tea, long coffee) {
    KvMap<String, Long> prices = kv.map("prices/", Codec.utf8(), Codec.int64());
    return prices.putAll(Map.of("tea", tea, "coffee", coffee));
  }

  // guide ends

  // guide: updates
  /** Registers a name and counts it, both or neither; false if the name is taken. */
  boolean register(String name, String email) {
    Codec<String> text = Codec.utf8();
    Update claim = Update.putIfAbsent(text.encode("emails/" + name), text.encode(email));
    Update count = Update.add(text.encode("registered"), 1); // the key of a Counter
    return kv.write(List.of(), List.of(claim, count)).isApplied();
  }

  // guide ends

  // guide: errors
  /** Whether the value was written; false if it was not and never will be. */
  boolean save(String name, String email) {
    KvMap<String, String> emails = kv.map("emails/", Codec.utf8(), Codec.utf8());
    try {
      emails.put(name, email);
      return true;
    } catch (TryLaterException | ConflictException e) {
      return false; // nothing was written
    } catch (OutcomeUnknownException e) {
      return wasCommitted(e);
    }
  }

  /** Finds the outcome of a write. Throws the same exception if the outcome stays unknown. */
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

  // guide: async
  /** Mails a user, if there is one, without blocking the caller. */
  CompletableFuture<Void> greet(String name, Consumer<String> mail, Executor own) {
    KvMap<String, String> emails = kv.map("emails/", Codec.utf8(), Codec.utf8());
    return emails
        .getAsync(name)
        .thenAcceptAsync(to -> Optional.ofNullable(to).ifPresent(mail), own);
  }
  // guide ends
}
