// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.contract;

import java.util.ArrayList;
import java.util.List;

/**
 * All promises of {@link io.kvorum.api.ReplicatedKv} that a working group can demonstrate.
 *
 * <pre>{@code
 * for (KvPromise promise : ReplicatedKvContract.promises()) {
 *   String words = promise.words();
 *   tests.add(dynamicTest(words, () -> promise.check(replicas(cluster), words + "/")));
 * }
 * }</pre>
 */
public final class ReplicatedKvContract {

  private ReplicatedKvContract() {}

  /** Returns the promises; each may be checked on its own, in any order. */
  public static List<KvPromise> promises() {
    List<KvPromise> promises = new ArrayList<>(WritePromises.all());
    promises.addAll(ReadPromises.all());
    promises.addAll(StatePromises.all());
    promises.addAll(MapPromises.all());
    promises.addAll(ExpiryPromises.all());
    promises.addAll(UpdatePromises.all());
    promises.addAll(MirrorPromises.all());
    promises.addAll(LockPromises.all());
    promises.addAll(LargePromises.all());
    promises.addAll(WatchPromises.all());
    promises.addAll(OutcomePromises.all());
    return promises;
  }
}
