// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal;

import io.kvorum.api.KeyRange;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A table or queue, as its stored schema describes it.
 *
 * @param keys all keys that it owns
 * @param keyField the name of the primary key; null for a queue
 * @param fields those of all versions of the record; empty if a later release has changed the
 *     format
 */
public record Description(
    String name,
    boolean isQueue,
    KeyRange keys,
    Closure closure,
    @Nullable String keyField,
    List<Field> fields,
    List<Index> indexes) {

  /** Whether a running or interrupted command keeps the application out. */
  public enum Closure {
    OPEN,
    /** Closed by an undo that keeps newer data. */
    MERGE,
    /** Closed by an undo with {@code --overwrite}. */
    RESET,
    /** Closed by the import of a whole export. */
    IMPORT
  }

  /**
   * A field of a record.
   *
   * @param name its newest name
   * @param formerNames are accepted in input, too
   * @param type as in Java, such as {@code long}, {@code BigDecimal} or {@code List<String>}; or
   *     {@code enum} or {@code record}
   * @param fields those of a nested record, or of the records in a collection
   * @param constants those of an enum
   * @param defaultJson the value in rows that lack the field; null if there is no default
   */
  public record Field(
      String name,
      List<String> formerNames,
      String type,
      List<Field> fields,
      List<String> constants,
      @Nullable String defaultJson) {}

  /**
   * A secondary index.
   *
   * @param fields their paths, such as {@code address.city}
   * @param isReady false until its build has ended
   */
  public record Index(String name, List<String> fields, boolean isUnique, boolean isReady) {}

  public boolean isClosed() {
    return closure != Closure.OPEN;
  }

  /** The command that has closed it, if it is closed. */
  public String closedBy() {
    return closure == Closure.IMPORT ? "kv import" : "kv undo";
  }

  /** The command that opens it without completing the undo or import. */
  public String reopenCommand() {
    return isQueue ? "kv queues reopen " + name : "kv tables repair " + name + " --reopen";
  }

  /** The kind and the name, such as {@code table users}. */
  @Override
  public String toString() {
    return (isQueue ? "queue " : "table ") + name;
  }
}
