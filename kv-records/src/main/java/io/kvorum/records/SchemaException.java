// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records;

import io.kvorum.api.KvException;

/**
 * A record type, an index or a write does not fit the stored schema of a table or queue. The
 * message names the field or the index. The call has changed nothing.
 */
public final class SchemaException extends KvException {

  private static final long serialVersionUID = 1L;

  /**
   * Creates the exception for the table or queue with this name.
   *
   * @since 0.7
   */
  public SchemaException(String name, String problem) {
    super("\"" + name + "\": " + problem);
  }
}
