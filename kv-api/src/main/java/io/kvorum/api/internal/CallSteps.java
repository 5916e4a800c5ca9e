// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal;

import io.kvorum.api.ReplicatedKv;
import java.util.function.LongSupplier;

/** A {@link ReplicatedKv} that lets maps and sequences make their calls in several steps. */
public interface CallSteps {

  /** A view of the store whose calls all end within one timeout from now. */
  ReplicatedKv withOneDeadline();

  /** Makes a write that does no harm beside the body of a transaction, even if that runs again. */
  long besideBody(LongSupplier write);
}
