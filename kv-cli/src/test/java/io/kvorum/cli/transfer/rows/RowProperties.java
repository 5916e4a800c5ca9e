// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.rows;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.cli.transfer.entries.HashFile;
import java.io.IOException;
import java.math.BigDecimal;
import java.text.DecimalFormat;
import java.text.NumberFormat;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.format.DateTimeFormatter;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.function.Supplier;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.constraints.IntRange;

/** The parsers of cells against the JDK's printers, and the plan's structures against models. */
class RowProperties {

  @Provide
  Arbitrary<String> texts() {
    return Arbitraries.of(
            "\"", "\\", "\\n", "\\r", "\r", "\n", " ", "id", "\0", "_x0041_", "\\u005f", "x")
        .list()
        .ofMaxSize(6)
        .map(parts -> String.join("", parts));
  }

  @Property(tries = 1_000)
  void everyTextHasItsOwnCell(@ForAll("texts") String text) {
    String cell = TextCell.write(text, "id");
    assertThat(cell).isNotEmpty().isEqualTo(cell.strip()).doesNotContain("\r", "\0", "_x0041");
    assertThat(TextCell.read(cell, "id")).isEqualTo(text);
    assertThat(TextCell.read(TextCell.write(cell, "id"), "id")).isEqualTo(cell);
  }

  private static void assertRightOrRefused(Supplier<String> reading, String right, String option) {
    try {
      assertThat(reading.get()).isEqualTo(right);
    } catch (IllegalArgumentException e) {
      assertThat(e).hasMessageContaining(option);
    }
  }

  @Property(tries = 300)
  void noNumberIsMisread(
      @ForAll int digits, @ForAll @IntRange(max = 4) int scale, @ForAll boolean isGrouped) {
    BigDecimal number = BigDecimal.valueOf(digits, scale);
    for (String country : List.of("en-US", "de-CH", "de-DE", "fr-FR", "sv-SE")) {
      DecimalFormat format =
          (DecimalFormat) NumberFormat.getInstance(Locale.forLanguageTag(country));
      format.setGroupingUsed(isGrouped);
      format.setMinimumFractionDigits(scale);
      String text = format.format(number);
      NumberText.Mark mark =
          format.getDecimalFormatSymbols().getDecimalSeparator() == '.'
              ? NumberText.Mark.POINT
              : NumberText.Mark.COMMA;
      assertThat(new NumberText(new Convention<>(mark, () -> {}), true).read(text))
          .isEqualTo(number.toPlainString());
      assertRightOrRefused(
          () -> new NumberText(new Convention<>(null, () -> {}), false).read(text),
          number.toPlainString(),
          "--decimal");
    }
  }

  @Property(tries = 300)
  void noTimeIsMisread(
      @ForAll @IntRange(min = 1, max = 50_000) int day,
      @ForAll @IntRange(max = 86_399) int second) {
    LocalDate epoch = LocalDate.of(1904, 1, 1);
    LocalDateTime time = epoch.plusDays(day).atStartOfDay().plusSeconds(second);
    for (String pattern :
        List.of(
            "M/d/uuuu h:mm:ss a",
            "dd/MM/uuuu HH:mm:ss",
            "d.M.uuuu H:mm:ss",
            "uuuu/M/d H:mm:ss",
            "MMMM d, uuuu HH:mm:ss",
            "dd-MMM-uuuu HH:mm:ss")) {
      String text = DateTimeFormatter.ofPattern(pattern, Locale.US).format(time);
      TimeText.Order order = pattern.startsWith("M") ? TimeText.Order.MDY : TimeText.Order.DMY;
      assertThat(new TimeText(new Convention<>(order, () -> {}), null).read(text, "LocalDateTime"))
          .isEqualTo(time.toString());
      assertRightOrRefused(
          () -> new TimeText(new Convention<>(null, () -> {}), null).read(text, "LocalDateTime"),
          time.toString(),
          "--date-order");
    }
    assertThat(TimeText.ofSerial(Double.toString(day + second / 86_400.0), epoch))
        .isEqualTo(time.toString());
  }

  @Property(tries = 300)
  void rowsFollowTheirGiversAndOnlyCyclesShareAGroup(@ForAll Random random) {
    int rows = 1 + random.nextInt(12);
    int[][] givers = new int[rows][];
    Arrays.setAll(givers, row -> random.ints(random.nextInt(3), 0, rows).toArray());
    List<int[]> groups = WriteOrder.groups(givers);
    Set<Integer> written = new HashSet<>();
    for (int[] group : groups) {
      List<Integer> members = Arrays.stream(group).boxed().toList();
      members.forEach(row -> assertThat(written.add(row)).isTrue());
      members.forEach(row ->
          assertThat(reached(row, givers, new HashSet<>()))
              .containsAll(members)
              .isSubsetOf(written));
    }
    assertThat(written).hasSize(rows);
  }

  private static Set<Integer> reached(int row, int[][] givers, Set<Integer> seen) {
    if (seen.add(row)) {
      Arrays.stream(givers[row]).forEach(giver -> reached(giver, givers, seen));
    }
    return seen;
  }

  @Property(tries = 3)
  void aHashFileIsAMap(@ForAll Random random) throws IOException {
    Map<String, Long> model = new HashMap<>();
    try (HashFile file = new HashFile()) {
      for (long i = 0; i < 8_000; i++) {
        String key = "k" + random.nextInt(6_000);
        long before = Objects.requireNonNullElse(model.putIfAbsent(key, i), HashFile.ABSENT);
        assertThat(file.get(key.getBytes(UTF_8))).isEqualTo(before);
        assertThat(file.putIfAbsent(key.getBytes(UTF_8), i)).isEqualTo(before);
      }
    }
  }
}
