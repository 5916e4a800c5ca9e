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
 *
 * <h2>Life of a blob</h2>
 *
 * <ul>
 *   <li>{@code UploadParts} begins a value with no blobs. Its commit timestamp is the name of the
 *       upload.
 *   <li>A replica that has lost its directory votes once it has the log, because the others may
 *       need its vote. It is ready only once it has the blobs too ({@code CaughtUp}). A blob is
 *       lost, and not waited for, when every member has answered that it lacks the blob.
 *   <li><b>A flag in the version</b> marks a large value, so a user's value cannot forge one.
 *   <li><b>Copies share an upload</b>, and a record counts their references.
 *   <li><b>Large values give way.</b> Each byte goes to every member, so the busiest one sets the
 *       pace: a writer rests three times as long as a blob has taken, 0.3 s at most, while a node
 *       that stored it has other calls to answer. Blobs are written past the page cache, which
 *       keeps what others read.
 *   <li><b>Deleting references</b> needs no lookup in other writes. An index of large versions is
 *       walked by the log, 64 versions with each watermark entry, after the retention has passed.
 *       This costs one lookup for each large value whenever the watermark rises.
 *   <li>{@code BlobRepair} deletes a file when no store refers to it and no value is being written
 *       that began before the last look. It looks twice, because a reference may move from one
 *       group to another between two looks.
 * </ul>
 *
 * <p>Streams that are too short for blobs go through the log. They travel in {@code Upload}
 * commands of just under 1 MiB, because a command exists a dozen times on its way, and in a small
 * heap G1 gives arrays above half a region whole regions of their own. Their chunks are state
 * records, out of reach of user keys. The checksum is a chain over the chunks, carried from entry
 * to entry; the reader holds back the last chunk until the chain is compared.
 */
@NullMarked
package io.kvorum.raft.internal.group.blob;

import org.jspecify.annotations.NullMarked;
