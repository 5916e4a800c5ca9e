// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.schema;

import static java.util.Objects.requireNonNull;

import io.kvorum.api.Codec;
import io.kvorum.records.internal.Json;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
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
import java.time.format.DateTimeFormatter;
import java.util.Base64;
import java.util.Currency;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A type whose values are one JSON string, number or boolean.
 *
 * @param name the type's name in the stored schema
 * @param order makes bytes that sort as the values do; null if the type cannot be indexed
 */
public record Scalar<T>(
    String name,
    Class<T> type,
    Function<String, T> parser,
    Function<T, String> printer,
    @Nullable Codec<T> order) {

  static final String ENUM = "enum";
  private static final Set<String> NOT_FINITE = Set.of("NaN", "Infinity", "-Infinity");
  private static final DateTimeFormatter MONTH =
      DateTimeFormatter.ofPattern("uuuu-MM", Locale.ROOT);
  private static final Map<Class<?>, Scalar<?>> BY_CLASS = new HashMap<>();
  private static final Map<String, Scalar<?>> BY_NAME = new HashMap<>();

  static {
    Codec<Long> int64 = Codec.int64();
    Codec<Instant> instant = Codec.instant();
    add(String.class, text -> text, Codec.utf8());
    add(UUID.class, UUID::fromString, Codec.uuid());
    add(BigDecimal.class, BigDecimal::new, Codec.decimal());
    add(
        BigInteger.class,
        BigInteger::new,
        Codec.decimal().as(BigDecimal::toBigInteger, BigDecimal::new));
    primitive(
        boolean.class,
        Boolean.class,
        Boolean::valueOf,
        Codec.bytes().as(bytes -> bytes[0] == 2, b -> new byte[] {(byte) (b ? 2 : 1)}));
    primitive(byte.class, Byte.class, Byte::valueOf, int64.as(Long::byteValue, Byte::longValue));
    primitive(
        short.class, Short.class, Short::valueOf, int64.as(Long::shortValue, Short::longValue));
    primitive(
        int.class, Integer.class, Integer::valueOf, int64.as(Long::intValue, Integer::longValue));
    primitive(long.class, Long.class, Long::valueOf, int64);
    primitive(
        float.class,
        Float.class,
        Float::valueOf,
        Codec.float64().as(Double::floatValue, Float::doubleValue));
    primitive(double.class, Double.class, Double::valueOf, Codec.float64());
    register(Instant.class, Instant.class, IsoInstant::parse, IsoInstant::print, instant);
    add(
        OffsetDateTime.class,
        OffsetDateTime::parse,
        instant.as(time -> time.atOffset(ZoneOffset.UTC), OffsetDateTime::toInstant));
    add(
        ZonedDateTime.class,
        ZonedDateTime::parse,
        instant.as(time -> time.atZone(ZoneOffset.UTC), ZonedDateTime::toInstant));
    add(
        LocalDateTime.class,
        LocalDateTime::parse,
        instant.as(
            time -> LocalDateTime.ofInstant(time, ZoneOffset.UTC),
            time -> time.toInstant(ZoneOffset.UTC)));
    add(LocalDate.class, LocalDate::parse, Codec.date());
    add(
        LocalTime.class,
        LocalTime::parse,
        int64.as(LocalTime::ofNanoOfDay, LocalTime::toNanoOfDay));
    add(Duration.class, Duration::parse, Codec.duration());
    add(
        Year.class,
        text -> Year.of(Integer.parseInt(text)),
        int64.as(n -> Year.of(n.intValue()), year -> (long) year.getValue()));
    add(MonthDay.class, MonthDay::parse, Codec.utf8().as(MonthDay::parse, MonthDay::toString));
    add(
        Currency.class,
        Currency::getInstance,
        Codec.utf8().as(Currency::getInstance, Currency::toString));
    add(URI.class, URI::create, Codec.utf8().as(URI::create, URI::toString));
    add(OffsetTime.class, OffsetTime::parse, null);
    add(Period.class, Period::parse, null);
    add(ZoneId.class, ZoneId::of, null);
    add(ZoneOffset.class, ZoneOffset::of, null);
    register(
        YearMonth.class,
        YearMonth.class,
        YearMonth::parse,
        MONTH::format,
        Codec.date().as(YearMonth::from, month -> month.atDay(1)));
    register(
        byte[].class,
        byte[].class,
        Base64.getDecoder()::decode,
        Base64.getEncoder()::encodeToString,
        Codec.bytes());
    BY_NAME.put(ENUM, BY_CLASS.get(String.class));
  }

  /** The scalar for a Java type; null if the type is not scalar. */
  public static @Nullable Scalar<?> of(Class<?> type) {
    return type.isEnum() ? ofEnum(type) : BY_CLASS.get(type);
  }

  /** The scalar for the type of a value; null if the type is not scalar. */
  static @Nullable Scalar<?> ofValue(Object value) {
    return value instanceof Enum<?> constant
        ? of(constant.getDeclaringClass())
        : of(value instanceof ZoneId ? ZoneId.class : value.getClass());
  }

  /** The scalar for a type in the stored schema. Enum constants are treated as strings. */
  public static @Nullable Scalar<?> named(String name) {
    return BY_NAME.get(name);
  }

  public boolean isPrimitive() {
    return !name.equals(ENUM) && !name.equals(type.getSimpleName());
  }

  public String print(Object value) {
    return printer.apply(type.cast(value));
  }

  public Object toJson(Object value) {
    String text = print(value);
    if (value instanceof Number && !NOT_FINITE.contains(text)) {
      return new Json.Numeral(text);
    }
    return value instanceof Boolean ? value : text;
  }

  public T fromJson(@Nullable Object node) {
    boolean fits =
        Number.class.isAssignableFrom(type)
            ? node instanceof Json.Numeral || NOT_FINITE.contains(String.valueOf(node))
            : type == Boolean.class ? node instanceof Boolean : node instanceof String;
    if (!fits) {
      throw new IllegalArgumentException("expected a value of type " + name);
    }
    return parser.apply(String.valueOf(node));
  }

  public byte[] sortKey(Object node) {
    return requireNonNull(order).encode(fromJson(node));
  }

  /** The classes of a sealed type's cases, as an index takes and returns them. */
  static Scalar<?> ofCases(Class<?> sealed, List<Class<?>> cases) {
    return ofNames(
        Object.class,
        cases,
        each -> cases.contains(each) ? ((Class<?>) each).getSimpleName() : "",
        sealed.getSimpleName() + " has no case ");
  }

  private static <E> Scalar<E> ofEnum(Class<E> type) {
    return ofNames(
        type,
        List.of(type.getEnumConstants()),
        constant -> ((Enum<?>) constant).name(),
        type.getSimpleName() + " has no constant ");
  }

  private static <E> Scalar<E> ofNames(
      Class<E> type, List<? extends E> all, Function<E, String> printer, String unknown) {
    Map<String, E> byName = new HashMap<>();
    all.forEach(each -> byName.put(printer.apply(each), each));
    Function<String, E> parser =
        name -> {
          E found = byName.get(name);
          if (found == null) {
            throw new IllegalArgumentException(unknown + name);
          }
          return found;
        };
    return new Scalar<>(ENUM, type, parser, printer, Codec.utf8().as(parser, printer));
  }

  private static <T> void primitive(
      Class<T> primitive, Class<T> boxed, Function<String, T> parser, Codec<T> order) {
    add(boxed, parser, order);
    register(primitive, boxed, parser, Object::toString, order);
  }

  private static <T> void add(Class<T> type, Function<String, T> parser, @Nullable Codec<T> order) {
    register(type, type, parser, Object::toString, order);
  }

  private static <T> void register(
      Class<T> declared,
      Class<T> type,
      Function<String, T> parser,
      Function<T, String> printer,
      @Nullable Codec<T> order) {
    Scalar<T> scalar = new Scalar<>(declared.getSimpleName(), type, parser, printer, order);
    BY_CLASS.put(declared, scalar);
    BY_NAME.put(scalar.name(), scalar);
  }
}
