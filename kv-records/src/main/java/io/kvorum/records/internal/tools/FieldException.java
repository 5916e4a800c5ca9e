// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.tools;

import io.kvorum.api.KvException;

/** A value does not fit a field of a table. The message names the field, and may quote input. */
public final class FieldException extends KvException {

  private static final long serialVersionUID = 1L;

  private final String field;

  public FieldException(String field, String problem) {
    super("field " + field + " " + problem);
    this.field = field;
  }

  /** The path of the field, such as {@code address.city}. */
  public String field() {
    return field;
  }
}
