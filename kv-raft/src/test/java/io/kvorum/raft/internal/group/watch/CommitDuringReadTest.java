// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.watch;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.CommitEvent;
import io.kvorum.api.KeyRange;
import io.kvorum.api.StoreReader;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A watch misses no commit, whichever of its reads of the store the commit follows (W1). */
final class CommitDuringReadTest {

  @Test
  void aCommitAfterAnyReadIsDelivered() {
    int read = 1;
    while (deliversCommitAfter(read)) {
      read++;
    }
    assertThat(read).as("a watch reads a page and the watermark").isGreaterThan(2);
  }

  /** Returns false if the first page takes fewer reads. */
  private static boolean deliversCommitAfter(int read) {
    try (WatchedStore store = new WatchedStore()) {
      List<Long> committed = new ArrayList<>();
      int[] reads = {0};
      StoreReader racing =
          (StoreReader)
              Proxy.newProxyInstance(
                  StoreReader.class.getClassLoader(),
                  new Class<?>[] {StoreReader.class},
                  (proxy, method, arguments) -> {
                    Object result = method.invoke(store.store, arguments);
                    if (++reads[0] == read) {
                      committed.add(store.put("a", "1"));
                    }
                    return result;
                  });
      EventReader reader =
          new EventReader(
              WatchedStore.commitsOf(racing),
              store.waiters::lastCommitTs,
              new WatchedRange(KeyRange.all()),
              0,
              0);
      List<Long> delivered = new ArrayList<>();
      for (int page = 0; page < 3; page++) {
        CommitEvent event = reader.next(9);
        if (committed.isEmpty()) {
          return false;
        }
        if (event != null) {
          delivered.add(event.commitTs());
        }
      }
      assertThat(delivered).as("after read " + read).isEqualTo(committed);
      return true;
    }
  }
}
