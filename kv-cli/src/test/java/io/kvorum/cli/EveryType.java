// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static java.util.stream.Collectors.joining;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.MonthDay;
import java.time.OffsetDateTime;
import java.time.OffsetTime;
import java.time.Period;
import java.time.Year;
import java.time.YearMonth;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A row with each type of field, and a composite key that is not its first field. */
record EveryType(
    @Nullable String first,
    Key id,
    @Nullable Boolean flag,
    @Nullable Byte tiny,
    @Nullable Short small,
    @Nullable Long large,
    @Nullable Float single,
    @Nullable Double rate,
    @Nullable BigDecimal amount,
    @Nullable BigInteger huge,
    @Nullable UUID token,
    byte @Nullable [] photo,
    @Nullable Plan plan,
    @Nullable LocalDate born,
    @Nullable LocalTime opens,
    @Nullable OffsetTime closes,
    @Nullable LocalDateTime seen,
    @Nullable Instant paid,
    @Nullable OffsetDateTime sent,
    @Nullable ZonedDateTime due,
    @Nullable Duration pause,
    @Nullable Period term,
    @Nullable Year since,
    @Nullable YearMonth billed,
    @Nullable MonthDay birthday,
    @Nullable ZoneId region,
    @Nullable ZoneOffset shift,
    @Nullable List<@Nullable String> tags,
    @Nullable Set<Plan> plans,
    @Nullable List<List<@Nullable String>> grid,
    @Nullable List<byte @Nullable []> chunks,
    @Nullable List<@Nullable Instant> moments,
    @Nullable Address home,
    @Nullable List<@Nullable Address> others,
    @Nullable Map<String, List<@Nullable String>> labels,
    Optional<String> last) {

  /** The row has a field {@code first}, too. */
  record Key(int number, String first) {}

  record Address(@Nullable String city, byte @Nullable [] plan) {}

  enum Plan {
    FREE,
    PAID,
    NULL
  }

  static final String COLUMNS =
      "first text, number int, id_first text, flag boolean, tiny smallint, small smallint,"
          + " large bigint, single real, rate double precision, amount numeric, huge numeric,"
          + " token uuid, photo bytea, plan text, born date, opens time, closes timetz,"
          + " seen timestamp, paid timestamptz, sent timestamptz, due timestamptz, pause interval,"
          + " term interval, since int, billed text, birthday text, region text, shift text,"
          + " tags text[], plans text[], grid text[], chunks bytea[], moments timestamptz[],"
          + " home jsonb, others jsonb, labels jsonb, last text";

  /**
   * Random rows within the ranges of PostgreSQL.
   *
   * @param tickNanos the precision of their times
   */
  static List<EveryType> rows(Random random, int count, int tickNanos) {
    return IntStream.range(0, count).mapToObj(new Values(random, tickNanos)::row).toList();
  }

  private record Values(Random random, int tickNanos) {

    private static final List<String> PIECES =
        List.of(
            "\"",
            "'",
            "\\",
            "\\N",
            "\\.",
            "\n\\.\n",
            "\n\\.\r\n",
            "\\x41",
            "NULL",
            "null",
            "\n",
            "\r",
            "\t",
            "\013",
            " ",
            ",",
            ";",
            "{",
            "}",
            "[",
            "=1+1",
            "+47",
            "007",
            "id",
            "last",
            "\u00e9",
            "\u00a0",
            "\u2028",
            "\ufeff",
            "\ud83d\ude00");

    EveryType row(int number) {
      int width = random.nextInt(1, 3);
      return new EveryType(
          maybe(this::text),
          new Key(number, text()),
          maybe(random::nextBoolean),
          maybe(() -> (byte) random.nextInt()),
          maybe(() -> (short) random.nextInt()),
          maybe(() -> oneOf(Long.MIN_VALUE, Long.MAX_VALUE, random.nextLong())),
          maybe(() ->
              oneOf(Float.MIN_VALUE, Float.MAX_VALUE, Float.intBitsToFloat(random.nextInt()))),
          maybe(this::rate),
          maybe(() -> BigDecimal.valueOf(random.nextLong(), random.nextInt(40))),
          maybe(() -> new BigInteger(200, random).negate()),
          maybe(() -> new UUID(random.nextLong(), random.nextLong())),
          maybe(this::bytes),
          maybe(() -> oneOf(Plan.values())),
          maybe(() -> oneOf(time().toLocalDate(), LocalDate.of(5_874_897, 12, 31))),
          maybe(() -> time().toLocalTime()),
          maybe(() -> time().toLocalTime().atOffset(offset(16 * 3600 - 1))),
          maybe(this::time),
          maybe(this::instant),
          maybe(() -> instant().atOffset(offset(18 * 3600))),
          maybe(() -> instant().atZone(ZoneId.of("Europe/Amsterdam"))),
          maybe(this::pause),
          maybe(() -> Period.of(random.nextInt(-9, 9), random.nextInt(-30, 30), random.nextInt())),
          maybe(() -> Year.from(time())),
          maybe(() -> YearMonth.from(time())),
          maybe(() -> MonthDay.from(time())),
          maybe(() -> ZoneId.of(oneOf("UTC", "Asia/Tokyo"))),
          maybe(() -> offset(18 * 3600)),
          maybe(() -> list(this::text, random.nextInt(4))),
          maybe(() -> oneOf(Set.<Plan>of(), Set.of(Plan.NULL), Set.of(Plan.values()))),
          maybe(() ->
              Stream.generate(() -> list(this::text, width)).limit(random.nextInt(3)).toList()),
          maybe(() -> list(this::bytes, random.nextInt(3))),
          maybe(() -> list(this::instant, random.nextInt(3))),
          maybe(this::address),
          maybe(() -> list(this::address, random.nextInt(3))),
          maybe(() -> Map.of(text(), list(this::text, random.nextInt(3)))),
          Optional.ofNullable(maybe(this::text)));
    }

    private Address address() {
      return new Address(maybe(this::text), maybe(this::bytes));
    }

    private double rate() {
      return oneOf(
          -0.0,
          Double.NaN,
          Double.NEGATIVE_INFINITY,
          Double.MIN_VALUE,
          Double.longBitsToDouble(random.nextLong()));
    }

    /* Up to the most days that an interval has. */
    private Duration pause() {
      long seconds = random.nextLong(-185_000_000_000_000L, 185_000_000_000_000L);
      return Duration.ofSeconds(seconds >> oneOf(0, random.nextInt(50)), nanos());
    }

    private LocalDateTime time() {
      return oneOf(
          LocalDateTime.of(-4713, 11, 24, 0, 0),
          LocalDateTime.of(294_276, 12, 31, 23, 59, 59, 999_999_000),
          LocalDateTime.of(random.nextInt(-2, 100), 1, 1, 0, 0),
          between(-4_000_000_000L, 4_000_000_000L),
          between(-200_000_000_000L, 9_000_000_000_000L));
    }

    private LocalDateTime between(long firstSecond, long lastSecond) {
      return LocalDateTime.ofEpochSecond(
          random.nextLong(firstSecond, lastSecond), nanos(), ZoneOffset.UTC);
    }

    private Instant instant() {
      return time().toInstant(ZoneOffset.UTC);
    }

    private int nanos() {
      return oneOf(0, random.nextInt(1_000_000_000) / tickNanos * tickNanos);
    }

    private ZoneOffset offset(int maxSeconds) {
      return ZoneOffset.ofTotalSeconds(
          oneOf(0, 3600, -maxSeconds, random.nextInt(-maxSeconds, maxSeconds)));
    }

    private String text() {
      return random
          .ints(random.nextInt(4), 0, PIECES.size())
          .mapToObj(PIECES::get)
          .collect(joining());
    }

    private byte[] bytes() {
      byte[] bytes = new byte[random.nextInt(5)];
      random.nextBytes(bytes);
      return bytes;
    }

    private <T> List<@Nullable T> list(Supplier<T> element, int size) {
      List<@Nullable T> list = new ArrayList<>();
      while (list.size() < size) {
        list.add(maybe(element));
      }
      return list;
    }

    private <T> @Nullable T maybe(Supplier<T> value) {
      return random.nextInt(6) == 0 ? null : value.get();
    }

    @SafeVarargs
    private <T> T oneOf(T... values) {
      return values[random.nextInt(values.length)];
    }
  }
}
