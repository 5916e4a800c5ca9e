// SPDX-License-Identifier: Apache-2.0
/**
 * Checkpoints of the store: taken beside the writes, kept while they are copied, sent to replicas
 * that the log does not reach any more, verified and installed.
 *
 * <p>Checkpoints are directories in Ratis's directory for the state machine:
 *
 * <pre>
 *   checkpoint-TERM_INDEX/store/...     the store's own files
 *   checkpoint-TERM_INDEX/MANIFEST      position, sizes, hashes; see CheckpointManifest
 *   unfinished-checkpoint/              being written; a start names it if whole, else removes it
 *   stopped-at-damage                   empty; has the next start verify all files, once
 * </pre>
 *
 * <p>A checkpoint is written beside its final name, fsynced, and renamed; all but the links to the
 * store's files happens beside the writes ({@code Checkpointer}). The leader sends its files to a
 * follower that has fallen behind the log. Ratis receives them there and puts them in place, and
 * every hash is verified before the store takes them over. A start verifies and installs the newest
 * checkpoint if the store has not reached it, as after a crash within an installation. Otherwise it
 * compares only names and sizes: the hashes are compared with each copy. The medium is assumed to
 * be a file system on which the fsync of a file or directory also carries the renames before it,
 * for the directory that Ratis renames during an installation is not fsynced by Ratis; its content
 * is fsynced here, before.
 */
@NullMarked
package io.kvorum.fsm.checkpoint;

import org.jspecify.annotations.NullMarked;
