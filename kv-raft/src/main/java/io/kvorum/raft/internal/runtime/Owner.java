// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.runtime;

/** A party for which resources are kept, and whose end releases them. Thread-safe. */
public interface Owner {

  /** An owner that lives as long as this process. */
  Owner PROCESS = release -> () -> {};

  /**
   * Has a resource released at the end of this owner; at once, if the owner has ended.
   *
   * @param release must not block
   * @return withdraws the release, once the resource has ended in another way
   */
  Runnable own(Runnable release);
}
