// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.lang.reflect.Executable;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

/** Null, where it is not allowed, is refused at once, with the name of the parameter. */
class NullArgumentsTest {

  /**
   * What the library makes and hands out; and mutations, which the call that takes them checks, as
   * it does their limits.
   */
  private static final Set<Class<?>> MADE_BY_THE_LIBRARY =
      Set.of(
          Change.Put.class,
          Change.PutLarge.class,
          Change.Delete.class,
          Change.DeletePrefix.class,
          Commit.class,
          CommitEvent.class,
          ConflictClass.class,
          Mutation.class,
          Mutation.Put.class,
          Mutation.Delete.class,
          RaftBatch.Conflict.class,
          RequestOutcome.Committed.class,
          RequestOutcome.Refused.class);

  @TestFactory
  Stream<DynamicTest> nullIsRefusedByName() {
    return PublicTypes.makers()
        .filter(maker -> !MADE_BY_THE_LIBRARY.contains(maker.getDeclaringClass()))
        .filter(maker -> !Throwable.class.isAssignableFrom(maker.getDeclaringClass()))
        .flatMap(maker ->
            IntStream.range(0, maker.getParameterCount())
                .filter(i -> mustBeGiven(maker, i))
                .mapToObj(i -> test(maker, i)));
  }

  private static boolean mustBeGiven(Executable maker, int i) {
    return !maker.getParameterTypes()[i].isPrimitive()
        && !maker.getAnnotatedParameterTypes()[i].isAnnotationPresent(Nullable.class);
  }

  private static DynamicTest test(Executable maker, int i) {
    String name = maker.getParameters()[i].getName();
    return DynamicTest.dynamicTest(
        maker + " without " + name,
        () -> {
          @Nullable Object[] arguments = PublicTypes.arguments(maker);
          arguments[i] = null;
          assertThatThrownBy(() -> PublicTypes.make(maker, arguments))
              .isInstanceOf(InvalidArgumentException.class)
              .hasMessageContaining(name + " is null");
        });
  }
}
