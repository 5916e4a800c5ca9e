// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation.kernel;

import static org.objectweb.asm.Opcodes.ASM9;
import static org.objectweb.asm.Opcodes.IADD;
import static org.objectweb.asm.Opcodes.ICONST_1;
import static org.objectweb.asm.Opcodes.IFEQ;
import static org.objectweb.asm.Opcodes.IFLE;
import static org.objectweb.asm.Opcodes.IFLT;
import static org.objectweb.asm.Opcodes.IFNULL;
import static org.objectweb.asm.Opcodes.IF_ACMPNE;
import static org.objectweb.asm.Opcodes.IF_ICMPLE;
import static org.objectweb.asm.Opcodes.IF_ICMPLT;
import static org.objectweb.asm.Opcodes.ISUB;
import static org.objectweb.asm.Opcodes.LADD;
import static org.objectweb.asm.Opcodes.LCONST_1;
import static org.objectweb.asm.Opcodes.LSUB;

import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.objectweb.asm.Handle;
import org.objectweb.asm.Label;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Type;

/**
 * Names the instructions of one class that a {@link Mutant} can change. The names are the same
 * before and after {@link ProductRewriter}.
 */
final class MutationSites {

  private static final String KERNEL = Hooks.class.getPackageName().replace('.', '/') + "/";

  /** These hooks stand for a call that the product has made. */
  private static final Set<String> REPLACED =
      Arrays.stream(Hooks.class.getDeclaredMethods())
          .filter(hook ->
              hook.isAnnotationPresent(Hooks.Static.class)
                  || hook.isAnnotationPresent(Hooks.Virtual.class))
          .map(hook -> hook.getName())
          .collect(Collectors.toSet());

  private final String owner;
  private final Map<String, Integer> ordinals = new HashMap<>();

  MutationSites(String owner) {
    this.owner = owner;
  }

  /** False for a class's initialiser, which runs once in a JVM, and for its copy. */
  static boolean hasSites(String method) {
    return !method.equals("<clinit>") && !method.equals(StaticPools.INITIALISER);
  }

  /** Passes the code of a method on. A subclass may replace the instruction of a site. */
  abstract class Body extends MethodVisitor {
    private int line;
    private int previous; // the opcode; 0 unless it has no operand

    Body(MethodVisitor next) {
      super(ASM9, next);
    }

    /** Returns the opcode of the jump that is written. */
    abstract int negate(Mutant site, int opcode);

    /** Likewise. */
    abstract int moveBound(Mutant site, int opcode);

    /** Whether an addition or subtraction of 1 was replaced. */
    abstract boolean dropsOne(Mutant site, Type type);

    /** Whether the call was replaced. */
    abstract boolean dropsCall(Mutant site, int opcode, String type, String descriptor);

    /** Any instruction, or a place where jumps arrive, comes next. */
    void advance() {
      previous = 0;
    }

    private Mutant site(String change) {
      return new Mutant(owner, line, change, ordinals.merge(line + change, 1, Integer::sum));
    }

    @Override
    public void visitLineNumber(int number, Label start) {
      line = number;
      super.visitLineNumber(number, start);
    }

    @Override
    public void visitJumpInsn(int opcode, Label target) {
      int written = opcode;
      if ((opcode >= IFLT && opcode <= IFLE) || (opcode >= IF_ICMPLT && opcode <= IF_ICMPLE)) {
        written = moveBound(site(Mutant.BOUND), written);
      }
      if ((opcode >= IFEQ && opcode <= IF_ACMPNE) || opcode >= IFNULL) {
        written = negate(site(Mutant.NEGATE), written);
      }
      advance();
      super.visitJumpInsn(written, target);
    }

    @Override
    public void visitInsn(int opcode) {
      boolean isInt = previous == ICONST_1 && (opcode == IADD || opcode == ISUB);
      boolean isLong = previous == LCONST_1 && (opcode == LADD || opcode == LSUB);
      advance();
      previous = opcode;
      if (!(isInt || isLong)
          || !dropsOne(site(Mutant.ONE), isInt ? Type.INT_TYPE : Type.LONG_TYPE)) {
        super.visitInsn(opcode);
      }
    }

    @Override
    public void visitMethodInsn(
        int opcode, String type, String name, String descriptor, boolean isInterface) {
      advance();
      if (name.equals("<init>")
          || (type.startsWith(KERNEL) && !REPLACED.contains(name))
          || !dropsCall(site(Mutant.DROP + name), opcode, type, descriptor)) {
        super.visitMethodInsn(opcode, type, name, descriptor, isInterface);
      }
    }

    @Override
    public void visitFrame(int type, int locals, Object[] local, int depth, Object[] stack) {
      advance();
      super.visitFrame(type, locals, local, depth, stack);
    }

    @Override
    public void visitVarInsn(int opcode, int variable) {
      advance();
      super.visitVarInsn(opcode, variable);
    }

    @Override
    public void visitFieldInsn(int opcode, String type, String name, String descriptor) {
      advance();
      super.visitFieldInsn(opcode, type, name, descriptor);
    }

    @Override
    public void visitIntInsn(int opcode, int operand) {
      advance();
      super.visitIntInsn(opcode, operand);
    }

    @Override
    public void visitTypeInsn(int opcode, String type) {
      advance();
      super.visitTypeInsn(opcode, type);
    }

    @Override
    public void visitLdcInsn(Object value) {
      advance();
      super.visitLdcInsn(value);
    }

    @Override
    public void visitInvokeDynamicInsn(
        String name, String descriptor, Handle bootstrap, Object... arguments) {
      advance();
      super.visitInvokeDynamicInsn(name, descriptor, bootstrap, arguments);
    }
  }
}
