// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation.kernel;

import static org.objectweb.asm.Opcodes.ACC_BRIDGE;
import static org.objectweb.asm.Opcodes.ACC_PRIVATE;
import static org.objectweb.asm.Opcodes.ACC_STATIC;
import static org.objectweb.asm.Opcodes.ACC_SYNCHRONIZED;
import static org.objectweb.asm.Opcodes.ACC_SYNTHETIC;
import static org.objectweb.asm.Opcodes.ACONST_NULL;
import static org.objectweb.asm.Opcodes.ALOAD;
import static org.objectweb.asm.Opcodes.ASM9;
import static org.objectweb.asm.Opcodes.ATHROW;
import static org.objectweb.asm.Opcodes.CHECKCAST;
import static org.objectweb.asm.Opcodes.F_FULL;
import static org.objectweb.asm.Opcodes.GETSTATIC;
import static org.objectweb.asm.Opcodes.H_INVOKESTATIC;
import static org.objectweb.asm.Opcodes.INVOKEINTERFACE;
import static org.objectweb.asm.Opcodes.INVOKESTATIC;
import static org.objectweb.asm.Opcodes.IRETURN;
import static org.objectweb.asm.Opcodes.MONITORENTER;
import static org.objectweb.asm.Opcodes.MONITOREXIT;
import static org.objectweb.asm.Opcodes.NEW;
import static org.objectweb.asm.Opcodes.POP;
import static org.objectweb.asm.Opcodes.POP2;
import static org.objectweb.asm.Opcodes.PUTSTATIC;
import static org.objectweb.asm.Opcodes.RETURN;

import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassVisitor;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.Handle;
import org.objectweb.asm.Label;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Type;

/**
 * Makes the classes of Kvorum, of the testkit, of Awaitility and of Ratis call {@link Hooks}. Only
 * Kvorum's own classes get points of preemption.
 */
final class ProductRewriter extends ClassVisitor {

  private static final String HOOKS = Type.getInternalName(Hooks.class);
  private static final String KERNEL = HOOKS.substring(0, HOOKS.lastIndexOf('/') + 1);
  private static final String EXECUTOR = "Ljava/util/concurrent/Executor;";
  private static final String TESTKIT = "io/kvorum/testkit/";
  private static final String SIMULATION = TESTKIT + "simulation/";

  /** The ways in which an ordinary test reaches real nodes. {@code TestWorld} replaces them. */
  private static final Set<String> REAL_WORLD =
      Set.of(
          "io/kvorum/raft/KvNode.builder",
          "io/kvorum/raft/KvNode.open",
          "io/kvorum/raft/KvorumClient.builder",
          "io/kvorum/raft/Recovery.open",
          TESTKIT + "FreePorts.choose");

  /** The calls that a failing disk refuses. All of them declare an IOException. */
  private static final Pattern FILE_CHANGES =
      Pattern.compile(
          "java/nio/file/Files\\.(write.*|newOutputStream|move|copy|create.*|delete.*)"
              + "|java/nio/channels/(Asynchronous)?FileChannel\\.(write|force|truncate)");

  private static final String INITIALISER = "<clinit>";

  /** The descriptors of the hooks, by the owner, name and descriptor of the replaced method. */
  private static final Map<String, String> REPLACED = new HashMap<>();

  private static final Map<String, String> SUBCLASSES =
      Map.of(
          "java/security/SecureRandom", Type.getInternalName(Hooks.SeededSecureRandom.class),
          "java/lang/ref/WeakReference", Type.getInternalName(Hooks.StrongReference.class),
          "java/util/WeakHashMap", Type.getInternalName(Hooks.StrongHashMap.class));

  private final String owner;
  private final ClassReader reader;
  private final boolean isProduct;
  private boolean hasStaticPool;

  private ProductRewriter(String owner, ClassReader reader, ClassVisitor writer) {
    super(ASM9, writer);
    this.owner = owner;
    this.reader = reader;
    this.isProduct = owner.startsWith("io/kvorum/") && !owner.startsWith(TESTKIT);
  }

