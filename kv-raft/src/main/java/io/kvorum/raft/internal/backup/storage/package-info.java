// SPDX-License-Identifier: Apache-2.0
/**
 * Files, locks and listings of a folder of backups, on a disk or in a bucket.
 *
 * <p>The objects in a bucket have the names and bytes of the files on a disk. These things differ:
 *
 * <pre>
 *   LOCK                        "held " uuid " " renewals "\n" | "free\n"
 *   unfinished-checkpoint-NAME  empty; hides checkpoint-NAME/ while that is written or deleted
 *   begun-checkpoint-NAME       empty; from a writer that may not delete. It hides the backup
 *   finished-checkpoint-NAME    empty; until this mark is there too
 *   metadata "sha256"           of each object: the hash of its content, in hexadecimal
 * </pre>
 */
@NullMarked
package io.kvorum.raft.internal.backup.storage;

import org.jspecify.annotations.NullMarked;
