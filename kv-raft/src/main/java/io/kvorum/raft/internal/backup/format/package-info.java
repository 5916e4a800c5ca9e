// SPDX-License-Identifier: Apache-2.0
/** Reads and writes the files of a folder of backups. The parent package specifies their bytes. */
@NullMarked
package io.kvorum.raft.internal.backup.format;

import org.jspecify.annotations.NullMarked;
