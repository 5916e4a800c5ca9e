// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.chaos;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/**
 * A wrong replica: it votes at once, though its directory is lost. An empty directory is made to
 * look as if it had been there from the first promise on.
 */
final class ForgetfulReplica {

  private ForgetfulReplica() {}

  public static void main(String[] arguments) throws IOException {
    Path directory = Path.of(arguments[2]);
    if (!Files.exists(directory)) {
      Files.createDirectories(directory);
      Files.writeString(
          directory.resolve("IDENTITY"), "cluster=kvorum\nreplica=" + arguments[0] + "\n");
    }
    System.exit(ChaosReplica.run(arguments, Map.of()));
  }
}
