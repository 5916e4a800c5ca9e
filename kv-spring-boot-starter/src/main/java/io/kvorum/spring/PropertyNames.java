// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import io.kvorum.api.InvalidArgumentException;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.boot.context.properties.source.UnboundElementsSourceFilter;

/**
 * The names below {@code kvorum}. A mistaken one is refused, because its default may be a group of
 * one.
 */
final class PropertyNames {

  private static final ConfigurationPropertyName ROOT = ConfigurationPropertyName.of("kvorum");
  private static final String IGNORED = "ignore-unknown";

  private static final List<String> LISTS =
      List.of(
          "group",
          "seeds",
          "tls.allow-join",
          "tls.allow-read",
          "tls.allow-write",
          "tls.allow-admin",
          IGNORED);

  static final List<String> ALL =
      Stream.concat(
              LISTS.stream(),
              Stream.of(
                  "enabled",
                  "client",
                  "data-dir",
                  "id",
                  "address",
                  "bind",
                  "replicas",
                  "founding",
                  "start-timeout",
                  "hold-feature-level",
                  "cluster",
                  "tls.cert",
                  "tls.key",
                  "tls.ca",
                  "tls.optional",
                  "insecure-transport",
                  "request-timeout",
                  "retention",
                  "erase-within",
                  "memory-budget",
                  "max-value-size",
                  "disk-reserve",
                  "sync-mode",
                  "lock-registry.time-to-live",
                  "shedlock.time-to-live",
                  "session.enabled",
                  "zone",
                  "local-reads",
                  "election-timeout.min",
                  "election-timeout.max",
                  "checkpoint.entries",
                  "checkpoint.size",
                  "in-flight.writes",
                  "in-flight.size",
                  "outcome-time-to-live",
                  "upload-time-to-live",
                  "backup.folder",
                  "backup.every",
                  "backup.prune.keep",
                  "backup.prune.older-than",
                  "backup.s3.endpoint",
                  "backup.s3.region",
                  "backup.s3.access-key",
                  "backup.s3.secret-key",
                  "backup.s3.ca",
                  "backup.s3.encryption-key",
                  "backup.s3.commit-interval",
                  "jobs.enabled",
                  "jobs.grace-period",
                  "session.save-mode",
                  "session.flush-mode"))
          .toList();

  /** Words of other products and of earlier releases, in their {@link #plain} form. */
  private static final Map<String, String> SYNONYMS =
      Map.of(
          "nodeid",
          "id",
          "peers",
          "group",
          "members",
          "group",
          "nodes",
          "group",
          "initialcluster",
          "group",
          "seednodes",
          "seeds",
          "join",
          "seeds",
          "clustername",
          "cluster",
          "tlscertificate",
          "tls.cert",
          "tlsprivatekey",
          "tls.key");

  /** A system property of the test kit. */
  private static final ConfigurationPropertyName TEST_SEED = full("seed");

  private static final Pattern PLACEHOLDER = Pattern.compile("\\$\\{([^:{}]+)");
  private static final int LETTERS_PER_TYPO = 4;

  private final Iterable<ConfigurationPropertySource> sources;

  /** Names of the service's own, in their plain form. */
  private final Set<String> foreign = new HashSet<>();

  PropertyNames(Binder binder, Iterable<ConfigurationPropertySource> sources) {
    this.sources = sources;
    binder
        .bind(full(IGNORED), Bindable.listOf(String.class))
        .ifBound(names -> names.forEach(name -> foreign.add(plain(name))));
    for (ConfigurationPropertySource source : sources) {
      all(source)
          .filter(ROOT::isAncestorOf)
          .flatMap(name -> PLACEHOLDER.matcher(raw(source, name)).results())
          .forEach(placeholder -> foreign.add(plain(placeholder.group(1))));
    }
  }

  static ConfigurationPropertyName full(String name) {
    return ROOT.append(name);
  }

  /** The names of a source below one name. */
  Stream<ConfigurationPropertyName> below(
      ConfigurationPropertyName parent, ConfigurationPropertySource source) {
    return all(source)
        .filter(parent::isAncestorOf)
        .filter(name -> !isShared(source) || !isForeign(name));
  }

