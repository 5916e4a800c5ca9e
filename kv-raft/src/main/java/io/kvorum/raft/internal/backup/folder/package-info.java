// SPDX-License-Identifier: Apache-2.0
/** Work on a whole folder of backups: its owner, its check and its pruning. */
@NullMarked
package io.kvorum.raft.internal.backup.folder;

import org.jspecify.annotations.NullMarked;
