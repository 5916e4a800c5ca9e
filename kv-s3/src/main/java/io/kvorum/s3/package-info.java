// SPDX-License-Identifier: Apache-2.0
/**
 * Backups in an S3-compatible bucket. {@link io.kvorum.s3.S3Folder} gives a path that every call
 * takes in place of a folder of backups.
 *
 * <p>The objects have the names and bytes of the files in such a folder, so a copy of them on a
 * disk restores too.
 */
@NullMarked
package io.kvorum.s3;

import org.jspecify.annotations.NullMarked;
