// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation.kernel;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.objectweb.asm.Opcodes.ACONST_NULL;
import static org.objectweb.asm.Opcodes.ASM9;
import static org.objectweb.asm.Opcodes.F_SAME;
import static org.objectweb.asm.Opcodes.ICONST_0;
import static org.objectweb.asm.Opcodes.ICONST_1;
import static org.objectweb.asm.Opcodes.INVOKESTATIC;
import static org.objectweb.asm.Opcodes.IRETURN;
import static org.objectweb.asm.Opcodes.NOP;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Type;

/**
 * Faults that a control plants in the product, for the life of a JVM. A plant is a resource {@code
 * simulation/plants/NAME.txt}, or else the name is the plant's only line. The lines are:
 *
 * <pre>
 * # a comment
 * # missed: WHY                ordinary seeds do not find this plant yet
 * mutant NAME                  changes one instruction; see {@link Mutant}
 * skip Class.method            the method does nothing
 * return Class.method VALUE    true, false, a number, null, empty (Optional) or done (a future)
 * edit Class                   compiles the class's source with a change:
 * - old text                   must occur once; white space does not count; may be several lines
 * + new text
 * </pre>
 *
 * A plant that no longer fits the product is an error.
 */
public final class Plants {

  private static final String SKIP = "skip";
  private static final Map<String, String> RESULTS = new ConcurrentHashMap<>();
  private static final List<Mutant> MUTANTS = new ArrayList<>();

  private Plants() {}

  /** Whether a plant is marked as one that ordinary seeds do not find. */
  public static boolean isMissed(String plant) {
    return lines(plant).stream().anyMatch(line -> line.startsWith("# missed:"));
  }

  /** Plants the changed results. Called in the simulation's JVM, before the first seed. */
  static void plantResults(String plant) {
    for (String line : lines(plant)) {
      List<String> words = List.of(line.split(" +", -1));
      boolean isSkip = words.size() == 2 && words.get(0).equals(SKIP);
      if (isSkip || (words.size() == 3 && words.get(0).equals("return"))) {
        ProductMethod method = ProductMethod.parse(words.get(1));
        String value = isSkip ? SKIP : words.get(2);
        for (String descriptor : method.descriptors()) {
          returnValue(new MethodVisitor(ASM9) {}, Type.getReturnType(descriptor), value);
        }
        RESULTS.put(method.owner() + "." + method.name(), value);
        Agent.rewrite(method.owner());
      } else if (words.size() == 2 && words.get(0).equals("mutant")) {
        MUTANTS.add(Mutant.parse(words.get(1)));
        var _ = Mutation.use(MUTANTS, true);
      } else if (!line.matches("edit \\S+|[-+#].*|")) {
        throw new IllegalArgumentException("there is no plant \"" + line + "\"");
      }
    }
  }

  /** Makes a method return at once, if a plant says so. */
  static void insert(MethodVisitor code, String owner, String method, String descriptor) {
    String value = RESULTS.isEmpty() ? null : RESULTS.get(owner + "." + method);
    if (value != null) {
      returnValue(code, Type.getReturnType(descriptor), value);
      code.visitFrame(F_SAME, 0, null, 0, null);
      code.visitInsn(NOP);
    }
  }

  private static void returnValue(MethodVisitor code, Type type, String value) {
    String result = type.getDescriptor();
    if (result.equals("Z") && value.matches("true|false")) {
      code.visitInsn(value.equals("true") ? ICONST_1 : ICONST_0);
    } else if (result.equals("I") && value.matches("-?\\d+")) {
      code.visitLdcInsn(Integer.parseInt(value));
    } else if (result.equals("J") && value.matches("-?\\d+")) {
      code.visitLdcInsn(Long.parseLong(value));
    } else if (type.getSort() >= Type.ARRAY && value.equals("null")) {
      code.visitInsn(ACONST_NULL);
    } else if (result.startsWith("Ljava/util/Optional") && value.equals("empty")) {
      code.visitMethodInsn(INVOKESTATIC, type.getInternalName(), "empty", "()" + result, false);
    } else if (result.endsWith("/CompletableFuture;") && value.equals("done")) {
      code.visitInsn(ACONST_NULL);
      String factory = "(Ljava/lang/Object;)" + result;
      code.visitMethodInsn(INVOKESTATIC, type.getInternalName(), "completedFuture", factory, false);
    } else if (!result.equals("V") || !value.equals(SKIP)) {
      throw new IllegalArgumentException(value + " does not fit a result " + type.getClassName());
    }
    code.visitInsn(type.getOpcode(IRETURN));
  }

