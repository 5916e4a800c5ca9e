// SPDX-License-Identifier: Apache-2.0
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.NoSuchFileException;
import java.util.List;
import org.assertj.core.api.AbstractThrowableAssert;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;

/** Runs like the old tests, and shows that {@link Wording} forgives nothing but a text. */
class WordingControl {

  private static AbstractThrowableAssert<?, ?> reworded() {
    return assertThat(new NoSuchFileException("today", null, "secret"))
        .hasMessage("earlier")
        .hasMessageContaining("earlier")
        .hasMessageContainingAll("earlier")
        .hasMessageStartingWith("earlier")
        .hasMessageMatching("earlier")
        .hasStackTraceContaining("earlier");
  }

  @Test
  void anotherTextPasses() {
    reworded().isInstanceOf(NoSuchFileException.class).hasFieldOrPropertyWithValue("file", "today");
  }

  @Test
  void aBrokenPromiseFailsEvenAfterAnotherText() {
    List<ThrowingCallable> broken =
        List.of(
            () -> reworded().isInstanceOf(IllegalStateException.class),
            () -> reworded().hasCauseInstanceOf(IllegalStateException.class),
            () -> reworded().hasFieldOrPropertyWithValue("file", "earlier"),
            () -> reworded().hasMessageNotContaining("secret"),
            () -> assertThat((Throwable) null).hasMessageContaining("nothing was thrown"),
            () -> assertThat(2).as("an exit code").isEqualTo(1),
            () -> assertThat("{\"today\":1}").as("an output").contains("\"earlier\""));
    assertThat(broken)
        .allSatisfy(promise -> assertThatThrownBy(promise).isInstanceOf(AssertionError.class));
  }
}
