// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.resources;

/** How a replica on an empty directory finds its group. */
public enum Bootstrap {
  /** The settings name the members, the group is an additional one, or no address is fixed. */
  NAMED,
  /**
   * The replica joins the seeds. It founds a group on a directory that was prepared for that, or by
   * {@code Formation} if the number of replicas is set.
   */
  SEEDS,
  /** The replica founds a group of one at a fixed address, unless a group calls it there. */
  LONE,
  /** The replica was to found a group of one, and joins the group that has called it. */
  CALLED
}
