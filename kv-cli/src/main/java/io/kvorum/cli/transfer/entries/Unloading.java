// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.entries;

import io.kvorum.api.KeyValue;
import io.kvorum.api.KvException;
import io.kvorum.api.internal.lock.LockKeys;
import io.kvorum.cli.data.KeySpace;
import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.text.Progress;
import io.kvorum.cli.text.Shown;
import io.kvorum.cli.transfer.format.EntryOutput;
import io.kvorum.cli.transfer.format.ExpiryOptions;
import io.kvorum.fsm.interpret.AnnouncedKeys;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;

/** Lays out the entries of one export, and counts them. One thread. */
final class Unloading implements KeySpace.Visitor {

  private final EntryOutput out;
  private final boolean withoutLarge;
  private final boolean withExpiries;
  private final Progress progress;
  private long written;
  private long left;
  private long ofLibrary;
  private long announced;

  /**
   * @param withoutLarge whether large values are left out; they are refused otherwise
   */
  Unloading(EntryOutput out, boolean withoutLarge, boolean withExpiries, Progress progress) {
    this.out = out;
    this.withoutLarge = withoutLarge;
    this.withExpiries = withExpiries;
    this.progress = progress;
  }

  @Override
  public boolean visit(KeyValue entry, long expireAt) {
    if (LockKeys.contains(entry.key())) {
      ofLibrary++;
    } else if (expireAt == AnnouncedKeys.WITH_LEASE) {
      announced++;
    } else if (expireAt == AnnouncedKeys.MAYBE_WITH_LEASE) {
      throw new InvalidInputException(
          "cannot export: this node has got its data by a copy or a restore since the requested"
              + " time, and cannot tell which keys have ended with a lease; ask a node that has"
              + " run since then, or restore a backup of that time");
    } else if (entry.isLarge()) {
      leaveOut(entry);
    } else {
      try {
        out.add(entry, withExpiries ? ExpiryOptions.timeOf(expireAt) : null);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      progress.reached(++written);
    }
    return true;
  }

  private void leaveOut(KeyValue entry) {
    if (!withoutLarge) {
      throw new KvException(
          "the value of "
              + Shown.bytes(entry.key())
              + " is a large value of "
              + entry.valueLength()
              + " bytes, which cannot be exported; add --without-large to skip large values,"
              + " or use kv backup",
          null);
    }
    left++;
  }

  /** What the file lacks or may lose, apart from large values. */
  List<String> warnings() {
    List<String> all = new ArrayList<>(out.warnings());
    if (ofLibrary > 0) {
      all.add(
          ofLibrary + " entries were left out, because keys below " + LockKeys.NAME + " are locks");
    }
    if (announced > 0) {
      all.add(
          announced + " entries were left out, because they are announced and end with a lease");
    }
    return all;
  }

  /** How many entries it has laid out. */
  long written() {
    return written;
  }

  /** How many with large values it has left out. */
  long left() {
    return left;
  }
}
