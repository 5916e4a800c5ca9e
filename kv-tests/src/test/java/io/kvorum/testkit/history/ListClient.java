// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.history;

import io.kvorum.api.ConflictException;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.TryLaterException;
import io.kvorum.testkit.history.AppendHistory.Call;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Random transactions and reads of a few lists, recorded in an {@link AppendHistory}. */
public final class ListClient {

  /** The lists, as the store offers them. */
  public interface Lists {

    /** Reads some in one transaction, and appends the element to each of them if there is one. */
    Map<String, List<String>> transact(Set<String> names, @Nullable String element);

    /** Reads one. */
    List<String> get(String name);

    /** Reads all that have elements, at one moment. */
    Map<String, List<String>> all();
  }

  private final AppendHistory history;
  private final String client;
  private final List<String> names;
  private final AtomicInteger elements;
  private final Random random;

  /**
   * @param names of all lists
   * @param elements so that each one is appended once only
   */
  public ListClient(
      AppendHistory history,
      String client,
      List<String> names,
      AtomicInteger elements,
      Random random) {
    this.history = history;
    this.client = client;
    this.names = names;
    this.elements = elements;
    this.random = random;
  }

  /** Makes some call. */
  public Outcome call(Lists lists) {
    return switch (random.nextInt(6)) {
      case 0 -> readAll(lists);
      case 1 -> {
        String name = any();
        yield record(Map.of(), () -> Map.of(name, lists.get(name)));
      }
      default -> {
        Set<String> some = new LinkedHashSet<>();
        for (int i = random.nextInt(3); i >= 0; i--) {
          some.add(any());
        }
        yield random.nextInt(4) == 0
            ? record(Map.of(), () -> lists.transact(some, null))
            : append(lists, some);
      }
    };
  }

  /** Appends to some lists in one transaction. */
  public Outcome append(Lists lists, Set<String> some) {
    String element = Integer.toString(elements.incrementAndGet());
    Map<String, String> appends = new TreeMap<>();
    some.forEach(name -> appends.put(name, element));
    return record(appends, () -> lists.transact(some, element));
  }

  /** Reads all lists at one moment. */
  public Outcome readAll(Lists lists) {
    return record(
        Map.of(),
        () -> {
          Map<String, List<String>> found = new TreeMap<>(lists.all());
          names.forEach(name -> found.putIfAbsent(name, List.of()));
          return found;
        });
  }

  private Outcome record(Map<String, String> appends, Supplier<Map<String, List<String>>> call) {
    long begin = System.nanoTime();
    Map<String, List<String>> reads = Map.of();
    Outcome outcome = Outcome.OK;
    try {
      reads = call.get();
    } catch (OutcomeUnknownException e) {
      outcome = Outcome.UNKNOWN;
    } catch (TryLaterException | ConflictException e) {
      outcome = Outcome.REFUSED;
    }
    history.add(new Call(client, begin, System.nanoTime(), reads, appends, outcome));
    return outcome;
  }

  private String any() {
    return names.get(random.nextInt(names.size()));
  }
}
