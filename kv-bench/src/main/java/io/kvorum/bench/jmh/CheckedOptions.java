// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.jmh;

import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** A command or a mixin that refuses bad values of its options. */
public abstract class CheckedOptions {

  @Spec private @Nullable CommandSpec spec;

  /** The command, also in a mixin. */
  protected final CommandSpec spec() {
    if (spec == null) {
      throw new IllegalStateException("the command must be run through picocli");
    }
    return spec.commandLine().getCommandSpec();
  }

  /** Refuses a value unless it is allowed, with a sentence that names the allowed values. */
  protected final void check(boolean allowed, String sentence) {
    if (!allowed) {
      throw new ParameterException(spec().commandLine(), sentence);
    }
  }

  /** Refuses an option whose value is out of range. */
  protected final void check(String option, long value, long least, long most) {
    check(
        value >= least && value <= most,
        option + " is " + value + "; it must be between " + least + " and " + most);
  }
}
