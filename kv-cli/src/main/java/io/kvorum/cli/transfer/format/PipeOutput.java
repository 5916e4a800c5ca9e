// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.format;

import java.io.IOException;
import java.io.OutputStream;

/**
 * Passes an export on so that no reader takes a part of it for the whole. Until {@link #finish},
 * each write ends within a quoted cell or a JSON object, and is so short that a pipe takes all of
 * it or nothing. So the output of a killed or failed export is empty or malformed. One thread.
 */
final class PipeOutput extends OutputStream {

  /** PIPE_BUF. */
  private static final int ATOMIC_BYTES =
      "Linux".equals(System.getProperty("os.name")) ? 4096 : 512;

  private final OutputStream out;
  private final boolean isCsv;
  private final byte[] pending = new byte[ATOMIC_BYTES];
  private int length;

  /** The longest part of the pending bytes after which the export is malformed. */
  private int cut;

  private boolean isInQuotes;

  PipeOutput(OutputStream out, boolean isCsv) {
    this.out = out;
    this.isCsv = isCsv;
  }

  @Override
  public void write(int next) throws IOException {
    if (length == pending.length) {
      int passed = cut == 0 ? length : cut; // only a header has no quotes for so long
      out.write(pending, 0, passed);
      length -= passed;
      System.arraycopy(pending, passed, pending, 0, length);
      cut = 0;
    }
    pending[length++] = (byte) next;
    isInQuotes ^= next == '"';
    if (isCsv ? isInQuotes : next != '}' && next != '\n') {
      cut = length;
    }
  }

  /** Follows the last byte of a complete export. */
  void finish() throws IOException {
    out.write(pending, 0, length);
  }
}
