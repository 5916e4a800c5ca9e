// SPDX-License-Identifier: Apache-2.0
/**
 * The mechanisms of one Raft group, one per package: writes, reads, watches, membership and
 * maintenance. The package {@code node.replica} assembles them into a replica. This package holds
 * the audit log, which several of them write.
 *
 * <p><b>Audit lines come from the caller.</b> The log cannot tell an import, or a prefix delete
 * over several groups, from ordinary writes, and it does not know who sent a forwarded command. So
 * the caller reports these actions, and a node adds what the connection proves. The leader logs
 * changes of members itself. An audit line is no log entry: it needs no feature level, and is lost
 * with the node's log files.
 */
@NullMarked
package io.kvorum.raft.internal.group;

import org.jspecify.annotations.NullMarked;
