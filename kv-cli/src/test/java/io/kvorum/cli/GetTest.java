// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.FreePorts;
import org.junit.jupiter.api.Test;

class GetTest {

  @Test
  void aMemberThatIsDownIsNoAbsentKey() {
    Run run = Run.of("get", "k", "--at=127.0.0.1:" + FreePorts.choose(1).get(0));
    assertThat(run.err()).contains("does not answer").doesNotContain("--timeout");
    assertThat(run.code()).isEqualTo(2);
  }
}
