// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import io.kvorum.api.InvalidArgumentException;
import java.io.FileNotFoundException;
import java.math.BigDecimal;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName.Form;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.util.ResourceUtils;
import org.springframework.util.unit.DataSize;

/**
 * Reads the values of {@code kvorum.*}. Spring's own binding passes over a list where it expects a
 * text, keeps a placeholder that it cannot resolve, and looks for paths on the class path. Each of
 * these can start a replica alone on an empty directory. Here a value is understood, or refused
 * with {@link InvalidArgumentException}.
 *
 * <p>Names are given without the prefix. A property that is not set is null.
 */
final class PropertyValues {

  private static final Pattern SIZE =
      Pattern.compile("\\+?(\\d+(?:\\.\\d+)?)\\s*(?:([kmgt])i?)?b?");

  private final Binder binder;
  private final Iterable<ConfigurationPropertySource> sources;
  private final PropertyNames names;
  private final Predicate<String> isRead;

  PropertyValues(
      Binder binder, Iterable<ConfigurationPropertySource> sources, Predicate<String> isRead) {
    this.binder = binder;
    this.sources = sources;
    this.names = new PropertyNames(binder, sources);
    this.isRead = isRead;
  }

  PropertyNames names() {
    return names;
  }

  @Nullable String text(String name) {
    return isRead.test(name) ? text(PropertyNames.full(name)) : null;
  }

  private @Nullable String text(ConfigurationPropertyName name) {
    String text = binder.bind(name, Bindable.of(String.class)).orElse(null);
    if (text != null && (text.contains("${") || text.contains("$("))) { // Spring, Kubernetes
      throw refused(name, text, "a placeholder in it has no value");
    }
    return text;
  }

  /** A value that Spring converts. */
  <T> @Nullable T of(String name, Class<T> type, String allowed) {
    String text = text(name);
    try {
      return text == null || text.isBlank()
          ? null
          : binder.bind(PropertyNames.full(name), Bindable.of(type)).get();
    } catch (BindException e) {
      throw refused(PropertyNames.full(name), String.valueOf(text), "allowed are " + allowed);
    }
  }

  boolean flag(String name) {
    return Objects.requireNonNullElse(of(name, Boolean.class, "true and false"), false);
  }

  /** A bare number counts milliseconds, so a small one was most likely meant in another unit. */
  @Nullable Duration duration(String name) {
    String text = text(name);
    if (text != null && text.strip().matches("[1-9]\\d?")) {
      throw refused(PropertyNames.full(name), text, "add a unit: ms, s, m or h");
    }
    return of(name, Duration.class, "times such as 500ms, 10s or 1h");
  }

  /** With the units of Spring, Kubernetes or the JVM; all are powers of 1,024. */
  @Nullable DataSize size(String name, long mostBytes) {
    String text = text(name);
    if (text == null || text.isBlank()) {
      return null;
    }
    Matcher size = SIZE.matcher(text.strip().toLowerCase(Locale.ROOT));
    if (!size.matches()) {
      throw refused(PropertyNames.full(name), text, "it must be a size such as 512MB or 2Gi");
    }
    int power = size.group(2) == null ? 0 : "kmgt".indexOf(size.group(2)) + 1;
    BigDecimal bytes = new BigDecimal(size.group(1)).multiply(BigDecimal.valueOf(1024).pow(power));
    if (bytes.compareTo(BigDecimal.valueOf(mostBytes)) > 0) {
      throw refused(PropertyNames.full(name), text, "the limit is " + (mostBytes >> 20) + "MB");
    }
    return DataSize.ofBytes(bytes.longValue());
  }

  /** A path of the file system, also written as a {@code file:} URL. */
  @Nullable String path(String name) {
    String text = text(name);
    if (text == null || text.isBlank()) {
      return null;
    }
    if (text.matches("([~$\"']|classpath\\*?:).*")) { // no shell reads it
      throw refused(
          PropertyNames.full(name),
          text,
          "use a plain path that does not begin with ~, $, a quote or classpath:");
    }
    try {
      return (text.startsWith("file:") ? ResourceUtils.getFile(text).toPath() : Path.of(text))
          .toString();
    } catch (FileNotFoundException | InvalidPathException e) {
      throw refused(PropertyNames.full(name), text, "it is not a valid path");
    }
  }

  /**
   * A text, a list or a map, as one text with commas. As everywhere in Spring, the first source
   * with a list gives all of it, and a map is merged from all sources.
   */
  @Nullable String list(String name) {
    if (!isRead.test(name)) {
      return null;
    }
    ConfigurationPropertyName list = PropertyNames.full(name);
    SortedSet<ConfigurationPropertyName> items = new TreeSet<>();
    for (ConfigurationPropertySource source : sources) {
      List<ConfigurationPropertyName> own =
          names.below(list, source).filter(PropertyNames::isKnown).toList();
      boolean isText = source.getConfigurationProperty(list) != null;
      boolean isList =
          own.stream().anyMatch(item -> item.isNumericIndex(list.getNumberOfElements()));
      if (((isText || isList) && !items.isEmpty()) || (isText && !own.isEmpty())) {
        throw new InvalidArgumentException(
            list
                + " is given in two forms; use the same form everywhere: a string, a list or a map");
      }
      if (isText) {
        return text(list);
      }
      items.addAll(own);
      if (isList) {
        break;
      }
    }
    return items.isEmpty()
        ? null
        : items.stream().map(item -> item(list, item)).collect(Collectors.joining(","));
  }

  private String item(ConfigurationPropertyName list, ConfigurationPropertyName item) {
    int first = list.getNumberOfElements();
    String key =
        IntStream.range(item.isNumericIndex(first) ? first + 1 : first, item.getNumberOfElements())
            .mapToObj(i -> item.getElement(i, Form.ORIGINAL))
            .collect(Collectors.joining("."));
    return (key.isEmpty() ? "" : key + "=") + Objects.requireNonNullElse(text(item), "");
  }

  private static InvalidArgumentException refused(
      ConfigurationPropertyName name, String value, String why) {
    return new InvalidArgumentException(name + " is \"" + value + "\": " + why);
  }
}
