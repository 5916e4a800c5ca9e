// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.call;

import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.util.List;

/**
 * Makes a caller's stack overflow before a call begins. A call changes the state of Raft, of gRPC
 * and of the store's locks on its caller's stack, and none of them survives an overflow halfway.
 */
public final class StackReserve {
  /*
   * Implementation notes. Java cannot ask how much stack is left, and a recursion of this depth
   * takes longer than a read. But the JVM checks at the entry of a method that its frame fits.
   * Compiled code checks for the frame that it would need after a deoptimization, with one store
   * for each page. So the probe is a method with thousands of unused local variables and one
   * instruction that can deoptimize. Its class is written here because javac would need a
   * declaration for each variable.
   */

  /**
   * Enough for a call that is interpreted, and loads classes on its way. More pages thrash a cache
   * set.
   */
  static final int BYTES = 24 * 1024;

  private static final MethodHandle CALL = probe(BYTES);
  private static final MethodHandle STEP = probe(BYTES / 2);
  private static final MethodHandle RELEASE = probe(BYTES / 6);

  /** No constant, so that the probe's check for null is not optimized away. */
  private static volatile byte[] argument = {};

  private StackReserve() {}

  /** Throws StackOverflowError unless this thread's stack has room for a call. */
  public static void check() {
    invoke(CALL);
  }

  /**
   * For a short call that is also a step of other calls, such as a read of the store. It asks for
   * less, so it passes inside a call that has passed {@link #check}.
   */
  public static void checkStep() {
    invoke(STEP);
  }

  /** For closing what a step has opened. It asks for less again, so the step leaks nothing. */
  public static void checkRelease() {
    invoke(RELEASE);
  }

  private static void invoke(MethodHandle probe) {
    try {
      int unused = (int) probe.invokeExact(argument);
    } catch (Error e) {
      throw e;
    } catch (Throwable e) {
      throw new IllegalStateException(e);
    }
  }

  private static MethodHandle probe(int frameBytes) {
    try {
      MethodHandles.Lookup defined =
          MethodHandles.lookup().defineHiddenClass(classFile(frameBytes), true);
      return defined.findStatic(
          defined.lookupClass(), "length", MethodType.methodType(int.class, byte[].class));
    } catch (IOException | ReflectiveOperationException e) {
      throw new LinkageError(
          "internal error: cannot define the class that checks for free stack space", e);
    }
  }

  /* class StackProbe { static int length(byte[] array) { return array.length; } }, see JVMS 4.1. */
  private static byte[] classFile(int frameBytes) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    DataOutputStream out = new DataOutputStream(bytes);
    String name = StackReserve.class.getPackageName().replace('.', '/') + "/StackProbe";
    shorts(out, 0xCAFE, 0xBABE, 0, 61, 8); // Java 17, constants 1 to 7
    for (String text : List.of(name, "java/lang/Object", "length", "([B)I", "Code")) {
      out.writeByte(1);
      out.writeUTF(text);
    }
    out.write(new byte[] {7, 0, 1, 7, 0, 2}); // the classes with the first two names
    shorts(out, 0, 6, 7, 0, 0); // flags, class, superclass, no interfaces, no fields
    shorts(out, 1, 0x0008, 3, 4); // one static method
    shorts(out, 1, 5, 0, 15); // its one attribute, of 15 bytes
    shorts(out, 1, frameBytes / Long.BYTES, 0, 3); // max_stack, max_locals, 3 bytes of code
    out.write(new byte[] {0x2A, (byte) 0xBE, (byte) 0xAC}); // aload_0, arraylength, ireturn
    shorts(out, 0, 0, 0); // no handlers, no attributes of code or class
    return bytes.toByteArray();
  }

  private static void shorts(DataOutputStream out, int... values) throws IOException {
    for (int value : values) {
      out.writeShort(value);
    }
  }
}
