// SPDX-License-Identifier: Apache-2.0
/**
 * The register of owners: which map or counter owns which keys. {@code Admission} has the rules,
 * {@code OwnerRegister} what a process remembers, and {@code OwnerSweep} forgets empty owners.
 *
 * <p>The entries are state records of the store's first or only group. So no scan, watch, export or
 * undo meets them, no move takes them along, and checkpoints and backups hold them with the keys. A
 * missing entry is never wrong: its owner is unprotected until its next write. Tables and queues
 * have no entry, because their schema marks their keys. Kvorum's own prefixes are fixed.
 *
 * <h2>Stored format, from feature level 6 on</h2>
 *
 * <pre>
 *   path   := store name            a map; the name is UTF-8
 *           | store name FF         a counter or sequence, so that no longer name nests with it
 *   store  := 00                    the group's own store, sharded or not
 *           | 01                    a sharded store of additional groups alone
 *   entry  := text flags place*     the text is the name of a KeyOwner.Kind
 *   flags  := u8                    1: inherited, 2: overlaps, 4: leaving
 *   place  := text u8               a component of a record, and its index
 *   text   := as DataOutput.writeUTF
 * </pre>
 *
 * <h2>Giving up an entry</h2>
 *
 * <p>A write asks nobody, so a process may still write under an entry that it has read. An entry
 * therefore goes in two steps. The first marks it as leaving, and revokes all that processes
 * remember. The second deletes it if the owner still has no keys after a pause. An owner that
 * writes meanwhile takes the mark back.
 *
 * <p>A node notices a revocation in its own replica within the pause of a new owner. A client must
 * ask for it, and does so once a minute. Only the pause of the sweep is longer than that.
 */
@NullMarked
package io.kvorum.raft.internal.client.owners;

import org.jspecify.annotations.NullMarked;
