// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicInteger;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.junit.jupiter.api.Test;

/** A stream that breaks off is news, unless this server breaks it off because it closes. */
class BrokenStreamsTest {

  @Test
  void ofAServerThatClosesAreNoErrors() {
    assertThat(told(true)).isEqualTo(1);
    assertThat(told(false)).isZero();
  }

  /* How often Ratis, which would warn, hears of it. */
  private static int told(boolean alive) {
    RaftGroupId group = RaftGroupId.randomId();
    AppendsInTurn appends = new AppendsInTurn(1);
    appends.add(group, (copy, bytes, last) -> {});
    appends.connect(group, new EmptyLog(alive));
    AtomicInteger told = new AtomicInteger();
    appends
        .interceptCall(
            new DeadCall(),
            new Metadata(),
            (call, headers) ->
                new ServerCall.Listener<String>() {
                  @Override
                  public void onCancel() {
                    told.incrementAndGet();
                  }
                })
        .onCancel();
    return told.get();
  }

  private record EmptyLog(boolean isAlive) implements AppendsInTurn.Log {
    @Override
    public long term() {
      return 0;
    }

    @Override
    public long lastIndex() {
      return -1;
    }

    @Override
    public long fsyncedIndex() {
      return -1;
    }

    @Override
    public boolean holds(TermIndex entry) {
      return false;
    }

    @Override
    public void commit(long index) {}

    @Override
    public int appendsUnderWay() {
      return 0;
    }
  }

  private static final class DeadCall extends ServerCall<String, String> {

    @Override
    public void request(int messages) {}

    @Override
    public void sendHeaders(Metadata headers) {}

    @Override
    public void sendMessage(String message) {}

    @Override
    public void close(Status status, Metadata trailers) {}

    @Override
    public boolean isCancelled() {
      return true;
    }

    @Override
    public MethodDescriptor<String, String> getMethodDescriptor() {
      throw new UnsupportedOperationException();
    }
  }
}