  static void prepare() {
    for (Method hook : Hooks.class.getDeclaredMethods()) {
      Type[] parameters = Type.getArgumentTypes(hook);
      String descriptor = Type.getMethodDescriptor(hook);
      Hooks.Static replaced = hook.getAnnotation(Hooks.Static.class);
      if (replaced != null) {
        REPLACED.put(
            key(Type.getInternalName(replaced.value()), hook.getName(), descriptor), descriptor);
      } else if (hook.isAnnotationPresent(Hooks.Virtual.class)) {
        Type[] rest = Arrays.copyOfRange(parameters, 1, parameters.length);
        String virtual = Type.getMethodDescriptor(Type.getReturnType(hook), rest);
        REPLACED.put(key(parameters[0].getInternalName(), hook.getName(), virtual), descriptor);
      }
    }
  }

  private static String key(String type, String name, String descriptor) {
    return type + "." + name + descriptor;
  }

  static boolean applies(String name) {
    if (name.startsWith("org/apache/ratis/")) {
      return !name.contains("/thirdparty/") && !name.contains("/proto/");
    }
    return (name.startsWith("io/kvorum/") && !name.startsWith(KERNEL))
        || name.startsWith("org/awaitility/");
  }

  static byte[] rewrite(String name, byte[] bytes) {
    ClassReader reader = new ClassReader(bytes);
    ClassWriter writer = new ClassWriter(reader, 0);
    reader.accept(new ProductRewriter(name, reader, writer), 0);
    return writer.toByteArray();
  }

  private static boolean isStaticPool(String type, String descriptor) {
    return type.startsWith("io/kvorum/")
        && (!type.startsWith(TESTKIT) || type.startsWith(SIMULATION))
        && descriptor.matches("Ljava/util/concurrent/.*Executor.*|.*/call/ThreadPool;");
  }

  @Override
  public MethodVisitor visitMethod(
      int access, String name, String descriptor, String signature, String[] exceptions) {
    int plain = access & ~ACC_SYNCHRONIZED;
    return new Body(
        super.visitMethod(plain, name, descriptor, signature, exceptions),
        access,
        name,
        descriptor);
  }

  @Override
  public void visitEnd() {
    if (hasStaticPool) {
      reader.accept(new InitialiserCopy(), 0);
    }
    super.visitEnd();
  }

  /** Copies the class's initialiser for {@link StaticPools}. The copy assigns no field. */
  private final class InitialiserCopy extends ClassVisitor {
    InitialiserCopy() {
      super(ASM9);
    }

    @Override
    public @Nullable MethodVisitor visitMethod(
        int access, String name, String descriptor, String signature, String[] exceptions) {
      if (!name.equals(INITIALISER)) {
        return null;
      }
      int flags = ACC_PRIVATE | ACC_STATIC | ACC_SYNTHETIC;
      MethodVisitor body =
          ProductRewriter.this.visitMethod(
              flags, StaticPools.INITIALISER, descriptor, signature, exceptions);
      return new MethodVisitor(ASM9, body) {
        @Override
        public void visitFieldInsn(int opcode, String type, String field, String fieldType) {
          if (opcode != PUTSTATIC) {
            super.visitFieldInsn(opcode, type, field, fieldType);
          } else if (isStaticPool(type, fieldType)) {
            super.visitLdcInsn(key(type, field, ""));
            super.visitMethodInsn(
                INVOKESTATIC,
                HOOKS,
                "keepStaticPool",
                "(Ljava/lang/Object;Ljava/lang/String;)V",
                false);
          } else {
            super.visitInsn(Type.getType(fieldType).getSize() == 2 ? POP2 : POP);
          }
        }
      };
    }
  }

