// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.data;

import io.kvorum.api.KeyValue;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.api.internal.KeyPages;
import io.kvorum.api.internal.StepLoop;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A mutation that is made only while its key has an expected value.
 *
 * @param expects gets the key's entry, or null if there is none. It runs in a transaction, so its
 *     own reads are checked too
 */
public record ConditionalWrite(Mutation mutation, Predicate<@Nullable KeyValue> expects) {

  /**
   * The end of some writes.
   *
   * @param commitTs 0 if nothing was written
   */
  public record Result(int written, long commitTs) {}

  /**
   * Makes those writes whose keys are as expected, and drops the others. It takes several commits
   * only beside keys that keep changing or expiring.
   *
   * @param check runs first in each transaction, and throws to end the writes
   */
  public static Result commit(
      ReplicatedKv kv, List<ConditionalWrite> writes, Consumer<Transaction> check) {
    List<ConditionalWrite> pending = new ArrayList<>(writes);
    Collections.reverse(pending); // where keys rise with time, the first ones expire first
    StepLoop loop = new StepLoop(kv, "a batch of writes", writes.size(), Long.MAX_VALUE);
    int written = 0;
    // A run that has read a dropped key writes nothing: a busy key would make each run conflict.
    while (!pending.isEmpty()) {
      int done =
          loop.commit((tx, step) -> {
            check.accept(tx);
            List<ConditionalWrite> leading = step.admit(pending, write -> 0);
            if (dropChanged(tx, leading)) {
              return 0;
            }
            leading.forEach(write -> write.applyTo(tx));
            return leading.size();
          });
      pending.subList(0, done).clear();
      written += done;
    }
    return new Result(written, loop.lastCommitTs());
  }

  /** Makes all writes in one commit, whatever their keys hold, unless the check throws. */
  public static Result force(
      ReplicatedKv kv, List<ConditionalWrite> writes, Consumer<Transaction> check) {
    long[] commitTs = {0};
    kv.transact(tx -> {
      check.accept(tx);
      writes.forEach(write -> write.applyTo(tx));
      tx.onCommit(commit -> commitTs[0] = commit.timestamp());
      return true;
    });
    return new Result(writes.size(), commitTs[0]);
  }

  private static boolean dropChanged(Transaction tx, List<ConditionalWrite> pending) {
    List<ConditionalWrite> kept = new ArrayList<>();
    KeyPages.forEach(
        tx,
        pending.stream().map(write -> write.mutation.key()).toList(),
        (stored, i) -> {
          if (pending.get(i).expects.test(stored)) {
            kept.add(pending.get(i));
          }
        });
    boolean hasDropped = kept.size() < pending.size();
    pending.clear();
    pending.addAll(kept);
    return hasDropped;
  }

  private void applyTo(Transaction tx) {
    if (!(mutation instanceof Mutation.Put put)) {
      tx.delete(mutation.key());
    } else if (put.timeToLiveMillis() != 0) {
      tx.put(put.key(), put.value(), Duration.ofMillis(put.timeToLiveMillis()));
    } else {
      tx.put(put.key(), put.value(), put.expireAt());
    }
  }
}
