// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.table;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class RepeatedNumbersTest {

  @Test
  void thePassesFindEachRepeatedNumberOnceHoweverFewFit() {
    Random random = new Random(1);
    for (int round = 0; round < 300; round++) {
      List<Long> numbers = new ArrayList<>();
      random.longs(random.nextInt(80), 0, 1 + random.nextInt(150)).forEach(numbers::add);
      numbers.addAll(Collections.nCopies(random.nextInt(3), Long.MIN_VALUE));
      numbers.addAll(Collections.nCopies(random.nextInt(3), Long.MAX_VALUE));
      Collections.shuffle(numbers, random);

      RepeatedNumbers search = new RepeatedNumbers(8 << random.nextInt(3), 1 + random.nextInt(5));
      List<Long> found = new ArrayList<>();
      for (int passes = 0; search.needsPass(); passes++) {
        assertThat(passes).isLessThanOrEqualTo(numbers.size());
        numbers.forEach(search::add);
        Arrays.stream(search.endPass()).forEach(found::add);
      }

      assertThat(found)
          .isEqualTo(
              numbers.stream()
                  .filter(number -> Collections.frequency(numbers, number) > 1)
                  .distinct()
                  .sorted()
                  .toList());
    }
  }
}
