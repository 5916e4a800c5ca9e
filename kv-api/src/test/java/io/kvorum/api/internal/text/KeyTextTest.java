// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.text;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class KeyTextTest {

  /* Findings on hot keys and the messages of conflicts name their keys this way. */
  @ParameterizedTest
  @CsvSource({
    "kvorum.session/access/secret, kvorum.session/access/...",
    "kvorum.session/user/ann/secret, kvorum.session/user/...",
    "kvorum.session/id/, kvorum.session/id/",
    "session/id/7, session/id/7"
  })
  void onlyTheKeyOfASessionIsCutBeforeItsId(String key, String shown) {
    assertThat(KeyText.of(key.getBytes(UTF_8))).isEqualTo('"' + shown + '"');
  }
}
