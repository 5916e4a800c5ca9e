// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import io.kvorum.api.SyncMode;
import java.time.Duration;
import java.util.List;
import java.util.Random;

/**
 * The cluster of a seed.
 *
 * @param nodes at the start
 * @param replicas the voters of each group; 0: the operator names the members, and all nodes vote
 * @param groups beside the first one
 * @param zones 0: no node names its zone
 */
record Shape(
    int nodes,
    int replicas,
    int groups,
    int zones,
    int clients,
    SyncMode syncMode,
    int checkpointEvery,
    Duration repairDelay) {

  static Shape draw(Random random) {
    boolean isPlaced = random.nextInt(4) > 0;
    int replicas = random.nextInt(8) == 0 ? 5 : 3;
    return new Shape(
        isPlaced ? replicas + random.nextInt(replicas == 5 ? 2 : 3) : replicas,
        isPlaced ? replicas : 0,
        isPlaced || random.nextBoolean() ? List.of(0, 1, 1, 2).get(random.nextInt(4)) : 0,
        isPlaced && random.nextInt(3) == 0 ? 3 : 0,
        random.nextInt(4),
        random.nextBoolean() ? SyncMode.SYNC : SyncMode.NOWAL,
        List.of(20, 100, 1_000).get(random.nextInt(3)),
        Duration.ofSeconds(List.of(2, 4, 30).get(random.nextInt(3))));
  }

  boolean isPlaced() {
    return replicas > 0;
  }

  List<String> groupNames() {
    return List.of("g1", "g2").subList(0, groups);
  }
}
