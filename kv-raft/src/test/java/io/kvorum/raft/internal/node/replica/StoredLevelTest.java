// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.StoreReader;
import io.kvorum.api.internal.CachedReader;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.thirdparty.io.netty.channel.DefaultEventLoop;
import org.junit.jupiter.api.Test;

class StoredLevelTest {

  /** Has nothing in memory. */
  private static final class ColdStore extends CachedReader {
    volatile byte level = 2;

    @Override
    public byte[] getRecord(byte[] key) {
      return new byte[] {level};
    }

    @Override
    public StoreReader cached() {
      return new CachedReader();
    }
  }

  @Test
  void anEventLoopGetsTheLastKnownLevelInsteadOfWaiting() throws Exception {
    ColdStore store = new ColdStore();
    StoredLevel level = new StoredLevel(store);
    DefaultEventLoop loop = new DefaultEventLoop();
    try {
      assertThat(level.getAsInt()).isEqualTo(2);
      store.level = 3;

      assertThat(loop.submit(level::getAsInt).get(20, TimeUnit.SECONDS)).isEqualTo(2);
      assertThat(level.getAsInt()).isEqualTo(3);
      assertThat(loop.submit(level::getAsInt).get(20, TimeUnit.SECONDS)).isEqualTo(3);
    } finally {
      var _ = loop.shutdownGracefully(0, 0, TimeUnit.SECONDS);
    }
  }
}
