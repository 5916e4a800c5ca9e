// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation.kernel;

import static org.objectweb.asm.Opcodes.ACC_SYNTHETIC;
import static org.objectweb.asm.Opcodes.ASM9;
import static org.objectweb.asm.Opcodes.CHECKCAST;
import static org.objectweb.asm.Opcodes.GETSTATIC;
import static org.objectweb.asm.Opcodes.ISTORE;
import static org.objectweb.asm.Opcodes.NEW;
import static org.objectweb.asm.Opcodes.POP;
import static org.objectweb.asm.Opcodes.POP2;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassVisitor;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Type;

/**
 * Lists the mutants of whole packages. It leaves out only the code that cannot break a promise by
 * its kind: logging, metrics, {@code toString}, the arguments of a new exception, and the work of
 * compilers. A call can be dropped if nothing reads its result.
 */
public final class Mutants {

  private static final Pattern REPORTERS =
      Pattern.compile("org/slf4j/.*|.*/RateLimitedLog|io/kvorum/raft/observe/.*|.*/TimeObservers");
  private static final Pattern EXCEPTIONS = Pattern.compile(".*(Exception|Error)");
  private static final String LOGGER = "org/slf4j/Logger";

  private static final Set<String> TEXTS = Set.of("toString", "getMessage");

  /** The compiler writes these calls for method references and for try with resources. */
  private static final Set<String> IMPLICIT =
      Set.of(Mutant.DROP + "requireNonNull", Mutant.DROP + "addSuppressed");

  private Mutants() {}

  /**
   * All mutants of these packages, in a fixed order.
   *
   * @param packages whole names or their ends, such as {@code group.read}; without subpackages
   */
  public static List<Mutant> in(Collection<String> packages) {
    List<Mutant> all = new ArrayList<>();
    for (String name : packages) {
      String end = "/" + name.replace('.', '/');
      List<String> classes =
          ProductMethod.classes().stream()
              .filter(type -> ("/" + type.substring(0, type.lastIndexOf('/'))).endsWith(end))
              .filter(type -> type.contains("/specimen/") || !isOfATest(type))
              .distinct()
              .toList();
      if (classes.isEmpty()) {
        throw new IllegalArgumentException("the product has no package " + name);
      }
      classes.forEach(type -> all.addAll(of(type)));
    }
    return all.stream().distinct().sorted(Comparator.comparing(Mutant::toString)).toList();
  }

  /** The file and the line of a mutant, and in a second line the code there. */
  public static String placeOf(Mutant mutant) {
    Path file = fileOf(mutant.owner()).orElseThrow();
    return Path.of("").toAbsolutePath().relativize(file.normalize())
        + ":"
        + mutant.line()
        + "\n"
        + lines(file).get(mutant.line() - 1).strip();
  }

  private static boolean isOfATest(String type) {
    return fileOf(type)
        .filter(file -> file.endsWith("test/java/" + sourceOf(type) + ".java"))
        .isPresent();
  }

  private static String sourceOf(String type) {
    return type.replaceFirst("\\$.*", "");
  }

  private static Optional<Path> fileOf(String type) {
    return Plants.sourceFile(sourceOf(type));
  }

  private static List<String> lines(Path file) {
    try {
      return Files.readAllLines(file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static List<Mutant> of(String owner) {
    List<Mutant> found = new ArrayList<>();
    List<String> source = fileOf(owner).map(Mutants::lines).orElse(List.of());
    if (source.isEmpty()) {
      return found; // generated
    }
    MutationSites sites = new MutationSites(owner);
    ClassVisitor visitor =
        new ClassVisitor(ASM9) {
          @Override
          public @Nullable MethodVisitor visitMethod(
              int access, String name, String descriptor, String signature, String[] thrown) {
            boolean isLeftOut =
                name.startsWith("lambda$")
                    ? TEXTS.contains(name.split("\\$", -1)[1])
                    : TEXTS.contains(name) || (access & ACC_SYNTHETIC) != 0;
            return MutationSites.hasSites(name)
                ? new Finder(sites, source, isLeftOut ? new ArrayList<>() : found)
                : null;
          }
        };
    try {
      new ClassReader(owner).accept(visitor, 0);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return found;
  }

  private static final class Finder extends MutationSites.Body {
    private final List<String> source;
    private final List<Mutant> found;
    private int openTexts; // calls of a logger and new exceptions, whose arguments are computed
    private boolean asksLogger; // or whether assertions are on
    private @Nullable Mutant lastCall; // if it has a result

    Finder(MutationSites sites, List<String> source, List<Mutant> found) {
      sites.super(new MethodVisitor(ASM9) {});
      this.source = source;
      this.found = found;
    }

    private void add(Mutant site) {
      if (openTexts == 0 && !asksLogger) {
        found.add(site);
      }
    }

    @Override
    int negate(Mutant site, int opcode) {
      add(site);
      return opcode;
    }

    @Override
    int moveBound(Mutant site, int opcode) {
      add(site);
      return opcode;
    }

    @Override
    boolean dropsOne(Mutant site, Type type) {
      add(site);
      return false;
    }

    @Override
    boolean dropsCall(Mutant site, int opcode, String type, String descriptor) {
      if (REPORTERS.matcher(type).matches() || IMPLICIT.contains(site.change())) {
        return false;
      } else if (descriptor.endsWith(")V")) {
        add(site);
      } else {
        lastCall = site;
      }
      return false;
    }

    @Override
    void advance() {
      super.advance();
      lastCall = null;
      asksLogger = false;
    }

    @Override
    public void visitInsn(int opcode) {
      if (lastCall != null && (opcode == POP || opcode == POP2)) {
        add(lastCall);
      }
      super.visitInsn(opcode);
    }

    /* Error Prone has an ignored result stored in a variable that is named so. */
    @Override
    public void visitVarInsn(int opcode, int variable) {
      if (opcode >= ISTORE && lastCall != null && storesUnused(lastCall.line())) {
        add(lastCall);
      }
      super.visitVarInsn(opcode, variable);
    }

    /* The statement may begin some lines above its last call. */
    private boolean storesUnused(int line) {
      int first = line - 1;
      while (first > 0 && !source.get(first - 1).matches(".*[;{}]( *//.*)?")) {
        first--;
      }
      return source.subList(first, line).stream().anyMatch(text -> text.matches(".* _ =.*"));
    }

    @Override
    public void visitTypeInsn(int opcode, String type) {
      Mutant call = opcode == CHECKCAST ? lastCall : null;
      super.visitTypeInsn(opcode, type);
      lastCall = call;
      openTexts += opcode == NEW && EXCEPTIONS.matcher(type).matches() ? 1 : 0;
    }

    @Override
    public void visitFieldInsn(int opcode, String type, String name, String descriptor) {
      super.visitFieldInsn(opcode, type, name, descriptor);
      openTexts += opcode == GETSTATIC && descriptor.equals("L" + LOGGER + ";") ? 1 : 0;
      asksLogger = name.equals("$assertionsDisabled");
    }

    @Override
    public void visitMethodInsn(
        int opcode, String type, String name, String descriptor, boolean isInterface) {
      super.visitMethodInsn(opcode, type, name, descriptor, isInterface);
      if (type.equals(LOGGER)
          || descriptor.contains(LOGGER + ";")
          || (name.equals("<init>") && EXCEPTIONS.matcher(type).matches())) {
        openTexts = Math.max(0, openTexts - 1);
      }
      asksLogger = type.equals(LOGGER) && descriptor.endsWith(")Z");
    }
  }
}
