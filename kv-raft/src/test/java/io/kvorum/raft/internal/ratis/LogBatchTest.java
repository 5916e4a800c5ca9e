// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import static io.kvorum.raft.internal.ratis.PlainRatis.entries;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** On a real log of three files: entries 0 to 2, 3 to 5 and 6 to 9. One test purges the first. */
@SuppressWarnings("NullAway.Init")
final class LogBatchTest {

  private static final long ANY = Long.MAX_VALUE;

  private static PlainRatis ratis;

  @BeforeAll
  static void start(@TempDir Path dir) throws Exception {
    ratis =
        PlainRatis.start(
            PlainRatis.settings(dir), new Parameters(), new BaseStateMachine(), "n1", "n2");
    ratis.append(entries(1, 0, 2)).get();
    ratis.append(entries(2, 3, 5)).get();
    ratis.append(entries(3, 6, 9)).get();
  }

  @AfterAll
  static void stop() throws IOException {
    ratis.close();
  }

  @Test
  void endsAtTheLastIndexOrWithTheLog() throws IOException {
    assertThat(read(4, 7, ANY, () -> true)).containsExactly(4L, 5L, 6L, 7L);
    assertThat(read(4, 4, ANY, () -> true)).containsExactly(4L);
    assertThat(read(4, 3, ANY, () -> true)).isEmpty();
    assertThat(read(8, 20, ANY, () -> true)).containsExactly(8L, 9L);
  }

  @Test
  void staysWithinTheBytesButHasOneEntryAtLeast() throws IOException {
    long size = ratis.log().get(4).getSerializedSize();

    assertThat(read(4, 9, 3 * size, () -> true)).containsExactly(4L, 5L, 6L);
    assertThat(read(4, 9, 3 * size - 1, () -> true)).containsExactly(4L, 5L);
    assertThat(read(4, 9, 1, () -> true)).containsExactly(4L);
  }

  @Test
  void hasOneEntryWhenNoTimeIsLeft() throws IOException {
    assertThat(read(4, 9, ANY, () -> false)).containsExactly(4L);
  }

  @Test
  void aPurgeEndsItAndKeepsTheEntriesBehindItsIndex() throws IOException {
    BooleanSupplier purges = () -> ratis.log().purge(4).join() >= 0;

    assertThat(read(0, 9, ANY, purges)).containsExactly(0L);

    assertThat(read(0, 9, ANY, () -> true)).isEmpty();
    assertThat(read(5, 9, ANY, () -> true)).containsExactly(5L, 6L, 7L, 8L, 9L);
    assertThatThrownBy(() -> ratis.log().getEntryWithData(1))
        .as("as Ratis's appender reads")
        .isInstanceOf(RaftLogIOException.class);
  }

  @Test
  void aFailedReadIsAnErrorOnlyIfTheLogHoldsTheEntry() throws IOException {
    RaftLog unreadable =
        (RaftLog)
            Proxy.newProxyInstance(
                RaftLog.class.getClassLoader(),
                new Class<?>[] {RaftLog.class},
                (proxy, method, arguments) -> {
                  if (method.getName().equals("get")) {
                    throw new RaftLogIOException("no such file");
                  }
                  return method.invoke(ratis.log(), arguments);
                });

    assertThatThrownBy(() -> LogBatch.read(unreadable, 9, 9, ANY, () -> true))
        .hasMessage("no such file");
    assertThat(LogBatch.read(unreadable, 10, 10, ANY, () -> true)).isEmpty();
  }

  private static List<Long> read(long first, long last, long maxBytes, BooleanSupplier hasTime)
      throws IOException {
    return LogBatch.read(ratis.log(), first, last, maxBytes, hasTime).stream()
        .map(LogEntryProto::getIndex)
        .toList();
  }
}
