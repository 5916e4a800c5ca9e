// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal;

import io.kvorum.api.KeyValue;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The reads with which a store serves a {@link ListingIndex} in fewer requests and less memory. */
public interface IndexReads {

  /**
   * As {@link io.kvorum.api.ReplicatedKv#getAll}, with the target of the first key: the key that
   * consists of the prefix and the first key's value. The target is a guess from the state before
   * the read. So the result is one state, but it may lack the target, or have a former one.
   */
  List<KeyValue> getAllWithTarget(List<byte[]> keys, byte[] targetPrefix);

  /**
   * The values of the leading keys at a timestamp: about a MiB of them, and at least one. A key
   * without a value has null.
   */
  List<byte @Nullable []> leadingValues(List<byte[]> keys, long timestamp);
}
