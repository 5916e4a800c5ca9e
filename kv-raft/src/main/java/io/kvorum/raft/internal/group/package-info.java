// SPDX-License-Identifier: Apache-2.0
/**
 * The mechanisms of one Raft group, one per package: writes, reads, watches, membership and
 * maintenance. The package {@code node.replica} assembles them into a replica. This package holds
 * the audit log, which several of them write.
 */
@NullMarked
package io.kvorum.raft.internal.group;

import org.jspecify.annotations.NullMarked;
