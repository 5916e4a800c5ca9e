// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.internal.listing.KeySelection;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.UUID;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.jspecify.annotations.Nullable;

/** A codec gives back what it was given, and its bytes sort as the values do. */
class CodecProperties {

  record Part(String name, long number) {}

  record Whole(byte[] bytes, Part part, String text, double size, Instant at) {}

  private static final Codec<Whole> WHOLE = Codec.ofRecord(Whole.class);

  /** Unlike String's, this order is that of the code points. */
  private static final Comparator<String> BY_CODE_POINT =
      (a, b) -> Arrays.compare(a.codePoints().toArray(), b.codePoints().toArray());

  private static final Comparator<Whole> BY_PARTS =
      Comparator.comparing(Whole::bytes, Arrays::compareUnsigned)
          .thenComparing(whole -> whole.part().name(), BY_CODE_POINT)
          .thenComparingLong(whole -> whole.part().number())
          .thenComparing(Whole::text, BY_CODE_POINT)
          .thenComparingDouble(Whole::size)
          .thenComparing(Whole::at);

  private static <T> void check(Codec<T> codec, T a, T b, Comparator<? super T> order) {
    assertThat(codec.decode(codec.encode(a))).isEqualTo(a);
    assertThat(Integer.signum(Arrays.compareUnsigned(codec.encode(a), codec.encode(b))))
        .as("%s and %s", a, b)
        .isEqualTo(Integer.signum(order.compare(a, b)));
  }

  @Property(tries = 300)
  void numbers(@ForAll int i, @ForAll int j, @ForAll long k, @ForAll long l) {
    check(Codec.int32(), i, j, Comparator.naturalOrder());
    check(Codec.int64(), k, l, Comparator.naturalOrder());
  }

  @Property(tries = 300)
  void fractions(@ForAll double a, @ForAll double b) {
    check(Codec.float64(), a, b, Comparator.naturalOrder());
    check(Codec.float64(), a, Double.NaN, Comparator.naturalOrder());
    check(Codec.float64(), a, -0.0, Comparator.naturalOrder());
    check(Codec.float64(), Double.NEGATIVE_INFINITY, b, Comparator.naturalOrder());
  }

  @Property(tries = 300)
  void texts(@ForAll String a, @ForAll String b) {
    if (isWhole(a) && isWhole(b)) {
      check(Codec.utf8(), a, b, BY_CODE_POINT);
    }
  }

  @Property(tries = 300)
  void uuids(@ForAll long a, @ForAll long b, @ForAll long c) {
    check(Codec.uuid(), new UUID(a, b), new UUID(c, b), Comparator.comparing(UUID::toString));
    check(Codec.uuid(), new UUID(a, b), new UUID(a, c), Comparator.comparing(UUID::toString));
  }

  @Property(tries = 300)
  void instants(@ForAll Instant a, @ForAll Instant b) {
    check(Codec.instant(), a, b, Comparator.naturalOrder());
  }

  /** Few different bytes and letters, among them those that mark the end of a part. */
  @Property(tries = 2_000)
  void recordsSortByTheirPartsInTurn(@ForAll long a, @ForAll long b) {
    Whole one = whole(a);
    Whole other = whole(b);
    Whole back = WHOLE.decode(WHOLE.encode(one));
    assertThat(BY_PARTS.compare(back, one)).isZero();
    assertThat(Integer.signum(Arrays.compareUnsigned(WHOLE.encode(one), WHOLE.encode(other))))
        .isEqualTo(Integer.signum(BY_PARTS.compare(one, other)));
  }

  private static Whole whole(long seed) {
    int s = (int) seed & 0xFFFF;
    byte[] bytes = new byte[s & 3];
    for (int i = 0; i < bytes.length; i++) {
      bytes[i] = new byte[] {0, 1, -1, 2}[(s >> (2 + 2 * i)) & 3];
    }
    String name = new String[] {"", "\0", "\0\1", "a"}[(s >> 8) & 3];
    String text = new String[] {"", "\0", "\u00ff", "\0\u00ff"}[(s >> 10) & 3];
    return new Whole(
        bytes, new Part(name, (s >> 12) & 1), text, (s >> 13) & 1, Instant.ofEpochSecond(s >> 14));
  }

