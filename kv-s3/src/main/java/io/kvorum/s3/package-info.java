// SPDX-License-Identifier: Apache-2.0
/**
 * Backups in an S3-compatible bucket. {@link io.kvorum.s3.S3Folder} gives a path that every call
 * takes in place of a folder of backups.
 *
 * <p>The objects have the names and bytes of the files in such a folder, so a copy of them on a
 * disk restores too. These things differ:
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
package io.kvorum.s3;

import org.jspecify.annotations.NullMarked;
