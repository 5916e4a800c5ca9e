// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.internal.runtime.ManualClock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class AddressSourcesTest {

  private final ManualClock clock = new ManualClock();
  private final List<String> used = new ArrayList<>();
  private final AddressSources sources =
      new AddressSources((member, address) -> used.add(address), clock.scheduler());

  @Test
  void announcementsDoNotDisturbALookupThatKeepsAnswering() {
    for (int second = 0; second < 20; second++) {
      sources.lookedUp("n2", "registry:1");
      sources.announced("n2", "own:1");
      clock.advance(Duration.ofSeconds(1));
    }
    assertThat(used).containsOnly("registry:1");
  }

  @Test
  void theLastAnnouncementCountsOnceTheLookupIsSilent() {
    sources.lookedUp("n2", "registry:1");
    sources.announced("n2", "own:1");
    sources.announced("n2", "own:2");
    clock.advance(Duration.ofSeconds(3));
    sources.announced("n2", "own:3");
    assertThat(used).containsExactly("registry:1", "own:2", "own:3");
  }
}
