// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.internal.ListingReads;
import io.kvorum.api.internal.StoreInternals;
import io.kvorum.api.internal.range.FetchingCursor;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Calls of a map that take several steps, on a store that only counts them. */
class CallStepsTest {

  private static final int ENTRIES = 30_000;

  private final List<String> calls = new ArrayList<>();
  private int fetched;

  @Test
  void aStreamFetchesEachEntryOnce() {
    assertThat(map().stream().toList()).hasSize(ENTRIES);
    assertThat(fetched).isEqualTo(ENTRIES);
  }

  @Test
  void aStreamThatEndsEarlyFetchesOneShortPage() {
    assertThat(map().stream().limit(10).toList()).hasSize(10);
    assertThat(fetched).isEqualTo(256);
  }

  @Test
  void theSecondCallOfAConditionSharesTheDeadline() {
    KvMap<Integer, Integer> map = map();
    assertThat(map.putIfAbsent(1, 2)).isNull();
    assertThat(calls).containsExactly("update of one call", "transact of one call");
  }

  private KvMap<Integer, Integer> map() {
    return new KvMap<>(store(""), new MapFormat<>("m", Codec.int32(), Codec.int32()));
  }

  private ReplicatedKv store(String view) {
    return (ReplicatedKv)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {ReplicatedKv.class, StoreInternals.class, ListingReads.class},
            (proxy, method, arguments) ->
                switch (method.getName()) {
                  case "withOneDeadline" -> store(" of one call");
                  case "internals", "listingReads" -> proxy;
                  case "snapshotOf" -> 1L;
                  case "guards" -> List.of();
                  case "openCursor" -> cursor((KeyRange) arguments[0]);
                  case "update" -> {
                    calls.add("update" + view);
                    throw new OverloadedException("full", Duration.ofSeconds(1));
                  }
                  default -> {
                    calls.add(method.getName() + view);
                    yield null;
                  }
                });
  }

  /* Fetches 256 entries first and 10,000 later, as the cursor of a client does. */
  private Object cursor(KeyRange range) {
    MapFormat<Integer, Integer> format = map().format();
    Iterator<byte[]> rest =
        IntStream.range(0, ENTRIES).mapToObj(format::key).filter(range::contains).iterator();
    Deque<byte[]> page = new ArrayDeque<>();
    fetch(rest, page, 256);
    AtomicReference<byte[]> current = new AtomicReference<>();
    return Proxy.newProxyInstance(
        getClass().getClassLoader(),
        new Class<?>[] {MvccCursor.class, FetchingCursor.class},
        (proxy, method, arguments) ->
            switch (method.getName()) {
              case "next" -> {
                fetch(rest, page, page.isEmpty() ? 10_000 : 0);
                current.set(page.poll());
                yield current.get() != null;
              }
              case "entry" -> new KeyValue(Objects.requireNonNull(current.get()), format.value(0));
              case "hasFetchedMore" -> !page.isEmpty();
              default -> null;
            });
  }

  private void fetch(Iterator<byte[]> rest, Deque<byte[]> page, int entries) {
    for (int i = 0; i < entries && rest.hasNext(); i++, fetched++) {
      page.add(rest.next());
    }
  }
}
