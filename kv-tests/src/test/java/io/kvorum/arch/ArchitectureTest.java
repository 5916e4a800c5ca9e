// SPDX-License-Identifier: Apache-2.0
package io.kvorum.arch;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.core.importer.Location;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.junit.ArchTests;
import com.tngtech.archunit.junit.CacheMode;
import com.tngtech.archunit.junit.LocationProvider;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/** All architecture rules share one import, which takes longer than the rules do. */
@AnalyzeClasses(
    locations = ArchitectureTest.Product.class,
    importOptions = ArchitectureTest.Product.class,
    cacheMode = CacheMode.PER_CLASS)
final class ArchitectureTest {

  private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
  static final Path PAGE = ROOT.resolve("docs/design/architecture.md");

  @ArchTest static final ArchTests MODULES = ArchTests.in(ModuleRules.class);
  @ArchTest static final ArchTests RAFT_FAMILY = ArchTests.in(RaftFamilyRules.class);
  @ArchTest static final ArchTests INTERPRETER = ArchTests.in(InterpreterRules.class);
  @ArchTest static final ArchTests NODE = ArchTests.in(NodeRules.class);
  @ArchTest static final ArchTests WRAPPERS = ArchTests.in(WrapperRules.class);
  @ArchTest static final ArchTests RUNTIME = ArchTests.in(RuntimeRules.class);
  @ArchTest static final ArchTests WAITS = ArchTests.in(WaitRules.class);

  static List<String> modules() {
    try {
      return Pattern.compile("<module>([\\w-]+)<")
          .matcher(Files.readString(ROOT.resolve("pom.xml")))
          .results()
          .map(found -> found.group(1))
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The classes of every module, except those that protoc generates. */
  static final class Product implements LocationProvider, ImportOption {

    @Override
    public Set<Location> get(Class<?> test) {
      Set<Location> locations = new HashSet<>();
      for (String module : modules()) {
        if (Files.exists(ROOT.resolve(module).resolve("src/main/java"))) {
          Path classes = ROOT.resolve(module).resolve("target/classes");
          assertThat(classes).as("kv-tests/pom.xml must list " + module).isNotEmptyDirectory();
          locations.add(Location.of(classes));
        }
      }
      return locations;
    }

    @Override
    public boolean includes(Location location) {
      String generated =
          location
              .asURI()
              .toString()
              .replace("/target/classes/", "/target/generated-sources/protobuf/java/")
              .replaceFirst("([$][^/]*)?[.]class$", ".java");
      return !Files.isRegularFile(Path.of(URI.create(generated)));
    }
  }
}
