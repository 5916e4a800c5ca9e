// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal;

import io.kvorum.api.Mutation;
import io.kvorum.api.Update;
import java.util.List;
import java.util.function.Supplier;

/** A {@link io.kvorum.api.Transaction} that tells afterwards which numbers its updates have met. */
public interface DeferredUpdates {

  /**
   * Leaves updates to the commit, as {@link io.kvorum.api.Transaction#update} does.
   *
   * @param updates adds, minima and maxima of one key, and all updates of that key
   * @return for use after the commit: the state of the key before these updates
   */
  Supplier<Mutation> defer(List<Update> updates);
}
