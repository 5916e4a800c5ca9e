// SPDX-License-Identifier: Apache-2.0
/** Backups as a service sees them: one backup, a folder of them, and continuous backups. */
@NullMarked
package io.kvorum.raft.backup;

import org.jspecify.annotations.NullMarked;
