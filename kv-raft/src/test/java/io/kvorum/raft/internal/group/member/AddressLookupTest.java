// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.member;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.raft.internal.runtime.Scheduler;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Test;

final class AddressLookupTest {

  /** What the user's code does wrong with one name does not keep the others from being found. */
  @Test
  void findsWhatItCanAndAsksAgain() {
    Map<String, Optional<String>> known = new ConcurrentHashMap<>();
    known.put("n2", Optional.of("host:2"));
    known.put("n3", Optional.of("nonsense"));
    known.put("n4", Optional.empty());
    Map<String, String> found = new ConcurrentHashMap<>();
    try (AddressLookup lookup =
        new AddressLookup(
            "n1", known::get, () -> Set.of("n2", "n3", "n4", "n5"), found::put, Scheduler.SYSTEM)) {
      lookup.start();
      await().untilAsserted(() -> assertThat(found).containsOnly(Map.entry("n2", "host:2")));
      known.put("n3", Optional.of("host:3"));
      known.put("n4", Optional.of("host:4"));
      known.put("n5", Optional.of("host:5"));
      await().untilAsserted(() -> assertThat(found).hasSize(4).containsEntry("n5", "host:5"));
    }
  }
}
