// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store;

import io.kvorum.api.StoreFailedException;
import java.util.Locale;
import java.util.Map;

/** A library whose version matters, because Kvorum relies on more than its documented API. */
public record RequiredLibrary(String group, String artifact, String version) {

  /**
   * The error for libraries that the application's build has replaced, with the lines that pin
   * them.
   *
   * @param found describes what the class path has in the place of each
   */
  public static StoreFailedException mismatch(Map<RequiredLibrary, String> found) {
    StringBuilder text = new StringBuilder();
    StringBuilder maven = new StringBuilder();
    StringBuilder gradle = new StringBuilder();
    found.forEach((library, other) -> {
      text.append("Kvorum needs " + library + ", but the class path has " + other + ".\n");
      maven.append(
          String.format(
              Locale.ROOT,
              "  <dependency><groupId>%s</groupId><artifactId>%s</artifactId><version>%s</version></dependency>\n",
              library.group,
              library.artifact,
              library.version));
      gradle.append("  implementation(\"" + library + "!!\")\n");
    });
    return new StoreFailedException(
        text
            + "With Maven, add this to the dependencies in <dependencyManagement>:\n"
            + maven
            + "With Gradle:\n"
            + gradle
            + "Exclude any other artifact that has the same classes. No data was changed.",
        null);
  }

  @Override
  public String toString() {
    return group + ":" + artifact + ":" + version;
  }
}