  private static boolean isWhole(String text) {
    return text.codePoints().noneMatch(c -> c >= 0xD800 && c <= 0xDFFF);
  }

  @Example
  void bytesOfAnotherCodecAreRefused() {
    byte[] three = {1, 2, 3};
    assertThatThrownBy(() -> Codec.int64().decode(three)).hasMessageContaining("3 bytes instead");
    assertThatThrownBy(() -> Codec.utf8().decode(new byte[] {(byte) 0xFF}))
        .isInstanceOf(InvalidArgumentException.class);
    assertThatThrownBy(() -> WHOLE.decode(three)).isInstanceOf(InvalidArgumentException.class);
    byte[] longer = Arrays.copyOf(WHOLE.encode(whole(0)), 100);
    assertThatThrownBy(() -> WHOLE.decode(longer)).hasMessageContaining("more components");
    assertThatThrownBy(() -> Codec.utf8().encode("\ud800")).hasMessageContaining("surrogate pair");
  }

  enum Colour {
    RED,
    BLUE {}
  }

  record Loose(
      boolean flag,
      @Nullable Colour colour,
      @Nullable Long number,
      @Nullable Part part,
      @Nullable String text) {}

  @Example
  void booleansEnumsAndNullsComeBackAndSort() {
    Codec<Loose> codec = Codec.ofRecord(Loose.class);
    List<Loose> rising =
        List.of(
            new Loose(false, null, null, null, null),
            new Loose(false, null, null, null, "a"),
            new Loose(false, null, null, new Part("", 0), ""),
            new Loose(false, null, -5L, null, null),
            new Loose(false, Colour.BLUE, Long.MIN_VALUE, null, ""),
            new Loose(false, Colour.RED, 0L, new Part("p", 1), "t"),
            new Loose(true, null, null, null, null));
    for (Loose one : rising) {
      rising.forEach(other -> check(codec, one, other, Comparator.comparingInt(rising::indexOf)));
    }
  }

  @Example
  void aRecordWithoutNullsHasTheBytesOfEarlierReleases() {
    Codec<Part> codec = Codec.ofRecord(Part.class);
    assertThat(HexFormat.of().formatHex(codec.encode(new Part("a", 1))))
        .isEqualTo("6100018000000000000001");
    // Each ends with a bit set that names no null: a text that is there, a long, no component.
    for (String hex :
        List.of("610001800000000000000101", "0001000000000000000002", "0001000000000000000004")) {
      assertThatThrownBy(() -> codec.decode(HexFormat.of().parseHex(hex)))
          .hasMessageContaining("more components");
    }
  }

  @Property(tries = 300)
  void datesAndDurations(
      @ForAll LocalDate a, @ForAll LocalDate b, @ForAll Duration c, @ForAll Duration d) {
    check(Codec.date(), a, b, Comparator.naturalOrder());
    check(Codec.date(), LocalDate.MIN, b, Comparator.naturalOrder());
    check(Codec.duration(), c, d, Comparator.naturalOrder());
  }

  @Property(tries = 1_000)
  void decimals(@ForAll BigInteger digits, @ForAll byte scale, @ForAll BigDecimal other) {
    Codec<BigDecimal> codec = Codec.decimal();
    BigDecimal a = new BigDecimal(digits, scale);
    BigDecimal longer = a.add(a.ulp().movePointLeft(2));
    assertThat(codec.decode(codec.encode(a))).isEqualByComparingTo(a);
    for (BigDecimal b :
        List.of(other, longer, a.negate(), a.setScale(scale + 2), a.movePointLeft(1))) {
      assertThat(Integer.signum(Arrays.compareUnsigned(codec.encode(a), codec.encode(b))))
          .as("%s and %s", a, b)
          .isEqualTo(a.compareTo(b));
    }
  }

