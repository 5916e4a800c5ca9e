// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.contract;

import io.kvorum.api.ReplicatedKv;
import java.util.List;

/**
 * One guarantee of the store, with a check for it.
 *
 * <p>Example: {@link ReplicatedKvContract}.
 *
 * @param words a description of the guarantee
 */
public record KvPromise(String words, Check check) {

  /** Checks whether a promise is kept. */
  @FunctionalInterface
  public interface Check {

    /**
     * Throws an AssertionError if the promise is broken.
     *
     * @param replicas the group, each replica at least once; they may hold other keys, which have
     *     other prefixes
     * @param prefix the prefix of this check's keys; no key has this prefix when the check starts
     */
    void run(List<ReplicatedKv> replicas, String prefix);
  }

  /** Checks this promise. */
  public void check(List<ReplicatedKv> replicas, String prefix) {
    check.run(replicas, prefix);
  }
}
