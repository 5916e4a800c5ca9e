// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class MapPrefixesTest {

  @Test
  void anOverlapIsFoundOnceInEitherOrder() {
    MapPrefixes prefixes = new MapPrefixes();

    assertThat(prefixes.nestedWith("users/")).isNull();
    assertThat(prefixes.nestedWith("users/")).isNull();
    assertThat(prefixes.nestedWith("users/byMail/")).isEqualTo("users/");
    assertThat(prefixes.nestedWith("users/byMail/")).isNull();
    assertThat(prefixes.nestedWith("jobs/new/")).isNull();
    assertThat(prefixes.nestedWith("jobs/")).isEqualTo("jobs/new/");
  }
}
