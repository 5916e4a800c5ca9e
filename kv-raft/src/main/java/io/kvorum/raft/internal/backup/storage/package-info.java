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
 *
 * <h2>Why a bucket has another writer</h2>
 *
 * <p>Disks and buckets have one layout and one plan for restoring. The writer differs, because an
 * object cannot grow and each request costs money:
 *
 * <ul>
 *   <li>Each batch of commits is a new object, named after the position before its first entry. The
 *       name of the next object follows from the last one, so a writer finds the end without a
 *       listing.
 *   <li>{@code END} only proves how far the log must reach, so it is replaced every ten seconds.
 *       Readers follow the objects after it.
 *   <li>Restore, check and prune list the log. They hold a number for each object, and request
 *       objects ahead. A full backup lists it only to find large values that it can copy.
 *   <li>A prune does not stop the writer, so it spares all objects from the noted end on.
 *   <li>A failed full backup stays hidden in the bucket, for the next attempt. Holding the
 *       checkpoint for a retry would keep the Raft log from being purged.
 *   <li>Reads still go through {@code java.nio.file.Path}, which is the public type of a folder.
 *       All changes go through {@code BackupStorage}.
 * </ul>
 *
 * <p>On a disk the writer appends instead. A file for each batch would be over a million files a
 * month, and would exhaust the inodes of a small volume.
 */
@NullMarked
package io.kvorum.raft.internal.backup.storage;

import org.jspecify.annotations.NullMarked;
