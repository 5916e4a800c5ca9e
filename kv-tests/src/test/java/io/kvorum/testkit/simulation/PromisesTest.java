// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.contract.KvPromise;
import io.kvorum.testkit.contract.ReplicatedKvContract;
import org.junit.jupiter.api.Test;

final class PromisesTest {

  @Test
  void aPromiseWhoseCheckCannotBearFaultsHasAWorkloadInTheLoad() {
    assertThat(ReplicatedKvContract.promises())
        .extracting(KvPromise::words)
        .containsAll(Promises.TIMED.keySet());
    assertThat(Mix.KINDS.stream().<Class<?>>map(Mix.Kind::type))
        .contains(Promises.class, LargeValues.class)
        .containsAll(Promises.TIMED.values());
  }
}
