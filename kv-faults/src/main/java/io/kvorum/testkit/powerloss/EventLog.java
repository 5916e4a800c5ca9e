// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.powerloss;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads the log that {@code recorder.c} wrote; the grammar is at the head of that file. */
final class EventLog {

  private static final int HEADER_BYTES = 40;
  private static final Event.Kind[] KINDS = Event.Kind.values();

  /** The piece by which Ratis extends a file. */
  private static final byte[] ZEROS = new byte[1 << 20];

  private EventLog() {}

  /** All complete events. A truncated last event is left out, because its call never returned. */
  static List<Event> read(Path log) throws IOException {
    List<Event> events = new ArrayList<>();
    try (FileChannel channel = FileChannel.open(log, StandardOpenOption.READ)) {
      ByteBuffer in = channel.map(FileChannel.MapMode.READ_ONLY, 0, channel.size());
      in.order(ByteOrder.nativeOrder());
      for (Event event = next(in); event != null; event = next(in)) {
        events.add(event);
      }
    }
    if (events.isEmpty() || events.get(0).kind() != Event.Kind.ROOT) {
      throw new IOException(
          "the child process of the power-loss test was not recorded: the trace file "
              + log
              + " does not declare a root directory");
    }
    return events;
  }

  /**
   * The event at the position of a buffer. If the event is incomplete, returns null and leaves the
   * position unchanged.
   */
  static @Nullable Event next(ByteBuffer in) throws IOException {
    int start = in.position();
    if (in.remaining() < HEADER_BYTES) {
      return null;
    }
    int type = in.getInt();
    int flags = in.getInt();
    long file = in.getLong();
    long offset = in.getLong();
    long length = in.getLong();
    int n1 = in.getInt();
    int n2 = in.getInt();
    if (type < 1 || type > KINDS.length || n1 < 0 || n2 < 0) {
      throw new IOException(
          "the power-loss test's trace file has an invalid record at byte " + start);
    }
    if (in.remaining() < (long) n1 + n2) {
      in.position(start);
      return null;
    }
    byte[] first = new byte[n1];
    byte[] second = new byte[n2];
    in.get(first).get(second);
    if (KINDS[type - 1] == Event.Kind.WRITE && length > 0) {
      first = length == ZEROS.length ? ZEROS : new byte[Math.toIntExact(length)];
    }
    return new Event(KINDS[type - 1], flags, file, offset, length, first, second);
  }
}
