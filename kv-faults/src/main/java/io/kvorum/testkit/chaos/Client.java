// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.chaos;

/** A client that makes one call after the other, on one thread. */
interface Client {

  /**
   * Makes a call.
   *
   * @return whether a write of this call was acknowledged
   * @throws io.kvorum.api.KvException if the group did not serve the call, which is allowed
   * @throws AssertionError if the response breaks a promise
   */
  boolean call();
}
