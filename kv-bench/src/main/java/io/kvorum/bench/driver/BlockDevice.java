// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.driver;

import io.kvorum.testkit.process.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The block device that holds a folder, and the bytes written to it, as Linux counts them: by any
 * process, including the journal of the file system. Where there is no such count, as on an overlay
 * or in memory, this record gives the reason and no numbers.
 *
 * @param folder a folder on the device
 * @param stat the file with the counts; null where there is none
 * @param source in one line for the reader of a report, what the bytes are or why there are none
 */
public record BlockDevice(Path folder, @Nullable Path stat, String source) {

  private static final Path DEVICES = Path.of("/sys/dev/block");
  private static final int SECTOR_BYTES = 512; // whatever the device's own sectors are
  private static final int SECTORS_WRITTEN = 6;

  /** The device of an existing folder. */
  public static BlockDevice of(Path folder) {
    long device;
    try {
      device = ((Number) Files.getAttribute(folder, "unix:dev")).longValue();
    } catch (IOException | UnsupportedOperationException | IllegalArgumentException e) {
      return unknown(folder, "the device of " + folder + " cannot be determined: " + e);
    }
    return of(folder, DEVICES, numbers(device));
  }

  /**
   * As {@link #of(Path)}.
   *
   * @param devices where each device has a folder, named after its numbers
   */
  static BlockDevice of(Path folder, Path devices, String numbers) {
    Path found = devices.resolve(numbers);
    if (!Files.exists(found)) {
      return unknown(
          folder,
          folder
              + " is on no block device of its own ("
              + numbers
              + "), but on an overlay, in"
              + " memory or the like: choose another --dir");
    }
    Path stat = found.resolve("stat");
    BlockDevice device =
        new BlockDevice(
            folder,
            stat,
            "device bytes: sectors written to the block device of "
                + folder
                + " ("
                + name(found)
                + "), by whomever: let nobody else write there");
    try {
      device.read(stat);
    } catch (IOException | RuntimeException e) {
      return unknown(folder, stat + " cannot be read: " + e);
    }
    return device;
  }

  /* As glibc packs major and minor number into one. */
  static String numbers(long device) {
    long major = ((device >>> 8) & 0xfff) | ((device >>> 32) & ~0xfffL);
    long minor = (device & 0xff) | ((device >>> 12) & ~0xffL);
    return major + ":" + minor;
  }

  /**
   * Syncs the file system, and returns the bytes written to the device since the system started;
   * null where they are not counted.
   */
  public @Nullable Long settledBytes() throws IOException {
    Path counts = stat;
    if (counts == null) {
      return null;
    }
    Programs.run(300, new ProcessBuilder("sync", "-f", folder.toString()));
    return read(counts);
  }

  private long read(Path counts) throws IOException {
    String[] fields = Files.readString(counts).trim().split(" +", -1);
    return Math.multiplyExact(Long.parseLong(fields[SECTORS_WRITTEN]), SECTOR_BYTES);
  }

  private static String name(Path device) {
    try {
      return String.valueOf(device.toRealPath().getFileName());
    } catch (IOException e) {
      return device.toString();
    }
  }

  private static BlockDevice unknown(Path folder, String why) {
    return new BlockDevice(folder, null, "device bytes: not counted, " + why);
  }
}
