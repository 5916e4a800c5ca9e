// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.jmh;

import java.io.PrintWriter;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** The picocli support that the commands of {@code kv bench} share. */
public abstract class BenchCommand {

  @Spec private @Nullable CommandSpec spec;

  protected final CommandSpec spec() {
    if (spec == null) {
      throw new IllegalStateException("the command must be run through picocli");
    }
    return spec;
  }

  /** Refuses an option whose value is out of range. */
  protected final void check(String option, int value, int least, int most) {
    if (value < least || value > most) {
      throw new ParameterException(
          spec().commandLine(),
          option + " is " + value + "; it must be between " + least + " and " + most);
    }
  }

  /** Prints a result, and adds it to the report. */
  protected final void tell(Map<String, Object> report, String name, Object result) {
    report.put(name, result);
    PrintWriter out = spec().commandLine().getOut();
    out.println(result);
    out.flush();
  }
}
