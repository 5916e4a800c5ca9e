// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.text;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.Change;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.Mutation;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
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

  @Test
  void noValueOfTheApiPrintsTheIdOfASession() {
    byte[] key = "kvorum.session/id/secret".getBytes(UTF_8);
    String shown = HexFormat.of().formatHex("kvorum.session/id/".getBytes(UTF_8));
    assertThat(
            List.of(
                new KeyValue(key, key),
                KeyRange.from(key),
                Mutation.put(key, key),
                Mutation.delete(key),
                new Change.Put(key, key, 0),
                new Change.PutLarge(key, 1, 0),
                new Change.Delete(key),
                new Change.DeletePrefix(key, null)))
        .allSatisfy(value -> assertThat(value.toString()).contains(shown + "..."));
  }
}
