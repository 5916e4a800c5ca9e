// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation.kernel;

import java.lang.instrument.ClassFileTransformer;
import java.lang.instrument.Instrumentation;
import java.lang.instrument.UnmodifiableClassException;
import java.security.ProtectionDomain;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.objectweb.asm.Type;

/** The Java agent of a {@link SimulationJvm}. */
public final class Agent implements ClassFileTransformer {

  private static @Nullable Instrumentation instrumentation;

  /** The JVM ignores the exception of a transformer, and loads the class as it was. */
  private static final AtomicReference<Throwable> FAILURE = new AtomicReference<>();

  private Agent() {}

  public static void premain(@Nullable String arguments, Instrumentation given)
      throws ReflectiveOperationException, UnmodifiableClassException {
    instrumentation = given;
    ProductRewriter.prepare();
    Class.forName(Mutation.class.getName());
    Class.forName(LockSupport.class.getName());
    Class.forName(ThreadLocalRandom.class.getName());
    given.addTransformer(new Agent(), true);
    List<Class<?>> loaded = new ArrayList<>();
    for (Class<?> type : given.getAllLoadedClasses()) {
      if (given.isModifiableClass(type) && JdkRewriter.applies(Type.getInternalName(type))) {
        loaded.add(type);
      }
    }
    given.retransformClasses(loaded.toArray(new Class<?>[0]));
  }

  /** Throws unless this JVM has the agent, and every class was rewritten. */
  static void check() {
    if (instrumentation == null) {
      throw new IllegalStateException("the kernel runs only in a SimulationJvm");
    }
    if (FAILURE.get() != null) {
      throw new IllegalStateException("a class could not be rewritten", FAILURE.get());
    }
  }

  /** Rewrites a class once more, after its probes have changed. */
  static void rewrite(String internalName) {
    Instrumentation jvm = Objects.requireNonNull(instrumentation);
    try {
      ClassLoader loader = Agent.class.getClassLoader();
      jvm.retransformClasses(Class.forName(internalName.replace('/', '.'), false, loader));
    } catch (ClassNotFoundException | UnmodifiableClassException e) {
      throw new LinkageError("cannot rewrite " + internalName, e);
    }
  }

  @Override
  public byte @Nullable [] transform(
      @Nullable ClassLoader loader,
      @Nullable String name,
      @Nullable Class<?> redefined,
      @Nullable ProtectionDomain domain,
      byte[] bytes) {
    try {
      if (name == null) {
        return null;
      }
      if (loader == null) {
        return JdkRewriter.applies(name) ? JdkRewriter.rewrite(name, bytes) : null;
      }
      return ProductRewriter.applies(name)
          ? Mutation.rewrite(name, ProductRewriter.rewrite(name, bytes))
          : null;
    } catch (RuntimeException | Error e) {
      FAILURE.set(new LinkageError(name, e));
      return null;
    }
  }
}