  /** Compiles the edited sources into a folder. Called before the JVM that loads them starts. */
  public static synchronized void compileEdits(List<String> plants, Path classes, String classPath)
      throws IOException {
    Map<String, String> sources = editedSources(plants);
    if (sources.isEmpty()) {
      return;
    }
    List<String> arguments =
        new ArrayList<>(List.of("-g", "-proc:none", "-cp", classPath, "-d", classes.toString()));
    for (Map.Entry<String, String> source : sources.entrySet()) {
      Path file = classes.resolve(source.getKey() + ".java");
      Files.createDirectories(file.getParent());
      arguments.add(Files.writeString(file, source.getValue(), UTF_8).toString());
    }
    ByteArrayOutputStream errors = new ByteArrayOutputStream();
    String[] all = arguments.toArray(new String[0]);
    if (ToolProvider.getSystemJavaCompiler().run(null, errors, errors, all) != 0) {
      throw new IllegalArgumentException(plants + " does not compile:\n" + errors.toString(UTF_8));
    }
  }

  /** By the names of their classes. Throws if an edit no longer fits. */
  static Map<String, String> editedSources(List<String> plants) throws IOException {
    Map<String, String> sources = new TreeMap<>();
    for (String plant : plants) {
      List<String> lines = lines(plant);
      for (int i = 0; i < lines.size(); i++) {
        if (lines.get(i).startsWith("edit ")) {
          String type = ProductMethod.findClass(lines.get(i).substring("edit ".length()));
          String source = sources.containsKey(type) ? sources.get(type) : sourceOf(type);
          sources.put(type, edit(source, lines.subList(i + 1, lines.size())));
        }
      }
    }
    return sources;
  }

  private static String edit(String source, List<String> following) {
    StringBuilder removed = new StringBuilder();
    StringBuilder added = new StringBuilder();
    following.stream()
        .takeWhile(line -> line.startsWith("-") || line.startsWith("+"))
        .forEach(line -> (line.startsWith("-") ? removed : added).append(line.substring(1) + "\n"));
    String pattern =
        removed
            .chars()
            .filter(c -> !Character.isWhitespace(c))
            .mapToObj(c -> Pattern.quote(Character.toString(c)))
            .collect(Collectors.joining("\\s*"));
    Matcher matcher = Pattern.compile(pattern).matcher(source);
    long matches = matcher.results().count();
    if (matches != 1) {
      throw new IllegalArgumentException(
          "a plant's text occurs " + matches + " times:\n" + removed);
    }
    return matcher.replaceFirst(Matcher.quoteReplacement(added.toString()));
  }

  private static String sourceOf(String type) throws IOException {
    Optional<Path> file = sourceFile(type);
    if (file.isEmpty()) {
      throw new IllegalArgumentException("there is no source of " + type + " beside the classes");
    }
    return Files.readString(file.get(), UTF_8);
  }

  /** Classes and jars are in the {@code target} folder of their module. */
  static Optional<Path> sourceFile(String type) {
    return SimulationJvm.classPath().stream()
        .flatMap(
            entry -> Stream.of("../src/main/java", "../src/test/java").map(entry::resolveSibling))
        .map(sources -> sources.resolve(type + ".java"))
        .filter(Files::exists)
        .findFirst();
  }

  private static List<String> lines(String plant) {
    try (InputStream in =
        Plants.class.getResourceAsStream("/simulation/plants/" + plant + ".txt")) {
      return in == null ? List.of(plant) : new String(in.readAllBytes(), UTF_8).lines().toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
