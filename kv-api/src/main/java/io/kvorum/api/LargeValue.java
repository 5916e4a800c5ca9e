// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import java.io.InputStream;

/**
 * A value that is read as a stream, see {@link ReplicatedKv#openStream}. The stream shows one
 * version of its key, regardless of later writes, deletes and garbage collection. It keeps that
 * version on disk until it is closed, and takes a few hundred KiB of memory. It verifies the hash
 * of each chunk that it reads.
 *
 * <p>A read throws {@link java.io.IOException} after the stream or its node was closed, and after
 * the replica has installed a checkpoint from another replica. It also does so if no reachable node
 * has the next bytes. Open the value again then, on this or another node. A read throws {@link
 * StoreCorruptException} if the stored bytes are damaged. Read the stream from one thread at a
 * time. Any thread may close it, also during a read.
 *
 * <pre>{@code
 * try (LargeValue value = kv.openStream(key)) {
 *   if (value != null) {
 *     value.transferTo(out); // one version, whatever is written meanwhile
 *   }
 * }
 * }</pre>
 */
public abstract class LargeValue extends InputStream {

  /** Returns the length of the whole value, in bytes. */
  public abstract long length();

  /** Closes the stream. Idempotent. */
  @Override
  public abstract void close();
}
