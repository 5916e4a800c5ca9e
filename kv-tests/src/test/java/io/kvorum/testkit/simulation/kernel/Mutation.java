// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation.kernel;

import static org.objectweb.asm.Opcodes.ACONST_NULL;
import static org.objectweb.asm.Opcodes.ASM9;
import static org.objectweb.asm.Opcodes.DCONST_0;
import static org.objectweb.asm.Opcodes.DUP;
import static org.objectweb.asm.Opcodes.DUP2;
import static org.objectweb.asm.Opcodes.FCONST_0;
import static org.objectweb.asm.Opcodes.ICONST_0;
import static org.objectweb.asm.Opcodes.IFEQ;
import static org.objectweb.asm.Opcodes.IFLE;
import static org.objectweb.asm.Opcodes.IFLT;
import static org.objectweb.asm.Opcodes.IFNULL;
import static org.objectweb.asm.Opcodes.IF_ICMPLE;
import static org.objectweb.asm.Opcodes.IF_ICMPLT;
import static org.objectweb.asm.Opcodes.INVOKESTATIC;
import static org.objectweb.asm.Opcodes.LCONST_0;
import static org.objectweb.asm.Opcodes.POP;
import static org.objectweb.asm.Opcodes.POP2;

import java.util.List;
import java.util.stream.Stream;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassVisitor;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Type;

/**
 * Puts {@link Mutant}s into the classes of this JVM, or only watches their instructions. That may
 * change between two seeds. Watching does not shape the schedule, so a seed runs the same with and
 * without a mutant until the mutant first makes a difference.
 */
public final class Mutation {

  /** The executions of one mutant's instruction. Only the holder of the turn changes them. */
  static final class Site {
    final Mutant mutant;
    long executions;

    /** The executions in which the mutant has another outcome. */
    long differences;

    /** The seed's hash at the first of those. */
    long hash;

    private boolean isFound;

    private Site(Mutant mutant) {
      this.mutant = mutant;
    }
  }

  private static final String SELF = Type.getInternalName(Mutation.class);

  private static volatile List<Site> sites = List.of();
  private static volatile boolean isPlanted;

  private Mutation() {}

  /**
   * Replaces the mutants of this JVM, and sets their counts back.
   *
   * @param plants false to watch only
   * @throws IllegalArgumentException if the product has no such instruction
   */
  static List<Site> use(List<Mutant> mutants, boolean plants) {
    List<Site> before = sites;
    if (plants != isPlanted || !before.stream().map(site -> site.mutant).toList().equals(mutants)) {
      sites = mutants.stream().map(Site::new).toList();
      isPlanted = plants;
      Stream.concat(before.stream(), sites.stream())
          .map(site -> site.mutant.owner())
          .distinct()
          .forEach(Agent::rewrite);
    }
    Agent.check();
    for (Site site : sites) {
      if (!site.isFound) {
        throw new IllegalArgumentException("the product has no mutant " + site.mutant);
      }
      site.executions = 0;
      site.differences = 0;
      site.hash = 0;
    }
    return sites;
  }

  /** Rewritten code calls this before an instruction. A mutant differs if the values are equal. */
  public static void reached(int left, int right, int index) {
    Kernel kernel = Kernel.active;
    if (kernel != null && JdkHooks.hasTurn()) {
      Site site = sites.get(index);
      site.executions++;
      if (left == right && site.differences++ == 0) {
        site.hash = kernel.dispatcher.hash;
      }
    }
  }

  /** Comes after {@link ProductRewriter}, which so sees the same code with and without a mutant. */
  static byte[] rewrite(String owner, byte[] bytes) {
    boolean hasSite = false;
    for (Site site : sites) {
      hasSite |= site.mutant.owner().equals(owner);
    }
    if (!hasSite) {
      return bytes;
    }
    MutationSites names = new MutationSites(owner);
    ClassWriter writer = new ClassWriter(0);
    ClassVisitor visitor =
        new ClassVisitor(ASM9, writer) {
          @Override
          public MethodVisitor visitMethod(
              int access, String name, String descriptor, String signature, String[] thrown) {
            MethodVisitor code = super.visitMethod(access, name, descriptor, signature, thrown);
            return MutationSites.hasSites(name) ? new Changer(names, code) : code;
          }
        };
    new ClassReader(bytes).accept(visitor, 0);
    return writer.toByteArray();
  }

  private static final class Changer extends MutationSites.Body {

    Changer(MutationSites names, MethodVisitor code) {
      names.super(code);
    }

    /**
     * Writes the call of {@link #reached} if this is a site. Returns whether to change it.
     *
     * @param operands the instructions that push the two values
     */
    private boolean watch(Mutant mutant, int... operands) {
      for (int index = 0; index < sites.size(); index++) {
        if (sites.get(index).mutant.equals(mutant)) {
          sites.get(index).isFound = true;
          for (int operand : operands) {
            mv.visitInsn(operand);
          }
          mv.visitLdcInsn(index);
          mv.visitMethodInsn(INVOKESTATIC, SELF, "reached", "(III)V", false);
          return isPlanted;
        }
      }
      return false;
    }

    /* The opcodes of opposite jumps are neighbours. */
    @Override
    int negate(Mutant site, int opcode) {
      int first = opcode >= IFNULL ? IFNULL : IFEQ;
      return watch(site, ICONST_0, ICONST_0) ? first + ((opcode - first) ^ 1) : opcode;
    }

    /* The opcodes have the order <, >=, >, <=. */
    @Override
    int moveBound(Mutant site, int opcode) {
      if (opcode <= IFLE) {
        return watch(site, DUP, ICONST_0) ? IFLT + IFLE - opcode : opcode;
      }
      return watch(site, DUP2) ? IF_ICMPLT + IF_ICMPLE - opcode : opcode;
    }

    @Override
    boolean dropsOne(Mutant site, Type type) {
      boolean drops = watch(site, ICONST_0, ICONST_0);
      if (drops) {
        pop(type);
      }
      return drops;
    }

    @Override
    boolean dropsCall(Mutant site, int opcode, String type, String descriptor) {
      if (!watch(site, ICONST_0, ICONST_0)) {
        return false;
      }
      Type[] arguments = Type.getArgumentTypes(descriptor);
      for (int i = arguments.length - 1; i >= 0; i--) {
        pop(arguments[i]);
      }
      if (opcode != INVOKESTATIC) {
        mv.visitInsn(POP);
      }
      switch (Type.getReturnType(descriptor).getSort()) {
        case Type.VOID -> {}
        case Type.LONG -> mv.visitInsn(LCONST_0);
        case Type.FLOAT -> mv.visitInsn(FCONST_0);
        case Type.DOUBLE -> mv.visitInsn(DCONST_0);
        case Type.OBJECT, Type.ARRAY -> mv.visitInsn(ACONST_NULL);
        default -> mv.visitInsn(ICONST_0);
      }
      return true;
    }

    private void pop(Type type) {
      mv.visitInsn(type.getSize() == 2 ? POP2 : POP);
    }

    @Override
    public void visitMaxs(int stack, int locals) {
      super.visitMaxs(stack + 3, locals);
    }
  }
}
