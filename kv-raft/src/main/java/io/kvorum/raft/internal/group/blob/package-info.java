// SPDX-License-Identifier: Apache-2.0

/**
 * The bytes of large values, beside the log. A value is cut into blobs of up to {@value
 * io.kvorum.raft.internal.group.blob.BlobStore#PART_BYTES} bytes. Each node keeps blobs as files in
 * one directory for all its groups:
 *
 * <pre>
 *   parts/SHA-256          a blob, named by the hash of its bytes in 64 hex digits
 *   parts/SHA-256.N.tmp    being written, or left by a crash; the next start deletes it
 * </pre>
 *
 * <p>Values and groups share blobs that hold the same bytes. So a file is never changed, and no
 * file names its owner: the groups' stores refer to blobs.
 *
 * <p>Internal: may change in any release.
 */
@NullMarked
package io.kvorum.raft.internal.group.blob;

import org.jspecify.annotations.NullMarked;
