// SPDX-License-Identifier: Apache-2.0
/**
 * Backups of the replicated key space: taken while a replica runs, and restored into a new group.
 *
 * <p>A folder of backups holds a folder for each group, and the restore points of all:
 *
 * <pre>
 *   first/          of the first group of the nodes, which holds the routes
 *   groups/NAME/    of each other group
 *   MOMENTS         "kvorum-moments 1\n" and a line for each restore point, the oldest first
 *   NEWEST          "kvorum-newest 1\n" timestamp " " [ name { "," name } ] "\n" checksum "\n":
 *                   the last restore point, and the writer's groups that were left out then
 *   earlier-moments/TIMESTAMP   a page: as MOMENTS, with points before this one, of 19 digits
 *   LOCK            held while these are written
 *   keeper/LOCK     held by the writer that archives the logs
 * </pre>
 *
 * The folder of a group holds:
 *
 * <pre>
 *   checkpoint-TERM_INDEX/     a backup: everything up to this position of the log
 *     MANIFEST                 sizes and hashes of all files, see CheckpointManifest
 *     BACKUP                   its last commit, its history, and the large values that it lacks
 *     store/...                the store's files; table files that two backups share are one file
 *     parts/SHA-256            bytes of large values that the store refers to; shared, too
 *   log/log-TERM_INDEX         the entries committed after this position
 *   log/log-TERM_INDEX.parts/  bytes of large values that these commits refer to
 *   END                        how far the log files were durable
 *   OWNER                      the history to which an operator has assigned the folder, if any
 *   LOCK, log/LOCK             held while a replica writes a backup or archives commits there
 *   unfinished-.../            being written, or left by a crash; the next backup deletes it
 * </pre>
 *
 * <p>A folder lies on a disk or in a bucket, see {@link
 * io.kvorum.raft.internal.backup.storage.BackupStorage}.
 *
 * <p>The notes (metadata files) are ASCII, with decimal numbers. A reader skips lines of {@code
 * BACKUP} that it does not know; 0.2 writes only the first two, and 0.3 no count of parts.
 *
 * <pre>
 *   BACKUP   := "kvorum-backup 1\n" "commit " timestamp "\n" "history " history "\n"
 *               [ "erased " timestamp "\n" ] "parts " count "\n"
 *               { "lost-part " sha256 "\n" } { "lost-key " hex "\n" }
 *   END      := "kvorum-end 1\n" { run "\n" } checksum "\n"
 *   OWNER    := "kvorum-owner 1\n" { uuid " " timestamp "\n" } checksum "\n"
 *   run      := term " " index " " term " " index " " timestamp " " history
 *   history  := uuid " " uuid " " timestamp
 *   checksum := CRC32C of all text before it, in hexadecimal
 * </pre>
 *
 * A run is a chain of log files: the position after which it begins, and its last durable position
 * and timestamp. On a disk, {@code END} is replaced after each fsync of the log. In a bucket, each
 * log file is written once, and {@code END} follows within ten seconds. A history is the first and
 * the last id of the group's {@link io.kvorum.fsm.interpret.Lineage}, and the timestamp at which
 * the last one began. All three are zero below feature level 3.
 *
 * <p>The format of a log file, version 2. Numbers are big-endian.
 *
 * <pre>
 *   file  := "KVLOG 2\n" term(u64) index(i64) crc entry*
 *   entry := length(i32) term(u64) index(i64) crc command crc
 *   crc   := u32, CRC32C of its head or entry up to itself, without an earlier crc
 * </pre>
 *
 * {@code command} has {@code length} bytes, as {@link io.kvorum.fsm.wire} specifies them; -1 is an
 * entry without one. Indexes rise by one. A file continues where the previous file ends, and then
 * its name says that position. A run must reach its noted end. Beyond that, entries count up to the
 * first that fails its checksum: the writer was stopped there. Version 1 lacks the first crc of an
 * entry. Version 1 is only read. Release 0.2 has continued such a file without noting its end, so
 * changed bytes behind the noted end count as damage there.
 *
 * <p><b>Who may write.</b> The newest history in the notes owns the folder, unless {@code OWNER}
 * names another. A history with the same first id takes the folder over if it began after the last
 * kept commit, or if the folder is assigned to it. Later histories must have higher terms. So a
 * position names one entry in the whole folder. Backups without an id are compared by timestamps
 * and positions.
 *
 * <p><b>Restore points.</b>
 *
 * <pre>
 *   line  := time [ "/" apart "/" behind ] " " timestamp " " timestamp of the first group " "
 *            groups " " crc "\n"
 *   groups, apart, behind := name { "," name } | "-"
 * </pre>
 *
 * {@code crc} is the CRC32C of the line up to itself, in hexadecimal. The last line may end early:
 * there its writer was stopped. A line with the timestamp of the one before replaces it. Releases
 * up to 0.11 take {@code apart} and {@code behind} for a part of the time.
 *
 * <p>For the groups with routes, a restore point is a cut, see {@code
 * io.kvorum.raft.internal.cluster.shard}: every transaction that was decided before the cut is
 * committed in all groups, and no group commits at or below it later. So a transaction that is
 * still prepared there was never decided, and a restore aborts it. The groups in {@code apart} have
 * no routes, and are each restored to the wanted time. So is the first group if all others are
 * apart, unless it has got groups with routes by then: it then ends before those routes. A group in
 * {@code apart} that has become a part of the sharded store by then ends at the restore point. The
 * groups in {@code behind} may lack acknowledged writes; {@code (first)} there marks a backup
 * without a majority.
 *
 * <p><b>The old layout.</b> Releases up to 0.11 have kept a store of one group at the top of the
 * folder. These backups restore the times up to their {@code END}, and are the current ones until
 * the folder has a restore point. The first keeper continues their log until then, so that no gap
 * is left. If there is a file {@code UNSHARDED}, {@code "kvorum-unsharded 1\n" [ timestamp "\n" ]
 * checksum "\n"}, only a restore point after its timestamp counts.
 *
 * <p>Each page, and {@code MOMENTS}, begins with a restore point of the page before it. A repeated
 * restore point counts once.
 *
 * <p>A backup as a stream, from a release up to 0.11, is a snapshot stream, see {@code
 * io.kvorum.store.snapshot}. If the store refers to bytes of large values, they come first:
 *
 * <pre>
 *   stream := ("KVPARTS1" part* 0(u8))? snapshot stream
 *   part   := 1(u8) sha256(32) length(u32) bytes
 * </pre>
 *
 * <p><b>Restoring to a timestamp.</b> The sound backups are ordered by history, then by timestamp.
 * The last backup that is not above the timestamp is installed, leaving out histories after the one
 * that has kept this timestamp. The commands of the log files after that backup are then applied as
 * on a replica, up to the timestamp. The same entries on the same content give the same bytes
 * (invariant T3 of {@link io.kvorum.fsm.interpret}), so the result is the state at that time.
 *
 * <p><b>What is not in a backup</b>: the members of the group, the promises between replicas, and
 * the node-local stores. The restored directory is that of a group of one, which other replicas
 * join. Its log goes on in a term that no replica of the old group can have reached, taken from the
 * clock. So an old directory that meets the new group is found to hold another log, and stops.
 * Sessions and locks of the old group are in a backup, and end by the time of the new log, as they
 * do when their owners are gone.
 */
@NullMarked
package io.kvorum.raft.internal.backup;

import org.jspecify.annotations.NullMarked;
