// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation.kernel;

import static org.assertj.core.api.Assertions.assertThatCode;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Most plants run only in the long tests, so a change of the product would outdate them unseen. */
final class PlantsTest {

  private static final Path FOLDER = Path.of("src/test/resources/simulation/plants");

  static List<String> plants() throws IOException {
    try (Stream<Path> files = Files.walk(FOLDER)) {
      return files
          .filter(Files::isRegularFile)
          .map(file -> FOLDER.relativize(file).toString().replace(File.separatorChar, '/'))
          .map(name -> name.replaceFirst("\\.txt$", ""))
          .sorted()
          .toList();
    }
  }

  @ParameterizedTest
  @MethodSource("plants")
  void itsEditsStillFitTheProduct(String plant) {
    assertThatCode(() -> Plants.editedSources(List.of(plant))).doesNotThrowAnyException();
  }
}
