// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.tatp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import io.kvorum.bench.tatp.Register.Subscriber;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class CallerTest {

  private static final int CALLS = 50_000;

  private final Map<String, Integer> calls = new HashMap<>();

  @Test
  void theCallsHaveTheSharesOfTheMix() {
    Caller caller = new Caller(register(1), 1, 7);
    for (int i = 0; i < CALLS; i++) {
      var _ = caller.mixed();
    }

    Map.of(
            "subscriber", 35,
            "networkAccess", 35,
            "destinations", 10,
            "relocate", 14,
            "configure", 2,
            "forward", 2,
            "stopForwarding", 2)
        .forEach((call, percent) ->
            assertThat(100.0 * calls.getOrDefault(call, 0) / CALLS)
                .as(call)
                .isCloseTo(percent, within(0.5)));
  }

  @Test
  void aGetThatFindsAnotherSubscriberFails() {
    Caller caller = new Caller(register(2), 1, 7);

    assertThatThrownBy(caller::getByKey).isInstanceOf(IllegalStateException.class);
    assertThatThrownBy(caller::getByNumber).isInstanceOf(IllegalStateException.class);
  }

  @Test
  void thePartsTogetherHaveEachSubscriberOnceWithAboutTenRows() {
    List<Record> rows = new ArrayList<>();
    long counted = 0;
    for (int part = 0; part < Subscribers.PARTS; part++) {
      counted += Subscribers.generate(1_001, 1, part, rows::addAll);
    }

    assertThat(rows).hasSize((int) counted).hasSizeBetween(9_300, 10_200);
    assertThat(
            rows.stream().filter(Subscriber.class::isInstance).map(row -> ((Subscriber) row).id()))
        .isEqualTo(IntStream.rangeClosed(1, 1_001).boxed().toList());
  }

  /** Counts the calls, and knows only the subscriber with this id. */
  private Register register(int id) {
    Map<Class<?>, Object> answers =
        Map.of(Subscriber.class, new Subscriber(id, "", 0, "", "", 0, 0), boolean.class, false);
    return (Register)
        Proxy.newProxyInstance(
            Register.class.getClassLoader(),
            new Class<?>[] {Register.class},
            (proxy, method, arguments) -> {
              calls.merge(method.getName(), 1, Integer::sum);
              return answers.get(method.getReturnType());
            });
  }
}
