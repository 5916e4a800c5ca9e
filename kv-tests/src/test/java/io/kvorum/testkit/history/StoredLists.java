// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.history;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.KeyValue;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Lists that are values of a store, with commas between their elements.
 *
 * @param everything reads all keys
 */
public record StoredLists(ReplicatedKv kv, Supplier<List<KeyValue>> everything)
    implements ListClient.Lists {

  @Override
  public Map<String, List<String>> transact(Set<String> names, @Nullable String element) {
    return kv.transact(body(names, element));
  }

  /** The body of {@link #transact}. */
  public static Function<Transaction, Map<String, List<String>>> body(
      Set<String> names, @Nullable String element) {
    return tx -> {
      Map<String, List<String>> reads = new TreeMap<>();
      for (String name : names) {
        List<String> now = elements(tx.get(name.getBytes(UTF_8)));
        reads.put(name, now);
        if (element != null) {
          List<String> longer = new ArrayList<>(now);
          longer.add(element);
          tx.put(name.getBytes(UTF_8), String.join(",", longer).getBytes(UTF_8));
        }
      }
      return reads;
    };
  }

  @Override
  public List<String> get(String name) {
    return elements(kv.get(name.getBytes(UTF_8)));
  }

  @Override
  public Map<String, List<String>> all() {
    return lists(everything.get());
  }

  /** The lists by their names. */
  public static Map<String, List<String>> lists(List<KeyValue> entries) {
    Map<String, List<String>> lists = new TreeMap<>();
    entries.forEach(entry -> lists.put(new String(entry.key(), UTF_8), elements(entry.value())));
    return lists;
  }

  /** The elements of a list; none if the value is null. */
  public static List<String> elements(byte @Nullable [] value) {
    return value == null ? List.of() : elements(new String(value, UTF_8));
  }

  /** The elements of a list. A history holds each of them many times. */
  public static List<String> elements(String list) {
    return list.isEmpty()
        ? List.of()
        : Arrays.stream(list.split(",", -1)).map(String::intern).toList();
  }
}
