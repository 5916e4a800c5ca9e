// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.replica;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.Codec;
import io.kvorum.api.KeyRange;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.MvccSnapshot;
import io.kvorum.api.MvccStore;
import io.kvorum.api.RecordCursor;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.StoreReader;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.internal.runtime.Lifecycle;
import io.kvorum.raft.internal.runtime.RecentUse;
import io.kvorum.raft.internal.runtime.Ticker;
import io.kvorum.store.memory.InMemoryMvccStore;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A call whose own cursor is closed by the replica may be repeated. */
final class OvertakenReadTest {

  @TempDir Path dir;

  @Test
  void aCheckpointEndsTheCursorsOfCallsAsUnavailableAndThoseOfUsersAsClosed() throws IOException {
    Lifecycle serving = new Lifecycle("n1", new RecentUse(Ticker.SYSTEM));
    try (InMemoryMvccStore store = InMemoryMvccStore.create(StoreOptions.defaults())) {
      StoreReader ofCalls = new ServedStore(store, serving, true);
      MvccCursor keys = ofCalls.openCursor(KeyRange.all(), MvccStore.LATEST, false);
      RecordCursor records = ofCalls.openRecords(KeyRange.all());
      MvccCursor ofUser =
          new ServedStore(store, serving, false)
              .openCursor(KeyRange.all(), MvccStore.LATEST, false);

      ByteArrayOutputStream content = new ByteArrayOutputStream();
      try (MvccSnapshot snapshot = store.snapshot()) {
        snapshot.writeTo(content);
      }
      store.restore(new ByteArrayInputStream(content.toByteArray()));

      assertThatThrownBy(keys::next).isInstanceOf(UnavailableException.class);
      assertThatThrownBy(records::next).isInstanceOf(UnavailableException.class);
      assertThatThrownBy(ofUser::next).isInstanceOf(IllegalStateException.class);
    }
  }

  @Test
  void aStreamOfAMapEndsAsUnavailableIfTheNodeClosesWithinAPage() {
    try (KvNode node = KvNode.open(dir)) {
      var map = closingAfterOpen(node).map("map/", Codec.utf8(), Codec.utf8());

      assertThatThrownBy(() -> map.stream().toList())
          .isInstanceOf(UnavailableException.class)
          .hasMessageContaining("during the read");
    }
  }

  /* The node's store, but the node closes as soon as a cursor is open. */
  private static ReplicatedKv closingAfterOpen(KvNode node) {
    InvocationHandler calls =
        (proxy, method, arguments) -> {
          if (method.getName().equals("map")) {
            return InvocationHandler.invokeDefault(proxy, method, arguments);
          }
          Object result = method.invoke(node.kv(), arguments);
          if (result instanceof MvccCursor) {
            node.close();
          }
          return result;
        };
    return (ReplicatedKv)
        Proxy.newProxyInstance(
            ReplicatedKv.class.getClassLoader(), new Class<?>[] {ReplicatedKv.class}, calls);
  }
}
