// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal;

import io.kvorum.api.StoreFailedException;
import java.io.IOException;
import java.io.InputStream;
import java.lang.module.ModuleDescriptor.Version;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;

/**
 * Refuses a mix of versions of Kvorum's own jars, which call each other's internal classes.
 *
 * <p>Each module calls {@link #check} at its entry points, because it may be the only new jar. An
 * older kv-api lacks this class, so the caller turns a NoClassDefFoundError into {@link #OLD_API}.
 */
public final class KvorumJars {

  private static final String FIX =
      """
      With Maven, remove the versions from your io.kvorum dependencies, and add this to the \
      dependencies in <dependencyManagement>:
        <dependency><groupId>io.kvorum</groupId><artifactId>kvorum-bom</artifactId>\
      <version>VERSION</version><type>pom</type><scope>import</scope></dependency>
      With Gradle:
        implementation(platform("io.kvorum:kvorum-bom:VERSION"))
      No data was changed.\
      """;

  /** A constant, which the compiler copies into the caller. */
  public static final String OLD_API =
      "Kvorum's jars must have one version, but kv-api is older than the others. Below,"
          + " replace VERSION with the newest Kvorum version in your build.\n"
          + FIX;

  private static final List<String> ARTIFACTS =
      List.of(
          "kv-api",
          "kv-store",
          "kv-fsm",
          "kv-raft",
          "kv-records",
          "kv-metrics",
          "kv-s3",
          "kv-testkit",
          "kv-cli",
          "kvorum-spring-boot-starter");

  private static volatile boolean isChecked;

  private KvorumJars() {}

  /** Throws StoreFailedException for a mix. Classes without Maven's metadata are accepted. */
  public static void check() {
    if (!isChecked) {
      check(KvorumJars.class.getClassLoader());
      isChecked = true;
    }
  }

  static void check(ClassLoader classes) {
    Map<String, String> found = new TreeMap<>();
    for (String artifact : ARTIFACTS) {
      versionOf("io.kvorum", artifact, classes).ifPresent(version -> found.put(artifact, version));
    }
    if (Set.copyOf(found.values()).size() > 1) {
      // The parser needs a leading digit, which the version of a private build may lack.
      String newest =
          Collections.max(
              found.values(), Comparator.comparing(version -> Version.parse("0." + version)));
      throw new StoreFailedException(
          "Kvorum's jars must have one version, but the class path has "
              + found
              + ".\n"
              + FIX.replace("VERSION", newest),
          null);
    }
  }

  /** Reads Maven's metadata. Unlike the manifest, that file survives the merging of jars. */
  public static Optional<String> versionOf(String group, String artifact, ClassLoader classes) {
    String file = "META-INF/maven/" + group + "/" + artifact + "/pom.properties";
    try (InputStream in = classes.getResourceAsStream(file)) {
      Properties pom = new Properties();
      if (in != null) {
        pom.load(in);
      }
      return Optional.ofNullable(pom.getProperty("version"));
    } catch (IOException e) {
      throw new StoreFailedException("cannot read " + file + " from the class path", e);
    }
  }
}
