// SPDX-License-Identifier: Apache-2.0
/** Files, locks and listings of a folder of backups, on a disk or in a bucket. */
@NullMarked
package io.kvorum.raft.internal.backup.storage;

import org.jspecify.annotations.NullMarked;
