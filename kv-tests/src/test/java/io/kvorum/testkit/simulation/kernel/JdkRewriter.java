// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation.kernel;

import static org.objectweb.asm.Opcodes.ALOAD;
import static org.objectweb.asm.Opcodes.ASM9;
import static org.objectweb.asm.Opcodes.DUP;
import static org.objectweb.asm.Opcodes.F_SAME;
import static org.objectweb.asm.Opcodes.GETSTATIC;
import static org.objectweb.asm.Opcodes.ICONST_0;
import static org.objectweb.asm.Opcodes.IFEQ;
import static org.objectweb.asm.Opcodes.INVOKESTATIC;
import static org.objectweb.asm.Opcodes.LLOAD;
import static org.objectweb.asm.Opcodes.LRETURN;
import static org.objectweb.asm.Opcodes.MONITORENTER;
import static org.objectweb.asm.Opcodes.MONITOREXIT;
import static org.objectweb.asm.Opcodes.NOP;
import static org.objectweb.asm.Opcodes.RETURN;

import org.jspecify.annotations.Nullable;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassVisitor;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.Label;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Type;

/**
 * Makes the JDK's threads and {@code java.util.concurrent} call {@link JdkHooks}, and gives its
 * collections one order in all JVMs. It runs while the JDK's classes load, so it uses no lambda and
 * no concatenation.
 */
final class JdkRewriter extends ClassVisitor {

  static final String HOOKS = Type.getInternalName(JdkHooks.class);

  private final String owner;
  private boolean isChanged;

  private JdkRewriter(String owner, ClassVisitor writer) {
    super(ASM9, writer);
    this.owner = owner;
  }

  static boolean applies(String name) {
    return (name.startsWith("java/util/concurrent/") && !name.contains("/atomic/"))
        || name.startsWith("java/util/ImmutableCollections$")
        || name.equals("java/lang/Thread");
  }

  /** The new bytes; null if nothing changes. */
  static byte @Nullable [] rewrite(String name, byte[] bytes) {
    ClassReader reader = new ClassReader(bytes);
    ClassWriter writer = new ClassWriter(reader, 0);
    JdkRewriter rewriter = new JdkRewriter(name, writer);
    reader.accept(rewriter, 0);
    return rewriter.isChanged ? writer.toByteArray() : null;
  }

  @Override
  public MethodVisitor visitMethod(
      int access, String name, String descriptor, String signature, String[] exceptions) {
    return new Body(
        super.visitMethod(access, name, descriptor, signature, exceptions), name, descriptor);
  }

  private final class Body extends MethodVisitor {
    private final String method;
    private final String descriptor;

    Body(MethodVisitor writer, String method, String descriptor) {
      super(ASM9, writer);
      this.method = method;
      this.descriptor = descriptor;
    }

    @Override
    public void visitCode() {
      super.visitCode();
      if (owner.equals("java/util/concurrent/locks/LockSupport")) {
        divertParking();
      } else if (owner.equals("java/lang/Thread")) {
        divertThread();
      }
    }

    private void divertParking() {
      switch (method) {
        case "park" -> returnIf("park", "()Z");
        case "parkNanos" -> {
          mv.visitVarInsn(LLOAD, descriptor.equals("(J)V") ? 0 : 1);
          returnIf("parkNanos", "(J)Z");
        }
        case "unpark" -> {
          mv.visitVarInsn(ALOAD, 0);
          returnIf("unpark", "(Ljava/lang/Thread;)Z");
        }
        default -> {}
      }
    }

    private void divertThread() {
      switch (method) {
        case "run" -> {
          mv.visitVarInsn(ALOAD, 0);
          hook("run", "(Ljava/lang/Thread;)V");
        }
        case "exit" -> hook("exit", "()V");
        case "interrupt" -> {
          mv.visitVarInsn(ALOAD, 0);
          returnIf("interrupt", "(Ljava/lang/Thread;)Z");
        }
        case "dispatchUncaughtException" -> {
          mv.visitVarInsn(ALOAD, 1);
          returnIf("uncaught", "(Ljava/lang/Throwable;)Z");
        }
        default -> {}
      }
    }

    @Override
    public void visitMethodInsn(
        int opcode, String type, String name, String callee, boolean isInterface) {
      if (name.equals("nanoTime") && owner.startsWith("java/util/concurrent/")) {
        hook(name, callee);
        return;
      }
      if (name.equals("start0")) {
        mv.visitInsn(DUP);
        hook("start", "(Ljava/lang/Thread;)V");
      }
      super.visitMethodInsn(opcode, type, name, callee, isInterface);
    }

    @Override
    public void visitFieldInsn(int opcode, String type, String name, String field) {
      if (opcode == GETSTATIC && name.equals("SALT32L")) {
        mv.visitLdcInsn(0x243f6a88L);
        isChanged = true;
      } else if (opcode == GETSTATIC && name.equals("REVERSE")) {
        mv.visitInsn(ICONST_0);
        isChanged = true;
      } else {
        super.visitFieldInsn(opcode, type, name, field);
      }
    }

    @Override
    public void visitInsn(int opcode) {
      // A map's functions run under the monitor of a bin, and may block there.
      boolean isMap = owner.equals("java/util/concurrent/ConcurrentHashMap");
      if (isMap && (opcode == MONITORENTER || opcode == MONITOREXIT)) {
        mv.visitInsn(DUP);
        hook(opcode == MONITORENTER ? "enter" : "leave", "(Ljava/lang/Object;)V");
      } else if (opcode == LRETURN
          && method.equals("nextSeed")
          && owner.endsWith("/ThreadLocalRandom")) {
        hook("nextSeed", "(J)J");
      }
      super.visitInsn(opcode);
    }

    @Override
    public void visitMaxs(int stack, int locals) {
      super.visitMaxs(stack + 2, locals);
    }

    private void returnIf(String hook, String hookDescriptor) {
      Label original = new Label();
      hook(hook, hookDescriptor);
      mv.visitJumpInsn(IFEQ, original);
      mv.visitInsn(RETURN);
      mv.visitLabel(original);
      mv.visitFrame(F_SAME, 0, null, 0, null);
      mv.visitInsn(NOP);
    }

    private void hook(String name, String hookDescriptor) {
      mv.visitMethodInsn(INVOKESTATIC, HOOKS, name, hookDescriptor, false);
      isChanged = true;
    }
  }
}
