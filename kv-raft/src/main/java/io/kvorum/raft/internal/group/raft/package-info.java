// SPDX-License-Identifier: Apache-2.0
/**
 * The seam at Raft: {@link io.kvorum.raft.internal.group.raft.RaftGroup}, and the views of a
 * group's members that are computed from it. The package {@code ratis} implements the seam, and so
 * does the simulation; one contract test holds both.
 */
@NullMarked
package io.kvorum.raft.internal.group.raft;

import org.jspecify.annotations.NullMarked;
