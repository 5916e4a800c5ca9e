// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.jmh;

import java.io.PrintWriter;
import java.util.Map;

/** The picocli support that the commands of {@code kv bench} share. */
public abstract class BenchCommand extends CheckedOptions {

  /** Prints a result, and adds it to the report. */
  protected final void tell(Map<String, Object> report, String name, Object result) {
    report.put(name, result);
    PrintWriter out = spec().commandLine().getOut();
    out.println(result);
    out.flush();
  }
}
