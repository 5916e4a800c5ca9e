// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.text;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import org.jspecify.annotations.Nullable;

/**
 * Standard output for results that must arrive completely. Unlike {@link System#out}, it throws
 * when it cannot write, and it remembers the error, because a PrintWriter would ignore it. One
 * thread.
 */
public final class StandardOutput extends OutputStream {

  private final OutputStream out = new FileOutputStream(FileDescriptor.out);
  private @Nullable OutputFailedException failure;

  @Override
  public void write(int single) throws IOException {
    write(new byte[] {(byte) single}, 0, 1);
  }

  @Override
  public void write(byte[] bytes, int offset, int length) throws IOException {
    try {
      out.write(bytes, offset, length);
    } catch (IOException e) {
      if (failure == null) {
        failure = new OutputFailedException(e);
      }
      throw e;
    }
  }

  /** The error that has left the output incomplete; null if there is none. */
  public @Nullable OutputFailedException failure() {
    return failure;
  }
}
