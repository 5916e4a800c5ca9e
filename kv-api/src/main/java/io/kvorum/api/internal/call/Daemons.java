// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.call;

import java.util.concurrent.ThreadFactory;
import org.jspecify.annotations.Nullable;

/**
 * Creates the library's threads, and chooses their context class loaders. A thread inherits nothing
 * from the caller that happens to start it: no thread-local value, JAAS subject, group or priority.
 * The loader of a caller in the common pool, for example, does not see the classes of a Spring Boot
 * jar or of a web application.
 */
public final class Daemons {

  /** For a thread that the whole process shares. It must not keep an application's classes. */
  public static final ClassLoader OWN_LOADER = Daemons.class.getClassLoader();

  private static final ThreadGroup ROOT = rootOf(Thread.currentThread().getThreadGroup());

  private Daemons() {}

  private static ThreadGroup rootOf(ThreadGroup group) {
    return group.getParent() == null ? group : rootOf(group.getParent());
  }

  /** A daemon thread that is not started yet. */
  @SuppressWarnings("ThreadPriorityCheck")
  public static Thread thread(String name, ClassLoader loader, Runnable task) {
    Thread thread =
        Thread.ofPlatform()
            .group(ROOT)
            .name(name)
            .daemon()
            .priority(Thread.NORM_PRIORITY)
            .inheritInheritableThreadLocals(false)
            .unstarted(task);
    thread.setContextClassLoader(loader);
    return thread;
  }

  /** A virtual thread that is not started yet. */
  public static Thread virtualThread(String name, ClassLoader loader, Runnable task) {
    Thread thread =
        Thread.ofVirtual().name(name).inheritInheritableThreadLocals(false).unstarted(task);
    thread.setContextClassLoader(loader);
    return thread;
  }

  /** Starts a daemon thread that has the {@linkplain #callersLoader caller's loader}. */
  public static Thread start(String name, Runnable task) {
    Thread thread = thread(name, callersLoader(Daemons.class), task);
    thread.start();
    return thread;
  }

  /** Creates daemon threads of one name. */
  public static ThreadFactory factory(String name, ClassLoader loader) {
    return task -> thread(name, loader, task);
  }

  /** A pool whose threads have the {@linkplain #callersLoader loader} of this call. */
  public static ThreadPool pool(String name, int size) {
    return new ThreadPool(size, factory(name, callersLoader(Daemons.class)));
  }

  /** The calling thread's loader if it sees this class of Kvorum; otherwise that of the class. */
  public static ClassLoader callersLoader(Class<?> library) {
    ClassLoader callers = Thread.currentThread().getContextClassLoader();
    return callers != null && sees(callers, library) ? callers : library.getClassLoader();
  }

  /**
   * For code that the calling thread passes, such as a feed's handler or a future's callbacks. This
   * is the caller's loader, unless that of the store's node sees more.
   */
  public static ClassLoader taskLoader(ClassLoader ofNode) {
    ClassLoader callers = Thread.currentThread().getContextClassLoader();
    return callers == null || isAncestor(callers, ofNode) || !sees(callers, Daemons.class)
        ? ofNode
        : callers;
  }

  /** The task, run with this loader in whichever thread. */
  public static Runnable with(ClassLoader loader, Runnable task) {
    return () -> {
      try (LoaderScope scope = use(loader)) {
        task.run();
      }
    };
  }

  /** Sets the calling thread's loader until the result is closed. */
  @SuppressWarnings("ReferenceEquality")
  public static LoaderScope use(ClassLoader loader) {
    Thread thread = Thread.currentThread();
    ClassLoader before = thread.getContextClassLoader();
    if (before == loader) {
      return () -> {};
    }
    thread.setContextClassLoader(loader);
    return () -> thread.setContextClassLoader(before);
  }

  /** Gives a thread its former loader back. */
  public interface LoaderScope extends AutoCloseable {
    @Override
    void close();
  }

  @SuppressWarnings("ReferenceEquality")
  private static boolean sees(ClassLoader loader, Class<?> library) {
    try {
      return loader == library.getClassLoader()
          || Class.forName(library.getName(), false, loader) == library;
    } catch (ClassNotFoundException | LinkageError e) {
      return false;
    }
  }

  @SuppressWarnings("ReferenceEquality")
  private static boolean isAncestor(ClassLoader loader, @Nullable ClassLoader of) {
    return of != null && (of == loader || isAncestor(loader, of.getParent()));
  }
}