  /** Whether it names a property, an item of a list, or a member of the group. */
  static boolean isKnown(ConfigurationPropertyName name) {
    return ALL.stream().map(PropertyNames::full).anyMatch(name::equals)
        || full("group").isAncestorOf(name)
        || (name.isNumericIndex(name.getNumberOfElements() - 1)
            && LISTS.stream().anyMatch(list -> full(list).isParentOf(name)));
  }

  /** Throws InvalidArgumentException with all unknown names, and the nearest known ones. */
  void refuseUnknown() {
    SortedSet<String> found = new TreeSet<>();
    for (ConfigurationPropertySource source : sources) {
      below(ROOT, source)
          .filter(name -> isMistake(source, name))
          .forEach(name ->
              found.add(
                  name
                      + " is not a known property (the nearest"
                      + " is "
                      + full(nearest(name))
                      + ")"));
    }
    if (!found.isEmpty()) {
      throw new InvalidArgumentException(
          String.join("; ", found)
              + ". Some Kvorum settings can be set only with a KvNodeCustomizer. If a property"
              + " belongs to your application, list it in "
              + full(IGNORED));
    }
  }

  /* In a shared source only a near miss of a property that is not set counts. */
  private boolean isMistake(ConfigurationPropertySource source, ConfigurationPropertyName name) {
    String value = raw(source, name);
    if (isKnown(name) || isForeign(name) || value.isEmpty()) {
      return false;
    }
    if (!isShared(source)) {
      return true;
    }
    String given = word(name);
    String meant = nearest(name);
    boolean isNear =
        SYNONYMS.containsKey(given)
            || distance(given, plain(meant)) <= meant.length() / LETTERS_PER_TYPO;
    return isNear && !(name.equals(TEST_SEED) && !value.contains(":")) && !isSet(full(meant));
  }

  private boolean isSet(ConfigurationPropertyName name) {
    return StreamSupport.stream(sources.spliterator(), false)
        .anyMatch(source ->
            source.getConfigurationProperty(name) != null
                || below(name, source).anyMatch(PropertyNames::isKnown));
  }

  private boolean isForeign(ConfigurationPropertyName name) {
    return foreign.contains(plain(name.toString())) || foreign.contains(word(name));
  }

  /* The environment and the system properties: Kubernetes, for one, sets KVORUM_PORT there. */
  private static boolean isShared(ConfigurationPropertySource source) {
    return !new UnboundElementsSourceFilter().apply(source);
  }

  private static Stream<ConfigurationPropertyName> all(ConfigurationPropertySource source) {
    return source instanceof IterableConfigurationPropertySource names
        ? names.stream()
        : Stream.empty();
  }

  private static String raw(ConfigurationPropertySource source, ConfigurationPropertyName name) {
    ConfigurationProperty property = source.getConfigurationProperty(name);
    return property == null ? "" : String.valueOf(property.getValue());
  }

  private static String nearest(ConfigurationPropertyName name) {
    String given = word(name);
    return SYNONYMS.getOrDefault(
        given,
        Collections.min(ALL, Comparator.comparingInt(known -> distance(given, plain(known)))));
  }

  /* The plain form without an index. */
  private static String word(ConfigurationPropertyName name) {
    return plain(name.toString().replaceAll("\\[\\d+].*", ""));
  }

  /** Without the prefix, capitals and separators. */
  private static String plain(String name) {
    return name.toLowerCase(Locale.ROOT).replaceAll("^kvorum|[^a-z0-9]", "");
  }

  /* The fewest letters to insert, delete, replace or swap. */
  private static int distance(String one, String other) {
    int[][] edits = new int[one.length() + 1][other.length() + 1];
    for (int i = 0; i <= one.length(); i++) {
      for (int j = 0; j <= other.length(); j++) {
        if (i == 0 || j == 0) {
          edits[i][j] = i + j;
          continue;
        }
        int replaced = edits[i - 1][j - 1] + (one.charAt(i - 1) == other.charAt(j - 1) ? 0 : 1);
        edits[i][j] = Math.min(replaced, 1 + Math.min(edits[i - 1][j], edits[i][j - 1]));
        if (i > 1
            && j > 1
            && one.charAt(i - 1) == other.charAt(j - 2)
            && one.charAt(i - 2) == other.charAt(j - 1)) {
          edits[i][j] = Math.min(edits[i][j], edits[i - 2][j - 2] + 1);
        }
      }
    }
    return edits[one.length()][other.length()];
  }
}
