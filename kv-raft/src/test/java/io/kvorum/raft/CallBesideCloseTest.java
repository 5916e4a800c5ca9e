// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.KeyRange;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.RecordCursor;
import io.kvorum.api.StoreReader;
import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.interpret.StateReads;
import io.kvorum.raft.internal.node.replica.LocalGroup;
import java.nio.file.Path;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Calls that have begun when their node closes its store. */
@Timeout(60)
final class CallBesideCloseTest {

  private static final byte[] KEY = {1};

  @TempDir Path dir;

  @Test
  void aTransactionEndsWithTheRefusalOfItsNode() {
    KvNode node = KvNode.builder().dataDir(dir).start();
    try (node) {
      node.kv().put(KEY, KEY);
      isRefused(() ->
          node.kv()
              .transact(tx -> {
                node.close();
                return tx.get(KEY);
              }));
    }
  }

  @Test
  void soDoesEachReadOfTheLibraryButNotTheCursorOfAUser() {
    KvNode node = KvNode.builder().dataDir(dir).start();
    try (node) {
      long ts = node.kv().put(KEY, KEY).timestamp();
      StoreReader store = new LocalGroup(node.first().replica()).store();
      try (MvccCursor keys = store.openCursor(KeyRange.all(), ts, false);
          RecordCursor records = store.openRecords(KeyRange.all());
          MvccCursor ofUser = node.kv().openCursor(KeyRange.all())) {
        node.close();

        isRefused(() -> StateReads.twoPhases(store));
        isRefused(keys::next);
        isRefused(records::next);
        assertThatThrownBy(ofUser::next).isInstanceOf(IllegalStateException.class);
      }
    }
  }

  private static void isRefused(ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOf(UnavailableException.class)
        .hasMessageContaining("is closed");
  }
}
