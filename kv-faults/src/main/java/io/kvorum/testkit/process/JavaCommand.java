// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.process;

import java.io.File;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Command lines for JVMs that run the same program as this JVM.
 *
 * <pre>{@code
 * List<String> options = List.of("-Xmx64m");
 * List<String> command = JavaCommand.of(folder, options, main, List.of("argument"));
 * ProcessBuilder builder = new ProcessBuilder(command); // the class path is that of this JVM
 * }</pre>
 */
public final class JavaCommand {

  private JavaCommand() {}

  /**
   * This JVM's java with its class path.
   *
   * @param temporary the folder for temporary files: RocksDB unpacks its library there, and a
   *     killed process leaves the library behind
   * @param options additional options, such as {@code -Xmx256m}; a {@code -cp} among them replaces
   *     the class path
   */
  public static List<String> of(
      Path temporary, List<String> options, String mainClass, List<String> arguments) {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    for (String argument : ManagementFactory.getRuntimeMXBean().getInputArguments()) {
      if (argument.startsWith("--enable-native-access")
          || argument.startsWith("--sun-misc-unsafe-memory-access")) {
        command.add(argument);
      }
    }
    command.addAll(options);
    command.add("-Djava.io.tmpdir=" + temporary);
    if (!options.contains("-cp")) {
      command.addAll(ClassArchive.options(System.getenv(ClassArchive.FOLDER_ENV), classPath()));
    }
    command.add(mainClass);
    command.addAll(arguments);
    return command;
  }

  private static String classPath() {
    // Surefire may put the real class path elsewhere than java.class.path.
    String surefire = System.getProperty("surefire.test.class.path");
    String path = surefire == null ? System.getProperty("java.class.path", "") : surefire;
    return path.isEmpty() ? "." + File.pathSeparator : path;
  }
}
