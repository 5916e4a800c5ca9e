// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.history;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;

/*
 * Implementation notes. The lists show the order in which their elements were appended, and so they
 * order the calls. The appender of an element precedes the appender of the next element. An
 * appender precedes each call that has read its element. A reader of a list precedes the appenders
 * of the elements that it did not see. Together with real time these are edges between the calls. A
 * history is strictly serializable if the edges have no cycle. Real time needs a node for each end
 * of a call, instead of an edge for each pair of calls.
 */

/**
 * Checks whether transactions that read and append to lists were strictly serializable. Unlike
 * {@link HistoryChecker} it needs no timestamps, so it also checks a store without one order of
 * commits. Each element is appended once only, in a transaction that reads the list first. At the
 * end, read all lists once more: an element that is missing then was lost.
 *
 * <pre>{@code
 * AppendHistory history = new AppendHistory();
 * Map<String, List<String>> reads = Map.of("x", List.of()); // it was empty
 * Map<String, String> appends = Map.of("x", "1");
 * history.add(new AppendHistory.Call("n1", 0, 10, reads, appends, Outcome.OK));
 * reads = Map.of("x", List.of("2"));
 * history.add(new AppendHistory.Call("n2", 11, 12, reads, Map.of(), Outcome.OK));
 * Optional<String> flaw = history.flaw(); // x holds 2, which nobody has appended
 * }</pre>
 */
public final class AppendHistory {

  /**
   * One transaction.
   *
   * @param client the client that ran the transaction
   * @param begin before the call, as System.nanoTime
   * @param end after the call
   * @param reads the lists that the transaction has read, by name
   * @param appends an element for each list that the transaction has appended to
   */
  public record Call(
      String client,
      long begin,
      long end,
      Map<String, List<String>> reads,
      Map<String, String> appends,
      Outcome outcome) {

    public Call {
      reads = new TreeMap<>(reads);
      appends = new TreeMap<>(appends);
    }

    @Override
    public String toString() {
      return client + " read " + reads + " appended " + appends + " " + outcome;
    }
  }

  private final Queue<Call> calls = new ConcurrentLinkedQueue<>();

  /** Adds a call that has ended. Thread-safe. */
  public void add(Call call) {
    calls.add(call);
  }

  /** How many calls there are. */
  public int size() {
    return calls.size();
  }

  /** An anomaly that no strictly serializable store could produce; empty if there is none. */
  public Optional<String> flaw() {
    try {
      new Judgement(List.copyOf(calls)).judge();
      return Optional.empty();
    } catch (FlawException e) {
      return Optional.of(String.valueOf(e.getMessage()));
    }
  }

