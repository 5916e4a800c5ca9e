// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.tpcc;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/** The random distributions of rows and inputs. Not thread-safe. */
final class RandomValues {

  private static final List<String> SYLLABLES =
      List.of("BAR", "OUGHT", "ABLE", "PRI", "PRES", "ESE", "ANTI", "CALLY", "ATION", "EING");

  /* Different shifts keep the most frequent names from also being the most requested. */
  private static final int LOAD_SHIFT = 41;
  private static final int RUN_SHIFT = 123;

  private final Scale scale;
  private final SplittableRandom random;

  RandomValues(Scale scale, long seed) {
    this.scale = scale;
    this.random = new SplittableRandom(seed);
  }

  /** Both bounds are inclusive. */
  int uniform(int min, int max) {
    return random.nextInt(min, max + 1);
  }

  boolean chance(int percent) {
    return random.nextInt(100) < percent;
  }

  int item() {
    return 1 + nonUniform(8_191, RUN_SHIFT, scale.items());
  }

  int customer() {
    return 1 + nonUniform(1_023, RUN_SHIFT, scale.customers());
  }

  String requestedLastName() {
    return lastName(nonUniform(255, RUN_SHIFT, scale.lastNames()));
  }

  /** The first customers of a district cover all names, so each lookup finds one. */
  String lastNameOf(int customer) {
    int names = scale.lastNames();
    return lastName(customer <= names ? customer - 1 : nonUniform(255, LOAD_SHIFT, names));
  }

  String letters(int minLength, int maxLength) {
    StringBuilder text = new StringBuilder(maxLength);
    for (int left = uniform(minLength, maxLength); left > 0; left--) {
      text.append((char) uniform('a', 'z'));
    }
    return text.toString();
  }

  /** Returns the numbers from 1 to {@code count} in random order. */
  List<Integer> permutation(int count) {
    List<Integer> numbers = new ArrayList<>(IntStream.rangeClosed(1, count).boxed().toList());
    Collections.shuffle(numbers, new Random(random.nextLong()));
    return numbers;
  }

  /** TPC-C's NURand, from 0 to {@code count - 1}. */
  private int nonUniform(int mask, int shift, int count) {
    return ((uniform(0, mask) | random.nextInt(count)) + shift) % count;
  }

  private static String lastName(int number) {
    return SYLLABLES.get(number / 100)
        + SYLLABLES.get(number / 10 % 10)
        + SYLLABLES.get(number % 10);
  }
}
