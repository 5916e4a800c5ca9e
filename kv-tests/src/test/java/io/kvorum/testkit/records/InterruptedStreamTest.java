// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.records;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.KvListing;
import io.kvorum.api.UnavailableException;
import io.kvorum.records.Table;
import io.kvorum.testkit.StableLeader;
import io.kvorum.testkit.ThrowawayGroup;
import java.util.Iterator;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A loop over a stream sees its interrupt before the stream ends it. */
@Tag("slow")
class InterruptedStreamTest {
  record Key(String list, int number) {}

  record Reader(Key id, int kind) {}

  @Test
  void aStreamHandsOutOneMoreItemAndThenThrowsIfTheFlagIsStillSet() {
    try (ThrowawayGroup group = ThrowawayGroup.start(1, StableLeader::patient)) {
      Table<Key, Reader> readers =
          Table.builder("t", Reader.class, "id", Key.class).index("kind", "kind").open(group.kv());
      readers.insertAll(
          IntStream.range(0, 2_600).mapToObj(n -> new Reader(new Key("", n), n % 2)).toList());

      for (KvListing<?> listing :
          List.of(
              readers.entries(),
              readers.entries().under(""),
              readers.entriesBy("kind"),
              readers.entriesBy("kind").underAny(List.of(0, 1)),
              readers.entries().filter(row -> row.getValue().kind() == 0))) {
        Iterator<?> rest = listing.stream().iterator();
        for (int taken = 0; taken < 1_200; taken++) { // passes the ends of batches
          if (taken % 2 == 0) {
            Thread.currentThread().interrupt();
          }
          assertThat(rest.hasNext()).isTrue();
          assertThat(Thread.interrupted()).isEqualTo(taken % 2 == 0);
          rest.next();
        }
        Thread.currentThread().interrupt();
        rest.next();
        assertThatThrownBy(rest::hasNext).isInstanceOf(UnavailableException.class);
        assertThat(Thread.interrupted()).isTrue();
      }
    } finally {
      var _ = Thread.interrupted();
    }
  }
}