  private final class Body extends MethodVisitor {
    private final String method;
    private final String descriptor;
    private final boolean isStatic;
    private final boolean isSynchronized;
    private final boolean isInitialiser;
    private final boolean isBridge;
    private final Label begin = new Label();
    private int sites;

    Body(MethodVisitor writer, int access, String method, String descriptor) {
      super(ASM9, writer);
      this.method = method;
      this.descriptor = descriptor;
      this.isStatic = (access & ACC_STATIC) != 0;
      this.isSynchronized = (access & ACC_SYNCHRONIZED) != 0;
      this.isBridge = (access & ACC_BRIDGE) != 0;
      this.isInitialiser = method.equals(INITIALISER);
    }

    @Override
    public void visitCode() {
      super.visitCode();
      if (!isBridge) {
        for (String what : Probes.of(owner, method)) {
          mv.visitLdcInsn(what);
          if (isStatic || method.equals("<init>")) {
            mv.visitInsn(ACONST_NULL);
          } else {
            mv.visitVarInsn(ALOAD, 0);
          }
          hook("reached", "(Ljava/lang/String;Ljava/lang/Object;)V");
        }
        Plants.insert(mv, owner, method, descriptor);
      }
      if (method.equals("report") && owner.endsWith("/runtime/TaskFailures")) {
        mv.visitVarInsn(ALOAD, Type.getArgumentCount(descriptor));
        hook("backgroundTaskFailed", "(Ljava/lang/Throwable;)V");
      }
      if (isInitialiser) {
        hook("beginInitialiser", "()V");
      } else if (isSynchronized) {
        loadMonitor();
        visitInsn(MONITORENTER);
      }
      mv.visitLabel(begin);
    }

    @Override
    public void visitInsn(int opcode) {
      if (opcode == MONITORENTER) {
        step();
        monitor("enter");
      } else if (opcode == MONITOREXIT) {
        monitor("leave");
      } else {
        if (opcode >= IRETURN && opcode <= RETURN) {
          leaveMethod();
        }
        super.visitInsn(opcode);
      }
    }

    @Override
    public void visitMaxs(int stack, int locals) {
      if (isInitialiser || isSynchronized) {
        Label handler = new Label();
        mv.visitTryCatchBlock(begin, handler, handler, null);
        mv.visitLabel(handler);
        Object[] self = isStatic ? new Object[0] : new Object[] {owner};
        mv.visitFrame(F_FULL, self.length, self, 1, new Object[] {"java/lang/Throwable"});
        leaveMethod();
        mv.visitInsn(ATHROW);
      }
      super.visitMaxs(stack + 3, locals);
    }

    @Override
    public void visitIntInsn(int opcode, int operand) {
      super.visitIntInsn(opcode, operand);
      knob(operand, "(ILjava/lang/String;)I");
    }

    @Override
    public void visitLdcInsn(Object value) {
      super.visitLdcInsn(value);
      if (value instanceof Integer number) {
        knob(number, "(ILjava/lang/String;)I");
      } else if (value instanceof Long number) {
        knob(number, "(JLjava/lang/String;)J");
      }
    }

    private void knob(long value, String hookDescriptor) {
      String knob = isInitialiser ? null : Knobs.of(owner, value);
      if (knob != null) {
        mv.visitLdcInsn(knob);
        hook("constant", hookDescriptor);
      }
    }

    @Override
    public void visitTypeInsn(int opcode, String type) {
      super.visitTypeInsn(opcode, opcode == NEW ? subclassOf(type) : type);
    }

    @Override
    public void visitFieldInsn(int opcode, String type, String field, String fieldType) {
      if (isStaticPool(type, fieldType)) {
        hasStaticPool |= opcode == PUTSTATIC;
        if (opcode == GETSTATIC && !isInitialiser) {
          mv.visitLdcInsn(Type.getObjectType(type));
          mv.visitLdcInsn(key(type, field, ""));
          hook("staticPool", "(Ljava/lang/Class;Ljava/lang/String;)Ljava/lang/Object;");
          mv.visitTypeInsn(CHECKCAST, Type.getType(fieldType).getInternalName());
          return;
        }
      }
      super.visitFieldInsn(opcode, type, field, fieldType);
    }

