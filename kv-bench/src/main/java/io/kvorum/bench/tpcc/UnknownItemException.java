// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.tpcc;

/** Rolls back a New-Order that names an unknown item, as one in a hundred does on purpose. */
public final class UnknownItemException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  public UnknownItemException() {
    super("the order names an unknown item");
  }
}
