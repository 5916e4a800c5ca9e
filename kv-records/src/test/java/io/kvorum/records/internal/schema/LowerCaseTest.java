// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.schema;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class LowerCaseTest {

  /** The planes that have letters with a case. */
  private static IntStream points() {
    return IntStream.range(0, 0x20000);
  }

  private static int lower(int point) {
    return LowerCase.of(Character.toString(point)).codePointAt(0);
  }

  @Test
  void theMappingIsFixed() {
    assertThat(points().map(LowerCaseTest::lower).reduce(0, (hash, point) -> 31 * hash + point))
        .isEqualTo(0xbf566724);
  }

  @Test
  void itAgreesWithTheJdkOnTheLettersThatBothKnow() {
    boolean isJdkNewer = Runtime.version().feature() > 25;
    assertThat(
            points()
                .filter(point -> Character.isDefined(point) && Character.isDefined(lower(point)))
                .filter(point -> !isJdkNewer || lower(point) != point)
                .filter(
                    point -> lower(point) != Character.toLowerCase(Character.toUpperCase(point))))
        .isSubsetOf(0x130, 0x131);
  }

  @Test
  void aLetterNeverDependsOnItsNeighboursOrALanguage() {
    assertThat(LowerCase.of("\u039f\u03a3 \u03bf\u03c2")).isEqualTo("\u03bf\u03c3 \u03bf\u03c3");
    assertThat(LowerCase.of("I\u0130\u0131 \u1e9eSS")).isEqualTo("i\u0130\u0131 \u00dfss");
  }
}
