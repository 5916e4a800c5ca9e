// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.internal.call.Preconditions;
import io.kvorum.raft.internal.net.tls.Right;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Creates {@link TlsOptions} from the options of a command or the properties of an application.
 * Specify all three files, or none.
 *
 * <pre>{@code
 * TlsProperties.read("kvorum.tls.", properties).ifPresent(replica::tls);
 * }</pre>
 *
 * <pre>
 * cert          {@link TlsOptions#pem certificate} of this process
 * key           key of the certificate
 * ca            certificates of the authorities that are trusted
 * optional      true while the group changes over, see {@link TlsOptions#optional}
 * allow-join    hosts with commas between them, or none, see {@link TlsOptions#allowJoin}
 * allow-read    the same for {@link TlsOptions#allowRead}
 * allow-write   the same for {@link TlsOptions#allowWrite}
 * allow-admin   the same for {@link TlsOptions#allowAdmin}
 * </pre>
 */
public final class TlsProperties {

  /** The property name suffixes of the three files, in the order of {@link TlsOptions#pem}. */
  public static final List<String> NAMES = List.of("cert", "key", "ca");

  private TlsProperties() {}

  /**
   * Creates the options; empty when none of the files is named.
   *
   * @param prefix of the names, for example {@code --tls-} or {@code kvorum.tls.}
   * @param values gives the value of a full name; null or blank when there is none
   * @throws InvalidArgumentException if only some of the files are named, if an access rule is
   *     malformed or comes without them, and as {@link TlsOptions#pem} does
   */
  public static Optional<TlsOptions> read(
      String prefix, Function<String, @Nullable String> values) {
    Preconditions.notNull(prefix, "prefix");
    Preconditions.notNull(values, "values");
    List<String> missing = NAMES.stream().filter(n -> value(prefix, n, values).isEmpty()).toList();
    List<Right> ruled =
        Stream.of(Right.values()).filter(r -> !value(prefix, name(r), values).isEmpty()).toList();
    if (missing.size() == NAMES.size() && ruled.isEmpty()) {
      return Optional.empty();
    } else if (!missing.isEmpty()) {
      throw new InvalidArgumentException(
          prefix
              + missing.get(0)
              + " is missing: TLS needs three files, "
              + String.join(", ", NAMES.stream().map(prefix::concat).toList()));
    }
    TlsOptions options =
        TlsOptions.pem(
            file(prefix, "cert", values), file(prefix, "key", values), file(prefix, "ca", values));
    for (Right right : ruled) {
      try {
        options = options.allow(right, hosts(value(prefix, name(right), values)));
      } catch (InvalidArgumentException e) {
        throw new InvalidArgumentException(prefix + name(right) + ": " + e.getMessage());
      }
    }
    return Optional.of(isOptional(prefix, values) ? options.optional() : options);
  }

  private static String name(Right right) {
    return "allow-" + right.name().toLowerCase(Locale.ROOT);
  }

  private static String[] hosts(String list) {
    return list.equalsIgnoreCase("none")
        ? new String[0]
        : Stream.of(list.split("[,\\s]+", -1))
            .filter(host -> !host.isEmpty())
            .toArray(String[]::new);
  }

  private static String value(
      String prefix, String name, Function<String, @Nullable String> values) {
    String value = values.apply(prefix + name);
    return value == null ? "" : value.strip();
  }

  private static boolean isOptional(String prefix, Function<String, @Nullable String> values) {
    String value = value(prefix, "optional", values).toLowerCase(Locale.ROOT);
    if (!Set.of("", "true", "false").contains(value)) {
      throw new InvalidArgumentException(
          prefix + "optional is \"" + value + "\", allowed are true and false");
    }
    return value.equals("true");
  }

  private static Path file(String prefix, String name, Function<String, @Nullable String> values) {
    String value = value(prefix, name, values);
    try {
      return Path.of(value);
    } catch (InvalidPathException e) {
      throw new InvalidArgumentException(
          prefix
              + name
              + " is \""
              + value
              + "\", which is no path that this system accepts: "
              + e.getReason());
    }
  }
}
