// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.backup;

import io.kvorum.api.KvException;
import java.time.Duration;
import java.util.Optional;

/**
 * The status of a node's continuous backups, from {@link io.kvorum.raft.KvNode#backupStatus}.
 *
 * @param isKeeper whether this node writes them now; false while it stands by
 * @param problem as {@link ClusterBackup#problem}
 * @param fullBackupAge the time since the newest full backup was written; with several groups, the
 *     longest such time. Empty unless this node is the keeper and has found or written a full
 *     backup
 * @param fullBackupInterval the time between two full backups, as it was set
 */
public record BackupStatus(
    boolean isKeeper,
    Optional<KvException> problem,
    Optional<Duration> fullBackupAge,
    Duration fullBackupInterval) {}
