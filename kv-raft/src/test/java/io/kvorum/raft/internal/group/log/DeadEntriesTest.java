// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.log;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.fsm.checkpoint.LogRange;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.CRC32C;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Logs as releases up to 0.4 leave them after an installation. */
final class DeadEntriesTest {

  @TempDir Path dir;

  /* A file is TERM:FIRST-LAST, and begins with a configuration if a "c" follows. */
  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "a sound log,                       1:0-4c 1:5-6 2:7-9c,  1_3 2_8,  0,  9",
    "a tail after the checkpoint,       1:0-4c 3:5-9c,        1_4,      0,  9",
    "nothing was appended,              1:0-9c,               2_5,     -1, -1",
    "the dead entries go on,            1:0-5c 1:6-9,         2_5,     -1, -1",
    "dead entries of a higher term,     1:0-2c 3:3-6c 3:7-9,  2_5,     -1, -1",
    "the log ends with the checkpoint,  1:0-5c,               2_5,     -1, -1",
    "the real log goes on,              1:0-2c 1:3-5 2:6-9,   2_5,      6,  9",
    "a later leader goes on,            1:0-5c 3:6-9c,        2_5 3_8,  6,  9",
    "the received checkpoint is gone,   1:0-5c 2:6-7 2:8-9,   2_8 2_9,  6,  9"
  })
  void aStartDropsWhatConflictsAndKeepsWhatWasAcknowledged(
      String name, String files, String checkpoints, long first, long last) throws IOException {
    Path log = Files.createDirectory(dir.resolve("current"));
    for (String file : files.split(" ", -1)) {
      write(log, file, files.endsWith(file));
    }
    for (String position : checkpoints.split(" ", -1)) {
      Files.createFile(
          Files.createDirectories(dir.resolve("sm/checkpoint-" + position)).resolve("MANIFEST"));
    }

    assertThat(RaftLogTail.verify(log, 1_000).range().first()).as("changes nothing").isZero();
    assertThat(RaftLogTail.check(log, 1_000).range()).isEqualTo(new LogRange(first, last));
    assertThat(RaftLogTail.verify(log, 1_000).range()).isEqualTo(new LogRange(first, last));
  }

  private static void write(Path log, String file, boolean isOpen) throws IOException {
    String[] numbers = file.split("[-:c]", -1);
    long first = Long.parseLong(numbers[1]);
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.write("RaftLog1".getBytes(US_ASCII));
    for (long index = first; index <= Long.parseLong(numbers[2]); index++) {
      LogEntryProto.Builder entry =
          LogEntryProto.newBuilder().setTerm(Long.parseLong(numbers[0])).setIndex(index);
      if (index == first && file.endsWith("c")) {
        entry.setConfigurationEntry(RaftConfigurationProto.getDefaultInstance());
      }
      int start = out.size();
      entry.build().writeDelimitedTo(out);
      CRC32C crc = new CRC32C();
      crc.update(out.toByteArray(), start, out.size() - start);
      out.write(ByteBuffer.allocate(Integer.BYTES).putInt((int) crc.getValue()).array());
    }
    String name = isOpen ? "log_inprogress_" + first : "log_" + first + "-" + numbers[2];
    Files.write(log.resolve(name), out.toByteArray());
  }
}
