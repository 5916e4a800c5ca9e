// SPDX-License-Identifier: Apache-2.0
/**
 * Decides which group a replica belongs to. {@link io.kvorum.raft.internal.node.startup.StartPlan}
 * reads the directory and asks the seeds before any resource is opened; the replica then resumes,
 * joins or founds a group. The package also begins the new history of a restored directory, and
 * handles a lone founder that its former group contacts.
 */
@NullMarked
package io.kvorum.raft.internal.node.startup;

import org.jspecify.annotations.NullMarked;