  private static final class FlawException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    FlawException(String what) {
      super(what);
    }
  }

  private static final class Judgement {

    private final List<Call> calls;
    private final Map<String, List<String>> lists = new HashMap<>();
    private final Map<String, Integer> appenders = new HashMap<>(); // by list and element
    private final List<Set<Integer>> next = new ArrayList<>();

    Judgement(List<Call> calls) {
      this.calls = calls;
    }

    void judge() {
      for (int i = 0; i < calls.size(); i++) {
        next.add(new HashSet<>());
        for (Map.Entry<String, String> append : calls.get(i).appends().entrySet()) {
          if (appenders.put(append.getKey() + "/" + append.getValue(), i) != null) {
            throw new IllegalArgumentException("appended twice: " + append);
          }
        }
      }
      findLists();
      lists.forEach(this::orderAppends);
      for (int i = 0; i < calls.size(); i++) {
        if (calls.get(i).outcome() == Outcome.OK) {
          orderReads(i);
          checkKept(calls.get(i));
        }
      }
      orderByTime();
      findCycle();
    }

    /* The longest version of each list; every other version must be a prefix of it. */
    private void findLists() {
      for (Call call : calls) {
        if (call.outcome() == Outcome.OK) {
          call.reads()
              .forEach(
                  (name, read) -> lists.merge(name, read, (a, b) -> a.size() >= b.size() ? a : b));
        }
      }
      for (Call call : calls) {
        if (call.outcome() == Outcome.OK) {
          call.reads()
              .forEach((name, read) -> {
                if (!lists.getOrDefault(name, List.of()).subList(0, read.size()).equals(read)) {
                  throw new FlawException(
                      "two reads disagree on the appends to list "
                          + name
                          + ", as if it had two pasts; one of the reads is "
                          + call);
                }
              });
        }
      }
    }

    private void orderAppends(String name, List<String> list) {
      int before = -1;
      for (String element : list) {
        Integer appender = appenders.get(name + "/" + element);
        if (appender == null || calls.get(appender).outcome() == Outcome.REFUSED) {
          throw new FlawException(
              "the list " + name + " holds " + element + ", which nobody has appended");
        }
        edge(before, appender);
        before = appender;
      }
      if (new HashSet<>(list).size() != list.size()) {
        throw new FlawException(name + " holds an element twice: " + list);
      }
    }

    private void orderReads(int reader) {
      calls
          .get(reader)
          .reads()
          .forEach((name, read) -> {
            List<String> list = lists.getOrDefault(name, List.of());
            if (!read.isEmpty()) {
              edge(appender(name, read.get(read.size() - 1)), reader);
            }
            if (read.size() < list.size()) {
              edge(reader, appender(name, list.get(read.size())));
            }
          });
    }

    private int appender(String name, String element) {
      return appenders.getOrDefault(name + "/" + element, -1);
    }

    private void checkKept(Call call) {
      call.appends()
          .forEach((name, element) -> {
            if (!lists.getOrDefault(name, List.of()).contains(element)) {
              throw new FlawException(
                  "the list " + name + " has lost " + element + ", which was appended by " + call);
            }
          });
    }

    private void edge(int from, int to) {
      if (from >= 0 && to >= 0 && from != to) {
        next.get(from).add(to);
      }
    }

    /* Calls whose outcome is not known may take effect at any time after they began. */
    private void orderByTime() {
      List<Integer> ended = new ArrayList<>();
      for (int i = 0; i < calls.size(); i++) {
        if (calls.get(i).outcome() == Outcome.OK) {
          ended.add(i);
        }
      }
      ended.sort(Comparator.comparingLong(i -> calls.get(i).end()));
      int first = next.size();
      for (int i = 0; i < ended.size(); i++) {
        next.add(new HashSet<>());
        edge(ended.get(i), first + i);
        edge(i == 0 ? -1 : first + i - 1, first + i);
      }
      for (int i = 0; i < calls.size(); i++) {
        long begin = calls.get(i).begin();
        int before = 0;
        int after = ended.size();
        while (before < after) {
          int middle = (before + after) >>> 1;
          if (calls.get(ended.get(middle)).end() - begin < 0) {
            before = middle + 1;
          } else {
            after = middle;
          }
        }
        edge(before == 0 ? -1 : first + before - 1, i);
      }
    }

    private void findCycle() {
      int[] incoming = new int[next.size()];
      next.forEach(all -> all.forEach(to -> incoming[to]++));
      Deque<Integer> free = new ArrayDeque<>();
      for (int i = 0; i < incoming.length; i++) {
        if (incoming[i] == 0) {
          free.add(i);
        }
      }
      int left = incoming.length;
      while (!free.isEmpty()) {
        left--;
        for (int to : next.get(free.remove())) {
          if (--incoming[to] == 0) {
            free.add(to);
          }
        }
      }
      if (left > 0) {
        throw new FlawException(
            "serializability is violated: no order of these calls explains their results: "
                + shortestCycle(incoming));
      }
    }

    private String shortestCycle(int[] incoming) {
      List<Integer> shortest = List.of();
      for (int start = 0; start < calls.size(); start++) {
        List<Integer> cycle = incoming[start] > 0 ? cycleThrough(start, incoming) : List.of();
        if (!cycle.isEmpty() && (shortest.isEmpty() || cycle.size() < shortest.size())) {
          shortest = cycle;
        }
      }
      StringBuilder text = new StringBuilder();
      for (int node : shortest) {
        text.append("\n  ").append(node < calls.size() ? calls.get(node) : "(ended before)");
      }
      return text.toString();
    }

    private List<Integer> cycleThrough(int start, int[] incoming) {
      Map<Integer, Integer> from = new HashMap<>();
      Deque<Integer> open = new ArrayDeque<>(List.of(start));
      while (!open.isEmpty()) {
        int node = open.remove();
        for (int to : next.get(node)) {
          if (to == start) {
            List<Integer> cycle = new ArrayList<>();
            for (Integer at = node; at != null && at != start; at = from.get(at)) {
              cycle.add(0, at);
            }
            cycle.add(0, start);
            return cycle;
          }
          if (incoming[to] > 0 && from.putIfAbsent(to, node) == null) {
            open.add(to);
          }
        }
      }
      return List.of();
    }
  }
}
