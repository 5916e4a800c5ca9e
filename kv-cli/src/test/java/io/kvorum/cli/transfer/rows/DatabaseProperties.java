// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.rows;

import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.kvorum.cli.transfer.format.CsvRows;
import io.kvorum.cli.transfer.format.Place;
import java.io.IOException;
import java.io.StringReader;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.Period;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.stream.Stream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.jspecify.annotations.Nullable;

/** The parsers for the files of databases, against printers. */
class DatabaseProperties {

  private static final List<String> PIECES =
      List.of("\"", "\\", "{", "}", ",", " ", "NULL", "\t", "\n", "\r", "a", "[1:2]=");

  private static String text(Random random) {
    return random
        .ints(random.nextInt(4), 0, PIECES.size())
        .mapToObj(PIECES::get)
        .collect(joining());
  }

  private static List<@Nullable Object> array(Random random, int dimensions) {
    List<@Nullable Object> elements = new ArrayList<>();
    for (int left = random.nextInt(4); left > 0; left--) {
      elements.add(
          dimensions > 1
              ? array(random, dimensions - 1)
              : random.nextInt(5) == 0 ? null : text(random));
    }
    return elements;
  }

  private static String printed(@Nullable Object element) {
    if (element instanceof List<?> list) {
      return list.stream().map(DatabaseProperties::printed).collect(joining(",", "{", "}"));
    } else if (element instanceof String text) {
      return text.matches("a+") ? text : '"' + text.replaceAll("[\"\\\\]", "\\\\$0") + '"';
    }
    return "NULL";
  }

  @Property(tries = 300)
  void anArrayIsReadWholeOrRefused(@ForAll Random random) {
    List<@Nullable Object> array = array(random, random.nextInt(1, 4));
    String text = printed(array);
    assertThat(PostgresArray.parse(text)).isEqualTo(array);
    assertThat(PostgresArray.parse("[0:2][-1:1]=" + text)).isEqualTo(array);
    for (String bad :
        List.of(
            text.substring(0, random.nextInt(1, text.length())), text + "}", "{".repeat(9_999))) {
      assertThatIllegalArgumentException().isThrownBy(() -> PostgresArray.parse(bad));
    }
  }

  @Property(tries = 300)
  void anIntervalKeepsTheSignOfEachPart(@ForAll Random random) {
    int days = random.nextInt(-2, 3);
    Duration time = Duration.ofNanos(1000 * (random.nextLong() >> random.nextInt(14, 64)));
    Duration size = time.abs();
    String clock =
        String.format(
            Locale.ROOT,
            "%s%02d:%02d:%02d.%06d",
            time.isNegative() ? "-" : days < 0 ? "+" : "",
            size.toHours(),
            size.toMinutesPart(),
            size.toSecondsPart(),
            size.toNanosPart() / 1000);
    assertThat(Duration.parse(IntervalText.asDuration((days == 0 ? "" : days + " days ") + clock)))
        .isEqualTo(time.plusDays(days));
    Period period = Period.of(random.nextInt(-99, 99), random.nextInt(1, 12), days);
    String text = period.getYears() + " years +" + period.getMonths() + " mons " + days + " day";
    assertThat(Period.parse(IntervalText.asPeriod(text))).isEqualTo(period);
    assertThatIllegalArgumentException().isThrownBy(() -> IntervalText.asDuration(text));
    assertThatIllegalArgumentException()
        .isThrownBy(() -> IntervalText.asPeriod(text + " 00:00:01"));
  }

  @Property(tries = 300)
  void aTimeOfAnyEraAndOffsetIsItsInstant(@ForAll Random random) {
    Instant instant =
        Instant.ofEpochSecond(
            random.nextLong(-200_000_000_000L, 900_000_000_000L),
            random.nextInt(1_000_000) * 1000L);
    OffsetDateTime time =
        instant.atOffset(ZoneOffset.ofTotalSeconds(random.nextInt(-50_000, 50_000)));
    String text =
        DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss.SSSSSSxxxxx", Locale.ROOT)
                .format(time)
                .replaceFirst("^\\+", "")
            + (time.getYear() < 1 ? " BC" : "");
    assertThat(new TimeText(new Convention<>(null, () -> {}), null).readSql(text, "Instant"))
        .isEqualTo(instant.toString());
  }

  @Property(tries = 300)
  void escapedCellsAreSplitOnlyAtBareSeparators(@ForAll Random random) throws IOException {
    List<List<String>> rows =
        Stream.generate(() ->
                Stream.generate(() -> text(random).replaceAll("[\\\\\t\n]", "\\\\$0"))
                    .limit(random.nextInt(1, 4))
                    .toList())
            .limit(5)
            .toList();
    boolean keepsReturn = random.nextBoolean();
    String end = keepsReturn ? "\n" : "\r\n";
    CsvRows reader =
        new CsvRows(
            new StringReader(
                rows.stream().map(row -> String.join("\t", row) + end).collect(joining())),
            new CsvRows.Syntax('\t', true, false, true, keepsReturn),
            new Place("file", 1),
            new CsvRows.Limit(1_000, ""));
    long line = 1;
    for (List<String> row : rows) {
      CsvRows.Row read = requireNonNull(reader.next());
      assertThat(read.cells()).extracting(CsvRows.Cell::text).isEqualTo(row);
      assertThat(read.place().line()).isEqualTo(line);
      line += 1 + String.join("", row).chars().filter(each -> each == '\n').count();
    }
    assertThat(reader.next()).isNull();
  }
}
