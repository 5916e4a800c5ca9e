// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.chaos;

import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.PlantedCommands;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** A wrong node: its groups go on taking writes of keys that they have handed over. */
final class GroupsThatKeepMovedKeys {

  private GroupsThatKeepMovedKeys() {}

  public static void main(String[] arguments) throws IOException {
    System.exit(
        GroupsReplica.run(
            arguments,
            node -> {
              PlantedCommands.into(
                  node, () -> PlantedCommands::keepMovedKeys, GroupsThatKeepMovedKeys::whenDue);
              return node;
            }));
  }

  /* Each move leaves a second for a write that the new group does not get. */
  private static CompletableFuture<Boolean> whenDue(Request request) {
    return PlantedCommands.takesKeys(request)
        ? new CompletableFuture<Boolean>().completeOnTimeout(true, 1, TimeUnit.SECONDS)
        : CompletableFuture.completedFuture(true);
  }
}
