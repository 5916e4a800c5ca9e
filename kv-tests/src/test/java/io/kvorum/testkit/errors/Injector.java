// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.errors;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassVisitor;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Opcodes;

/** Runs {@link StruckCluster} on classes of Kvorum and Ratis in which any method can throw. */
public final class Injector extends URLClassLoader {

  private static final Pattern REWRITTEN =
      Pattern.compile(
          "io.kvorum.(raft|fsm|store).*|org.apache.ratis.(server|grpc|util"
              + "|.*(SingleThreadEventExecutor|AbstractScheduledEventExecutor|ServerSocketChannel)).*");

  /** One error, after so many points in threads with this in their name. */
  private record Plan(String thread, AtomicInteger points) {}

  /** In the place of a thread's name: the points are those where any thread creates another. */
  static final String NEW_THREAD = "a new thread";

  /** After a thread's name: the points are those where the thread releases a lock of Ratis. */
  static final String UNLOCKS = " unlocks";

  /** Likewise: those where it has handed an entry to the log's writer, and not yet counted it. */
  static final String APPENDS = " appends";

  /** Likewise: those where a follower counts the end of an append or a heartbeat. */
  static final String HEARS = " hears";

  /** Likewise: those where Netty accepts a connection. Its recovery then fails, too. */
  static final String ACCEPTS = " accepts";

  private static final String SCHEDULES = " schedules";

  private static final Map<String, String> NAMED_POINTS =
      Map.of(
          "RaftServerImpl.lambda$appendEntriesAsync$41", // the last stage of appendEntriesAsync in
          // Ratis 3.3.1
          HEARS,
          "AutoCloseableLock.close",
          UNLOCKS,
          "SegmentedRaftLogWorker$WriteLog.getFuture",
          APPENDS,
          "EpollServerSocketChannel.newChildChannel",
          ACCEPTS,
          "NioServerSocketChannel.doReadMessages",
          ACCEPTS,
          "AbstractScheduledEventExecutor.schedule",
          SCHEDULES);

  private static volatile @Nullable Plan plan;
  static volatile long @Nullable [] tooLong;

  private Injector(URL[] path) {
    super(path, getPlatformClassLoader());
  }

  public static void main(String[] arguments) throws Exception {
    List<URL> path = new ArrayList<>();
    for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
      path.add(Path.of(entry).toUri().toURL());
    }
    Injector loader = new Injector(path.toArray(URL[]::new));
    Thread.currentThread().setContextClassLoader(loader);
    loader
        .loadClass(StruckCluster.class.getName())
        .getMethod("main", String[].class)
        .invoke(null, (Object) arguments);
  }

  static void arm(String thread, int points) {
    plan = new Plan(thread, new AtomicInteger(points));
  }

  static boolean hasStruck() {
    return plan == null;
  }

  /** Called at the entry of each method. The error is real: the JVM looks for the memory first. */
  public static void enter() {
    if (isDue(Thread.currentThread().getName())) {
      tooLong = new long[1 << 30];
    }
  }

  /** Called instead of {@link #enter} at a point that has a name. */
  public static void enterNamed(String point) {
    if (plan != null && isDue(Thread.currentThread().getName().concat(point))) {
      if (point.equals(ACCEPTS)) {
        arm(Thread.currentThread().getName().concat(SCHEDULES), 1);
      }
      tooLong = new long[1 << 30];
    }
  }

  /** Called before a thread is created. */
  public static void newThread() {
    if (isDue(NEW_THREAD)) {
      throw new OutOfMemoryError("unable to create native thread");
    }
  }

  private static boolean isDue(String thread) {
    Plan now = plan;
    if (now == null || !thread.contains(now.thread()) || now.points().decrementAndGet() != 0) {
      return false;
    }
    new Throwable("injected into " + Thread.currentThread().getName()).printStackTrace();
    plan = null;
    return true;
  }

  @Override
  protected Class<?> findClass(String name) throws ClassNotFoundException {
    URL file =
        REWRITTEN.matcher(name).matches() ? findResource(name.replace('.', '/') + ".class") : null;
    if (file == null) {
      return super.findClass(name);
    }
    try (InputStream in = file.openStream()) {
      ClassWriter writer = new ClassWriter(0);
      new ClassReader(in).accept(new Points(writer, name.substring(name.lastIndexOf('.') + 1)), 0);
      byte[] bytes = writer.toByteArray();
      return defineClass(name, bytes, 0, bytes.length);
    } catch (IOException e) {
      throw new ClassNotFoundException(name, e);
    }
  }

  private static final class Points extends ClassVisitor {
    private final String className;

    Points(ClassVisitor next, String className) {
      super(Opcodes.ASM9, next);
      this.className = className;
    }

    @Override
    public MethodVisitor visitMethod(
        int access, String name, String type, String signature, String[] thrown) {
      return new MethodVisitor(api, super.visitMethod(access, name, type, signature, thrown)) {
        @Override
        public void visitCode() {
          super.visitCode();
          String named = NAMED_POINTS.get(className + "." + name);
          if (named == null) {
            point("enter", "()V");
          } else {
            super.visitLdcInsn(named);
            point("enterNamed", "(Ljava/lang/String;)V");
          }
        }

        @Override
        public void visitMaxs(int stack, int locals) {
          super.visitMaxs(Math.max(1, stack), locals);
        }

        @Override
        public void visitMethodInsn(
            int code, String owner, String method, String descriptor, boolean isInterface) {
          if (owner.equals("java/lang/Thread") && method.equals("<init>")) {
            point("newThread", "()V");
          }
          super.visitMethodInsn(code, owner, method, descriptor, isInterface);
        }

        private void point(String kind, String descriptor) {
          super.visitMethodInsn(
              Opcodes.INVOKESTATIC,
              Injector.class.getName().replace('.', '/'),
              kind,
              descriptor,
              false);
        }
      };
    }
  }
}
