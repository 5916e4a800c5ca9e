// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.chaos;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.Random;
import java.util.regex.Pattern;

/** One changed bit in a file, and so in each hard link to that file. */
final class FlippedBit {

  private final Path file;
  private final byte[] damaged;

  private FlippedBit(Path file, byte[] damaged) {
    this.file = file;
    this.damaged = damaged;
  }

  /** Flips a bit in the first half of a file: the end of a table file has padding. */
  static FlippedBit in(Path file, Random random) throws IOException {
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      byte[] bytes = Files.readAllBytes(file);
      int at = random.nextInt(1 + bytes.length / 2);
      bytes[at] ^= (byte) (1 << random.nextInt(Byte.SIZE));
      var _ = channel.write(ByteBuffer.wrap(bytes, at, 1), at);
      return new FlippedBit(file, bytes);
    }
  }

  /** Whether a file of the same name below this directory still has the damage. */
  boolean isIn(Path directory) {
    return Directories.files(directory, Pattern.quote(file.toFile().getName())).stream()
        .anyMatch(this::isDamaged);
  }

  private boolean isDamaged(Path other) {
    try {
      return Arrays.equals(Files.readAllBytes(other), damaged);
    } catch (NoSuchFileException e) {
      return false;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public String toString() {
    return "the flipped bit in " + file;
  }
}
