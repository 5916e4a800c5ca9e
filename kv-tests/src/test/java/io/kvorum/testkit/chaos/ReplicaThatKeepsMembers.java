// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.chaos;

import java.io.IOException;
import java.util.Map;

/** A wrong replica: it says that a member was removed, which still counts. */
final class ReplicaThatKeepsMembers {

  private ReplicaThatKeepsMembers() {}

  public static void main(String[] arguments) throws IOException {
    System.exit(ChaosReplica.run(arguments, Map.of("REMOVE", (node, member) -> "")));
  }
}
