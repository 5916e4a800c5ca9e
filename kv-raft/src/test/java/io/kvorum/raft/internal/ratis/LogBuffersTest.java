// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.SizeInBytes;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** On real logs, which a Ratis without shared buffers reads back from their files. */
@Timeout(120)
final class LogBuffersTest {

  private static final int LOGS = 5;
  private static final int LONGEST = 512 * 1024;
  private static final int LARGE_BUFFER = 16 << 20;

  @TempDir Path dir;
  private final LogBuffers buffers = new LogBuffers();

  @Test
  void logsThatWriteAtOnceEachKeepTheirOwnEntries() throws Exception {
    List<Callable<Boolean>> logs = new ArrayList<>();
    for (int i = 0; i < LOGS; i++) {
      int number = i;
      logs.add(() -> writeAndReadBack(number));
    }
    ExecutorService threads = Executors.newFixedThreadPool(LOGS);
    try {
      for (Future<Boolean> log : threads.invokeAll(logs)) {
        assertThat(log.get()).isTrue();
      }
    } finally {
      threads.shutdownNow();
    }
    assertThat(RatisInternals.MISSED).isEmpty();
  }

  /* Appends mix short and long entries. New terms cut the log, and begin new files. */
  private boolean writeAndReadBack(int number) throws Exception {
    Random random = new Random(number);
    List<LogEntryProto> written = new ArrayList<>();
    try (PlainRatis ratis = start(number)) {
      buffers.share(ratis.log());
      for (int round = 0; round < 60; round++) {
        long term = 1L + round / 10;
        if (round > 0 && round % 10 == 0) {
          written.subList(written.size() - random.nextInt(4), written.size()).clear();
        }
        List<LogEntryProto> append = new ArrayList<>();
        for (int i = random.nextInt(6); i >= 0; i--) {
          append.add(entry(term, written.size() + append.size(), anyLength(random), random));
        }
        ratis.append(append).get();
        written.addAll(append);
      }
      assertThat(bufferBytes(ratis)).isEqualTo(LogBuffers.OWN_BYTES);
    }
    try (PlainRatis ratis = start(number)) {
      assertThat(ratis.log().getNextIndex()).isEqualTo(written.size());
      for (LogEntryProto entry : written) {
        if (!entry.equals(ratis.log().get(entry.getIndex()))) {
          return false; // a message with both entries would be too long
        }
      }
      return true;
    }
  }

  private static int anyLength(Random random) {
    return switch (random.nextInt(4)) {
      case 0 -> random.nextInt(LONGEST);
      case 1 -> LogBuffers.OWN_BYTES - random.nextInt(64);
      default -> random.nextInt(30_000);
    };
  }

  @Test
  void logsThatWriteOneAfterTheOtherNeedOneLargeBuffer() throws Exception {
    List<PlainRatis> all = new ArrayList<>();
    try {
      long before = directBytes();
      for (int i = 0; i < LOGS; i++) {
        PlainRatis ratis = start(i);
        all.add(ratis);
        buffers.share(ratis.log());
        ratis.append(List.of(entry(1, 0, LONGEST, new Random(i)))).get();
        ratis.append(List.of(entry(1, 1, 1, new Random(i)))).get();
      }
      await().untilAsserted(() -> assertThat(directBytes() - before).isLessThan(2L * LARGE_BUFFER));
    } finally {
      for (PlainRatis ratis : all) {
        ratis.close();
      }
    }
  }

  private PlainRatis start(int number) throws IOException {
    RaftProperties settings = PlainRatis.settings(dir.resolve("log-" + number));
    RaftServerConfigKeys.Log.setWriteBufferSize(settings, SizeInBytes.valueOf(LARGE_BUFFER));
    RaftServerConfigKeys.Log.setSegmentSizeMax(settings, SizeInBytes.valueOf(2 * LONGEST));
    RaftServerConfigKeys.Log.setPreallocatedSize(settings, SizeInBytes.valueOf(LONGEST / 4));
    return PlainRatis.start(settings, new Parameters(), new BaseStateMachine(), "n1", "n2");
  }

  private static LogEntryProto entry(long term, long index, int length, Random random) {
    byte[] data = new byte[length];
    random.nextBytes(data);
    LogEntryProto.Builder entry = PlainRatis.entries(term, index, index).get(0).toBuilder();
    entry.getStateMachineLogEntryBuilder().setLogData(ByteString.copyFrom(data));
    return entry.build();
  }

  private static int bufferBytes(PlainRatis ratis) {
    return RatisInternals.writerOf(ratis.log()).orElseThrow().buffer().capacity();
  }

  private static long directBytes() {
    return ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class).stream()
        .filter(pool -> pool.getName().equals("direct"))
        .mapToLong(BufferPoolMXBean::getMemoryUsed)
        .sum();
  }
}
