// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.contract;

import io.kvorum.testkit.simulation.Simulated;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@Simulated
class MapsOnClientTest extends MapCases {

  @TempDir static Path folder;

  @BeforeAll
  static void start() {
    start(folder, true, false);
  }
}
