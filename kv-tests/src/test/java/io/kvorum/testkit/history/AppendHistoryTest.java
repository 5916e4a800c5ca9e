// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.history;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class AppendHistoryTest {

  private final AppendHistory history = new AppendHistory();

  private void add(
      long begin, long end, Map<String, List<String>> reads, Map<String, String> appends) {
    history.add(new AppendHistory.Call("c", begin, end, reads, appends, Outcome.OK));
  }

  @Test
  void anElementThatIsReadMustHaveBeenAppended() {
    // javadoc: AppendHistory
    AppendHistory history = new AppendHistory();
    Map<String, List<String>> reads = Map.of("x", List.of()); // it was empty
    Map<String, String> appends = Map.of("x", "1");
    history.add(new AppendHistory.Call("n1", 0, 10, reads, appends, Outcome.OK));
    reads = Map.of("x", List.of("2"));
    history.add(new AppendHistory.Call("n2", 11, 12, reads, Map.of(), Outcome.OK));
    Optional<String> flaw = history.flaw(); // x holds 2, which nobody has appended
    // javadoc ends
    assertThat(flaw).get().asString().contains("x holds 2, which nobody has appended");
  }

  @Test
  void soundOnesPass() {
    add(0, 10, Map.of("x", List.of()), Map.of("x", "1"));
    add(5, 15, Map.of("x", List.of("1"), "y", List.of()), Map.of("x", "2", "y", "1"));
    add(1, 20, Map.of("x", List.of()), Map.of());
    add(21, 30, Map.of("x", List.of("1", "2"), "y", List.of("1")), Map.of());
    assertThat(history.flaw()).isEmpty();
  }

  @Test
  void aLostAppendIsFound() {
    add(0, 10, Map.of("x", List.of()), Map.of("x", "1"));
    add(0, 10, Map.of("x", List.of()), Map.of("x", "2"));
    add(11, 20, Map.of("x", List.of("2")), Map.of());
    assertThat(history.flaw()).get().asString().contains("x has lost 1");
  }

  @Test
  void aPartOfATransactionIsFound() {
    add(0, 10, Map.of("x", List.of(), "y", List.of()), Map.of("x", "1", "y", "1"));
    add(1, 9, Map.of("x", List.of("1"), "y", List.of()), Map.of());
    add(11, 20, Map.of("x", List.of("1"), "y", List.of("1")), Map.of());
    assertThat(history.flaw()).get().asString().contains("no order");
  }

  @Test
  void skewedWritesAreFound() {
    add(0, 10, Map.of("x", List.of(), "y", List.of()), Map.of("x", "1"));
    add(0, 10, Map.of("x", List.of(), "y", List.of()), Map.of("y", "1"));
    add(11, 20, Map.of("x", List.of("1"), "y", List.of("1")), Map.of());
    assertThat(history.flaw()).get().asString().contains("no order");
  }

  @Test
  void aReadOfThePastIsFound() {
    add(0, 10, Map.of("x", List.of()), Map.of("x", "1"));
    add(11, 12, Map.of("x", List.of()), Map.of());
    add(13, 20, Map.of("x", List.of("1")), Map.of());
    assertThat(history.flaw()).get().asString().contains("no order");
  }

  /** Two writes in a row, of which a third call has seen the second only. */
  @Test
  void unrelatedWritesInTheWrongOrderAreFound() {
    add(0, 1, Map.of("x", List.of()), Map.of("x", "1"));
    add(2, 3, Map.of("y", List.of()), Map.of("y", "1"));
    add(0, 9, Map.of("x", List.of(), "y", List.of("1")), Map.of());
    add(11, 20, Map.of("x", List.of("1"), "y", List.of("1")), Map.of());
    assertThat(history.flaw()).get().asString().contains("no order");
  }

  @Test
  void whatWasRefusedMustNotBeSeen() {
    history.add(
        new AppendHistory.Call(
            "c", 0, 1, Map.of("x", List.of()), Map.of("x", "1"), Outcome.REFUSED));
    add(2, 3, Map.of("x", List.of("1")), Map.of());
    assertThat(history.flaw()).get().asString().contains("nobody has appended");
  }

  @Test
  void whatIsInDoubtMayHappenLateOrNever() {
    for (String element : List.of("1", "2")) {
      history.add(
          new AppendHistory.Call(
              "c", 0, 1, Map.of("x", List.of()), Map.of("x", element), Outcome.UNKNOWN));
    }
    add(2, 3, Map.of("x", List.of()), Map.of());
    add(4, 5, Map.of("x", List.of("2")), Map.of());
    assertThat(history.flaw()).isEmpty();
  }
}
