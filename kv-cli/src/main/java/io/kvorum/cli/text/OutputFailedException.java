// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.text;

import io.kvorum.api.DiskError;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Pipe;

/** Standard output could not be written; the message is one sentence for the user. */
public final class OutputFailedException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  public OutputFailedException(IOException cause) {
    super("standard output could not be written: " + DiskError.reason(cause), cause);
  }

  /**
   * Whether the program that reads the output has ended, as {@code head} does when it has seen
   * enough.
   */
  public boolean isReaderGone() {
    return String.valueOf(getMessage()).endsWith(sentence());
  }

  /*
   * Java has no type for a broken pipe, only the system's error message, in the language of the
   * process.
   */
  private static String sentence() {
    try {
      Pipe pipe = Pipe.open();
      try (Pipe.SinkChannel in = pipe.sink()) {
        pipe.source().close();
        var _ = in.write(ByteBuffer.allocate(1));
      }
    } catch (IOException e) {
      return String.valueOf(e.getMessage());
    }
    return "Broken pipe";
  }
}
