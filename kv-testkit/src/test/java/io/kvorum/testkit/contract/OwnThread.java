// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.contract;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.DynamicContainer.dynamicContainer;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicContainer;
import org.junit.jupiter.api.DynamicTest;

/** The promises mostly wait, so stores that share no keys are checked side by side. */
final class OwnThread {

  private OwnThread() {}

  /** Begins the tests of one store, one after the other. The returned tests wait for them. */
  static DynamicContainer begin(String store, Stream<DynamicTest> tests) {
    ExecutorService thread = Executors.newSingleThreadExecutor();
    List<DynamicTest> ends = new ArrayList<>();
    for (DynamicTest test : tests.toList()) {
      Future<?> end = thread.submit(() -> assertDoesNotThrow(test.getExecutable()));
      ends.add(dynamicTest(test.getDisplayName(), () -> end.get(10, TimeUnit.MINUTES)));
    }
    thread.shutdown();
    return dynamicContainer(store, ends);
  }
}