    @Override
    public void visitMethodInsn(
        int opcode, String type, String name, String callee, boolean isInterface) {
      if (opcode == INVOKEINTERFACE && type.startsWith("io/kvorum/")) {
        site("site");
      } else if (type.startsWith("java/nio/")
          && FILE_CHANGES.matcher(key(type, name, "")).matches()) {
        site("changeFile");
      }
      if (owner.startsWith(TESTKIT) && REAL_WORLD.contains(key(type, name, ""))) {
        String replacement = name + "Of" + type.substring(type.lastIndexOf('/') + 1);
        super.visitMethodInsn(INVOKESTATIC, SIMULATION + "TestWorld", replacement, callee, false);
        return;
      } else if (!type.startsWith("java/") && !type.startsWith("com/sun/")) {
        super.visitMethodInsn(opcode, type, name, callee, isInterface);
        return;
      }
      String replacement = REPLACED.get(key(type, name, callee));
      if (name.equals("nanoTime") && owner.startsWith("io/kvorum/testkit/history/")) {
        hook("trueNanoTime", callee);
      } else if (replacement != null) {
        hook(name, replacement);
      } else if (name.equals("<init>") && type.equals("java/util/Random") && callee.equals("()V")) {
        hook("seed", "()J");
        super.visitMethodInsn(opcode, type, name, "(J)V", false);
      } else if (name.equals("<init>")) {
        super.visitMethodInsn(opcode, subclassOf(type), name, callee, false);
      } else if (type.startsWith("java/util/concurrent/Complet")
          && name.endsWith("Async")
          && !callee.contains(EXECUTOR)) {
        hook("commonPool", "()" + EXECUTOR);
        super.visitMethodInsn(opcode, type, name, callee.replace(")", EXECUTOR + ")"), isInterface);
      } else {
        if (type.startsWith("java/util/concurrent/") && !type.endsWith("/TimeUnit")) {
          step();
        }
        super.visitMethodInsn(opcode, type, name, callee, isInterface);
      }
    }

    @Override
    public void visitInvokeDynamicInsn(
        String name, String site, Handle bootstrap, Object... arguments) {
      for (int i = 0; i < arguments.length; i++) {
        if (arguments[i] instanceof Handle target) {
          String hook = REPLACED.get(key(target.getOwner(), target.getName(), target.getDesc()));
          if (hook != null) {
            arguments[i] = new Handle(H_INVOKESTATIC, HOOKS, target.getName(), hook, false);
          }
        }
      }
      super.visitInvokeDynamicInsn(name, site, bootstrap, arguments);
    }

    private String subclassOf(String type) {
      return isProduct && !isInitialiser ? SUBCLASSES.getOrDefault(type, type) : type;
    }

    private void leaveMethod() {
      if (isInitialiser) {
        hook("endInitialiser", "()V");
      } else if (isSynchronized) {
        loadMonitor();
        monitor("leave");
      }
    }

    private void loadMonitor() {
      if (isStatic) {
        mv.visitLdcInsn(Type.getObjectType(owner));
      } else {
        mv.visitVarInsn(ALOAD, 0);
      }
    }

    private void step() {
      if (isProduct) {
        hook("step", "()V");
        site("site");
      }
    }

    private void site(String name) {
      if (isProduct) {
        mv.visitLdcInsn(key(owner, method, descriptor + sites++).hashCode());
        hook(name, "(I)V");
      }
    }

    private void monitor(String name) {
      mv.visitMethodInsn(INVOKESTATIC, JdkRewriter.HOOKS, name, "(Ljava/lang/Object;)V", false);
    }

    private void hook(String name, String hookDescriptor) {
      mv.visitMethodInsn(INVOKESTATIC, HOOKS, name, hookDescriptor, false);
    }
  }
}
