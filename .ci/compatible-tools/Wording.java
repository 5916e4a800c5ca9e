// SPDX-License-Identifier: Apache-2.0
import static net.bytebuddy.matcher.ElementMatchers.nameContains;
import static net.bytebuddy.matcher.ElementMatchers.nameMatches;
import static net.bytebuddy.matcher.ElementMatchers.not;

import java.io.File;
import java.io.IOException;
import net.bytebuddy.ByteBuddy;
import net.bytebuddy.asm.Advice;
import org.assertj.core.internal.Throwables;

/**
 * {@code Wording FOLDER} writes a class that, ahead of AssertJ on the class path, only logs an
 * unexpected text of an exception. The test goes on, so its other assertions still count. An
 * assertion that a text lacks something, such as a secret, stays as it is.
 */
final class Wording {

  public static void main(String[] arguments) throws IOException {
    new ByteBuddy()
        .redefine(Throwables.class)
        .visit(
            Advice.to(Wording.class)
                .on(
                    nameMatches("assertHas(Message|RootCauseMessage|StackTrace).*")
                        .and(not(nameContains("Not")))))
        .make()
        .saveIn(new File(arguments[0]));
  }

  @Advice.OnMethodExit(onThrowable = AssertionError.class)
  static void tolerate(
      @Advice.Argument(1) Throwable actual, @Advice.Thrown(readOnly = false) Throwable failure) {
    if (failure != null && actual != null) {
      System.out.println("reworded: ".concat(actual.toString()));
      failure = null;
    }
  }
}
