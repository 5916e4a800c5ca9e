// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal;

import io.kvorum.api.KeyValue;
import java.util.ArrayList;
import java.util.List;

/**
 * The first state records of a range. Their arrays may be shared, and must not be changed.
 *
 * @param records empty also if the first record alone is too long
 * @param isLast whether the range has no further record
 */
public record RecordPage(List<KeyValue> records, boolean isLast) {

  /** Collects records up to a number, and up to a total length of their values. */
  public static final class Builder {

    private final List<KeyValue> records = new ArrayList<>();
    private final int limit;
    private long room;

    public Builder(int limit, long maxBytes) {
      this.limit = limit;
      this.room = maxBytes;
    }

    /** Whether the page can take one more record with a value of this length. */
    public boolean fits(int valueLength) {
      return records.size() < limit && valueLength <= room;
    }

    /** Adds a record if it fits, and returns whether it did. */
    public boolean add(KeyValue record) {
      boolean fits = fits(record.value().length);
      if (fits) {
        records.add(record);
        room -= record.value().length;
      }
      return fits;
    }

    public RecordPage build(boolean isLast) {
      return new RecordPage(records, isLast);
    }
  }
}
