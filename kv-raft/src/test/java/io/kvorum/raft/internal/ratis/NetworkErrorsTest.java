// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.internal.node.resources.PeerAddress;
import io.kvorum.raft.internal.runtime.ManualClock;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.Watchdog;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.ratis.thirdparty.io.grpc.Attributes;
import org.apache.ratis.thirdparty.io.netty.channel.DefaultEventLoopGroup;
import org.apache.ratis.thirdparty.io.netty.util.concurrent.EventExecutor;
import org.apache.ratis.thirdparty.io.netty.util.concurrent.EventExecutorGroup;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** One of two event loops waits for a lock. The node's connection came through the other one. */
final class NetworkErrorsTest {

  private final Scheduler scheduler = new ManualClock().scheduler().open("n1");
  private final Watchdog watchdog = scheduler.watchdog();
  private final AtomicBoolean ranOut = new AtomicBoolean();
  private final AtomicBoolean isAppendLost = new AtomicBoolean();
  private final PortProbe idle =
      new PortProbe(new PeerAddress("n1", "127.0.0.1", 0), PortProbe.TIMEOUT, attempt -> {});
  private final NetworkErrors errors =
      new NetworkErrors(scheduler, () -> ranOut.getAndSet(false), idle, isAppendLost::get);
  private final EventExecutorGroup loops = new DefaultEventLoopGroup(2);
  private final EventExecutor sound = loops.next();
  private final EventExecutor victim = loops.next();
  private final Semaphore lock = new Semaphore(0);

  @BeforeEach
  void connect() throws Exception {
    sound.submit(() -> errors.transportReady(Attributes.EMPTY)).get();
  }

  @AfterEach
  void close() throws Exception {
    lock.release();
    loops.shutdownGracefully(0, 10, TimeUnit.SECONDS).get();
    watchdog.close();
  }

  @Test
  void aLoopThatIsBlockedLongAfterAShortageStopsTheNode() throws Exception {
    ranOut.set(true);
    for (int i = 0; i < 100; i++) {
      poll(1);
      drain(victim);
    }
    victim.execute(lock::acquireUninterruptibly);
    poll(NetworkErrors.MAX_SILENT_POLLS);
    assertThat(scheduler.hasFailed()).isFalse();
    poll(1);
    assertThat(scheduler.hasFailed()).isTrue();
  }

  @Test
  void shorterWaitsDoNotAddUp() throws Exception {
    ranOut.set(true);
    for (int i = 0; i < 3; i++) {
      victim.execute(lock::acquireUninterruptibly);
      poll(NetworkErrors.MAX_SILENT_POLLS);
      lock.release();
      drain(victim);
    }
    assertThat(scheduler.hasFailed()).isFalse();
  }

  @Test
  void withoutAShortageALoopMayWait() throws Exception {
    victim.execute(lock::acquireUninterruptibly);
    poll(100);
    assertThat(scheduler.hasFailed()).isFalse();
  }

  @Test
  void anAppendCountsAsLostOnlyAfterAShortage() throws Exception {
    isAppendLost.set(true);
    poll(100);
    assertThat(scheduler.hasFailed()).isFalse();
    ranOut.set(true);
    poll(1);
    assertThat(scheduler.hasFailed()).isTrue();
  }

  private void poll(int times) throws Exception {
    for (int i = 0; i < times; i++) {
      errors.poll();
      drain(sound);
    }
  }

  private static void drain(EventExecutor loop) throws Exception {
    loop.submit(() -> {}).get();
  }
}
