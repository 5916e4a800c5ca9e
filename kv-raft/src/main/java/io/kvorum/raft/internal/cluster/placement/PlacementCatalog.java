// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.placement;

import io.kvorum.api.StoreCorruptException;
import io.kvorum.raft.internal.net.protocol.NodeProto.PlacementProto;
import java.io.IOException;
import java.time.Duration;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The operator's placement decisions, and where the additional groups are.
 *
 * @param version 0 while none is stored
 */
public record PlacementCatalog(long version, PlacementProto content) {

  /** The catalog of a cluster that has stored none. */
  public static final PlacementCatalog NONE =
      new PlacementCatalog(0, PlacementProto.getDefaultInstance());

  private static final Duration DEFAULT_REPAIR_DELAY = Duration.ofMinutes(5);

  /** Reads a stored catalog. */
  public static PlacementCatalog decode(long version, byte[] content) {
    try {
      return new PlacementCatalog(version, PlacementProto.parseFrom(content));
    } catch (IOException e) {
      throw new StoreCorruptException("the placement catalog cannot be read", e);
    }
  }

  /** How long a node may be silent before its replicas are replaced. */
  public Duration repairDelay() {
    return content.getRepairMillis() == 0
        ? DEFAULT_REPAIR_DELAY
        : Duration.ofMillis(content.getRepairMillis());
  }

  /** The content for a restore onto one node: the repair delay, and the restored placed groups. */
  public PlacementProto restored(Set<String> groups, String node, String address) {
    PlacementProto.Builder next =
        PlacementProto.newBuilder().setRepairMillis(content.getRepairMillis());
    PlacementProto.Group alone = PlacementProto.Group.newBuilder().putVoters(node, address).build();
    groups.stream().filter(content::containsGroups).forEach(name -> next.putGroups(name, alone));
    return next.build();
  }

  /** The groups that are placed, by name. */
  public SortedMap<String, PlacementProto.Group> groups() {
    return new TreeMap<>(content.getGroupsMap());
  }

  /** The groups that a node has noted as its own, because other nodes may not know them. */
  public Set<String> unplaced(String node) {
    String names = content.getUnplacedMap().get(node);
    return names == null ? Set.of() : Set.of(names.split(",", -1));
  }

  /** Whether a node is to have a replica of a group. */
  public boolean wants(String group, String node) {
    PlacementProto.Group placed = content.getGroupsMap().get(group);
    return placed != null && (placed.containsVoters(node) || placed.getIncoming().equals(node));
  }
}
