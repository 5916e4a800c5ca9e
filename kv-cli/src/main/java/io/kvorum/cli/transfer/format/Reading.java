// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.format;

import io.kvorum.api.Mutation;
import io.kvorum.api.MvccStore;
import io.kvorum.api.internal.lock.LockKeys;
import io.kvorum.cli.text.Progress;
import java.io.BufferedReader;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * One pass over a file: the rules that hold for an entry in any format.
 *
 * @param file its name, for messages
 * @param maxValueBytes of the group that gets the entries
 */
public record Reading(String file, int maxValueBytes, Notices notices, EntryVisitor visitor)
    implements Source.Content {

  @Override
  public void readCsv(Source source, BufferedReader text) throws IOException {
    CsvFile.read(source, text, this);
  }

  @Override
  public void readJson(Source.Text text) throws IOException {
    JsonLines.Shape shape = JsonLines.shape(text.open(), this);
    JsonLines.read(text.open(), shape, this);
  }

  @Override
  public void readWorkbook(XlsxArchive archive, Progress progress) throws IOException {
    XlsxFile.read(archive, this, progress);
  }

  /**
   * Checks an entry, and hands it on.
   *
   * @param expireAt 0 for never
   */
  void entry(Place place, byte @Nullable [] key, byte @Nullable [] value, long expireAt) {
    if (key == null || key.length == 0) {
      throw place.refused(key == null ? "there is no key" : "the key is empty");
    }
    if (key.length > MvccStore.MAX_KEY_BYTES) {
      throw place.refused(
          "the key has " + key.length + " bytes; the limit is " + MvccStore.MAX_KEY_BYTES);
    }
    if (value == null) {
      throw place.refused("there is no value");
    }
    if (value.length > maxValueBytes) {
      throw place.refused("the value has " + value.length + " bytes; " + limit());
    }
    if (LockKeys.contains(key)) {
      notices.add(place, "left out, because keys below " + LockKeys.NAME + " are locks");
    } else {
      visitor.visit(new Mutation.Put(key, value, expireAt), place);
    }
  }

  /** For messages. */
  public String limit() {
    return limit(maxValueBytes);
  }

  public static String limit(int maxValueBytes) {
    return "a value may have " + maxValueBytes + " bytes (maxValueBytes)";
  }
}
