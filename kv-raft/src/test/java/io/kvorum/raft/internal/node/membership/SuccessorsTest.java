// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.membership;

import static io.kvorum.raft.internal.node.membership.Successors.ENTRIES_UNDER_WAY;
import static io.kvorum.raft.internal.node.membership.Successors.WARM_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.internal.node.membership.Successors.Candidate;
import java.util.List;
import org.junit.jupiter.api.Test;

final class SuccessorsTest {

  private static final Candidate OLD = new Candidate("old", 3, 100 * WARM_MILLIS);

  private static String best(Candidate... all) {
    return Successors.best(List.of(all)).orElse("nobody");
  }

  @Test
  void aNodeThatHasJustStartedIsSpared() {
    assertThat(best(new Candidate("cold", 0, WARM_MILLIS - 1), OLD)).isEqualTo("old");
    assertThat(best(new Candidate("a", 0, 1_000), new Candidate("b", 0, 9_000))).isEqualTo("b");
  }

  @Test
  void aWarmNodeThatTheDeploymentHasPassedIsPreferred() {
    Candidate restarted = new Candidate("restarted", 9, WARM_MILLIS);
    assertThat(best(OLD, restarted)).isEqualTo("restarted");
    assertThat(best(new Candidate("just started", 0, 0), restarted)).isEqualTo("restarted");
  }

  @Test
  void aNodeThatLagsIsLeftOutWhateverItsAge() {
    Candidate lags = new Candidate("lags", ENTRIES_UNDER_WAY + 1, WARM_MILLIS);
    assertThat(best(lags, new Candidate("cold", 0, 1))).isEqualTo("cold");
    assertThat(best(lags)).isEqualTo("lags");
    assertThat(best()).isEqualTo("nobody");
  }
}
