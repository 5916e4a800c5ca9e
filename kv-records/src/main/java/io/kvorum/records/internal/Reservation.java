// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal;

import io.kvorum.api.Transaction;

/** Keeps a table or queue closed while an import writes its keys. Writing its schema opens it. */
public interface Reservation {

  /** Stores a closed schema. Throws if a schema exists, unless another import has closed it. */
  void acquire(Transaction tx);

  /** Throws if another command has taken over. */
  void checkOwner(Transaction tx);
}