  record Rate(BigDecimal price, LocalDate day, Duration length) {}

  @Example
  void theBytesOfDecimalsDatesAndDurationsAreFixed() {
    Codec<Rate> codec = Codec.ofRecord(Rate.class);
    Rate rate = new Rate(new BigDecimal("-150"), LocalDate.ofEpochDay(2), Duration.ofNanos(3));
    assertThat(HexFormat.of().formatHex(codec.encode(rate)))
        .isEqualTo("7e7ffffffccecad10001" + "8000000000000002" + "800000000000000000000003");
    assertThat(codec.decode(codec.encode(rate))).isEqualTo(rate);
    BigDecimal huge = new BigDecimal("1E+2000000000");
    assertThat(Codec.decimal().decode(Codec.decimal().encode(huge))).isEqualTo(huge);
  }

  record Mixed(Rate rate, Instant at, double size, Loose loose) {}

  @Property(tries = 2_000)
  void onlyBytesThatEncodeWritesAreDecoded(@ForAll int where, @ForAll byte other) {
    Codec<Mixed> codec = Codec.ofRecord(Mixed.class);
    Rate rate = new Rate(new BigDecimal("10.5"), LocalDate.EPOCH, Duration.ZERO);
    byte[] bytes =
        codec.encode(
            new Mixed(
                rate, Instant.EPOCH, Double.NaN, new Loose(true, Colour.RED, null, null, "")));
    bytes[Math.floorMod(where, bytes.length)] = other;
    Mixed decoded;
    try {
      decoded = codec.decode(bytes);
    } catch (InvalidArgumentException | java.time.DateTimeException refused) {
      return;
    }
    assertThat(codec.encode(decoded)).isEqualTo(bytes);
  }

  record Folder(@Nullable String owner, @Nullable Long number, @Nullable String name) {}

  @Property(tries = 1_000)
  void leadingComponentsSelectExactlyTheirKeys(@ForAll long seed) {
    Random random = new Random(seed);
    Folder key = folder(random);
    Folder wanted = folder(random);
    var format = new MapFormat<>("f/", Codec.ofRecord(Folder.class), Codec.utf8());
    KeySelection one =
        KeySelection.of(format.keys(), format.range()).under(new Object[] {wanted.owner()});
    KeySelection two = one.under(new Object[] {wanted.number()});
    byte[] stored = format.key(key);
    boolean sameOwner = Objects.equals(key.owner(), wanted.owner());
    assertThat(one.range().contains(stored) && one.includes(stored)).isEqualTo(sameOwner);
    assertThat(two.range().contains(stored) && two.includes(stored))
        .isEqualTo(sameOwner && Objects.equals(key.number(), wanted.number()));
    assertThat(format.range(new Folder(key.owner(), null, null), null).contains(stored)).isTrue();
  }

  private static Folder folder(Random random) {
    @Nullable String[] texts = {null, "", "\0", "a", "a\0\1", "ab"};
    @Nullable Long[] numbers = {null, Long.MIN_VALUE, 255L, Long.MAX_VALUE};
    return new Folder(
        texts[random.nextInt(6)], numbers[random.nextInt(4)], texts[random.nextInt(6)]);
  }

  record Wrong(Thread thread) {}

  @Example
  void aRecordOfOtherPartsIsRefused() {
    assertThatThrownBy(() -> Codec.ofRecord(Wrong.class))
        .isInstanceOf(InvalidArgumentException.class)
        .hasMessageContaining("component thread")
        .hasMessageContaining("java.lang.Thread");
  }

  @Example
  void aCheckedExceptionOfAFunctionHasItsReason() {
    Codec<String> broken =
        Codec.of(
            text -> {
              throw new java.io.IOException("no ink");
            },
            bytes -> "");
    assertThatThrownBy(() -> broken.encode("x"))
        .isInstanceOf(InvalidArgumentException.class)
        .hasMessageContaining("no ink");
  }
}
