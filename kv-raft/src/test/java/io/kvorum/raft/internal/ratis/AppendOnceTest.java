// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.fsm.ProposalGate;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.protocol.RaftClientAsynchronousProtocol;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.rpc.CallId;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.TimeDuration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** On the log of a real Ratis. */
@Timeout(120)
final class AppendOnceTest {

  enum Entry {
    COMMAND,
    MEMBERS
  }

  @TempDir Path dir;

  @ParameterizedTest
  @CsvSource({"COMMAND, COMMAND", "COMMAND, MEMBERS", "MEMBERS, COMMAND"})
  void noEntryTakesTheIndexOfAnInterruptedOne(Entry interrupted, Entry next) throws IOException {
    RaftProperties settings = PlainRatis.settings(dir);
    PlainRatis.firstElectionAfter(settings, TimeDuration.valueOf(10, TimeUnit.MILLISECONDS));
    try (PlainRatis ratis = PlainRatis.start(settings, new Parameters(), new Gated(), "n1")) {
      AppendOnce once = new AppendOnce(ratis.division());
      once.watchWriter();
      await().until(ratis.division().getInfo()::isLeaderReady);
      append(Entry.COMMAND, ratis, once);
      long index = ratis.log().getNextIndex();

      RatisFaults.interruptNextAppend("");
      assertThatThrownBy(() -> append(interrupted, ratis, once))
          .hasStackTraceContaining("OutOfMemoryError: in an append");
      await().until(() -> ratis.log().getFlushIndex() == index);

      assertThatThrownBy(() -> append(next, ratis, once))
          .hasMessageContaining("this leader's last log append was interrupted by an error");
      assertThat(ratis.log().getNextIndex()).isEqualTo(index);
    }
  }

  @ParameterizedTest
  @CsvSource({"COMMAND, COMMAND", "COMMAND, MEMBERS", "MEMBERS, COMMAND", "MEMBERS, MEMBERS"})
  void theGuardHoldsWithoutTheWritersQueue(Entry interrupted, Entry next) throws IOException {
    RaftProperties settings = PlainRatis.settings(dir);
    PlainRatis.firstElectionAfter(settings, TimeDuration.valueOf(10, TimeUnit.MILLISECONDS));
    try (PlainRatis ratis = PlainRatis.start(settings, new Parameters(), new Gated(), "n1")) {
      AppendOnce once = new AppendOnce(ratis.division());
      await().until(ratis.division().getInfo()::isLeaderReady);
      long index = ratis.log().getNextIndex();

      RatisFaults.interruptNextAppend("");
      assertThatThrownBy(() -> admitAndAppend(interrupted, ratis, once))
          .hasStackTraceContaining("OutOfMemoryError: in an append");

      assertThatThrownBy(() -> admitAndAppend(next, ratis, once))
          .hasStackTraceContaining("AppendOnce.");
      assertThat(ratis.log().getNextIndex()).isEqualTo(index);
    }
  }

  private static void admitAndAppend(Entry entry, PlainRatis ratis, AppendOnce once)
      throws IOException {
    if (entry == Entry.COMMAND) {
      append(entry, ratis, once);
      return;
    }
    once.duringChange(() ->
            DaemonCall.of(
                () -> {
                  once.admitChange();
                  append(entry, ratis, once);
                  return new CompletableFuture<>();
                },
                error -> {}))
        .join();
  }

  @Test
  void aFollowerReplacesItsLastEntry() throws Exception {
    try (PlainRatis ratis =
        PlainRatis.start(PlainRatis.settings(dir), new Parameters(), new Gated(), "n1", "n2")) {
      new AppendOnce(ratis.division()).watchWriter();
      ratis.append(PlainRatis.entries(1, 0, 3)).get();
      ratis.append(PlainRatis.entries(2, 3, 3)).get();
      assertThat(ratis.log().getLastEntryTermIndex().getTerm()).isEqualTo(2);
    }
  }

  private static void append(Entry entry, PlainRatis ratis, AppendOnce once) throws IOException {
    long call = CallId.getAndIncrement();
    if (entry == Entry.MEMBERS) {
      RaftPeer changed = RaftPeer.newBuilder(PlainRatis.peer("n1")).setPriority(1).build();
      ratis
          .server()
          .setConfigurationAsync(
              new SetConfigurationRequest(
                  PlainRatis.CLIENT, PlainRatis.SELF, PlainRatis.GROUP, call, List.of(changed)))
          .join();
    } else {
      ((RaftClientAsynchronousProtocol) ratis.division())
          .submitClientRequestAsync(
              RaftClientRequest.newBuilder()
                  .setClientId(PlainRatis.CLIENT)
                  .setServerId(PlainRatis.SELF)
                  .setGroupId(PlainRatis.GROUP)
                  .setCallId(call)
                  .setMessage(once.around(new Command()))
                  .setType(RaftClientRequest.writeRequestType())
                  .build())
          .thenAccept(reply -> assertThat(reply.getException()).isNull())
          .join();
    }
  }

  private static final class Command implements ProposalGate {
    @Override
    public void pass() {}

    @Override
    public ByteString getContent() {
      return ByteString.copyFromUtf8("command");
    }
  }

  private static final class Gated extends BaseStateMachine {
    @Override
    public TransactionContext preAppendTransaction(TransactionContext transaction) {
      ((ProposalGate) transaction.getClientRequest().getMessage()).pass();
      return transaction;
    }
  }
}
