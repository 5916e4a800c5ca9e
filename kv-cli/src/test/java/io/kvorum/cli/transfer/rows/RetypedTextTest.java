// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.rows;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("locales")
final class RetypedTextTest {

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          007                     | 7
          +4755501                | 4755501
          1.250                   | 1250
          4.50                    | 4,5
          (5)                     | -5
          12E3                    | 1.20E+04
          4111111111111111        | 4111111111111110
          0.123456789012          | 0.123456789
          10%                     | 10.00%
          10.6%                   | 11%
          10%                     | 0.1
          $4.567                  | $4.57
          1 1/2                   | 1.5
          true                    | WAHR
          1/2                     | 02-Jan
          1/2                     | 01/02/27
          1.3                     | 01. Mrz
          2-10                    | 02-oct.
          12/2027                 | dic-27
          2027-03                 | 03/01/27
          2030-01-02              | 47485
          2030-01-02              | 02.01.2030
          March 5, 2030           | 5-Mar-30
          2030-01-02T15:04:05     | 1/2/2030 3:04 PM
          1/2 10:00               | 01/02/27 10:00 AM
          2030-01-02 12:30:15.123 | 30:15.1
          12:30                   | 0.520833333
          0:30                    | 12:30:00 AM
          25:00                   | 25:00:00
          5 pm                    | 17:00
          """)
  void aSpreadsheetCanMakeIt(String stored, String saved) {
    assertThat(RetypedText.isMadeOf(stored, saved)).isTrue();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          555-0100     | 555-0199
          555-0100     | 5550100
          0150         | 0151
          0150         | 151
          -5           | 5
          4.50         | 5
          0.6          | 0.25
          10%          | 11%
          true         | false
          2027-03-01   | 2027-04-15
          2027-03-01   | 2027-01-03
          2027-03-01   | 4/15/2027
          2027-03-01   | 2027-03
          2027-03-01   | 2027-03-01 10:30
          2030-01-02   | 47486
          9:30         | 10:30
          9:30         | 9:30:15
          12:30:15.5   | 7
          12:30:15.5   | 9:45
          1.2          | 1.2.1
          1.2.9        | 1.2.10
          1/2          | 1/10
          1/2          | 1 cup
          1/2          | 02-Mar
          10-12        | 12 yrs
          10-12        | 10-12 yrs
          2.10         | Rev 10
          1.10         | INV-10
          5            | 5-Jan
          """)
  void onlyAnEditCanMakeIt(String stored, String saved) {
    assertThat(RetypedText.isMadeOf(stored, saved)).isFalse();
  }

  @Test
  void anyTwoTextsGetAnAnswer() {
    List<String> pieces =
        List.of(
            "0", "1", "12", "2030", "99999", "E", "E+999", ".", ",", "-", "/", ":", " ", "%", "(",
            ")", "Mar", "PM");
    Random random = new Random(1);
    for (int i = 0; i < 20_000; i++) {
      String stored = text(pieces, random);
      String saved = text(pieces, random);
      assertThatCode(() -> RetypedText.isMadeOf(stored, saved))
          .as("%s and %s", stored, saved)
          .doesNotThrowAnyException();
    }
  }

  private static String text(List<String> pieces, Random random) {
    return random
        .ints(random.nextInt(1, 6), 0, pieces.size())
        .mapToObj(pieces::get)
        .collect(Collectors.joining());
  }
}
