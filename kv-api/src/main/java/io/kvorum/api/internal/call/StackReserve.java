// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.call;

import static java.lang.constant.ConstantDescs.CD_byte;
import static java.lang.constant.ConstantDescs.CD_int;

import java.lang.classfile.ClassFile;
import java.lang.constant.ClassDesc;
import java.lang.constant.MethodTypeDesc;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;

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
      var _ = (int) probe.invokeExact(argument);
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
    } catch (ReflectiveOperationException e) {
      throw new LinkageError(
          "internal error: cannot define the class that checks for free stack space", e);
    }
  }

  /* class StackProbe { static int length(byte[] array) { return array.length; } } */
  private static byte[] classFile(int frameBytes) {
    ClassDesc name = ClassDesc.of(StackReserve.class.getPackageName(), "StackProbe");
    MethodTypeDesc type = MethodTypeDesc.of(CD_int, CD_byte.arrayType());
    int lastSlot = frameBytes / Long.BYTES - 1;
    return ClassFile.of()
        .build(
            name,
            probe ->
                probe.withMethodBody(
                    "length",
                    type,
                    ClassFile.ACC_STATIC,
                    code ->
                        code.aload(0).arraylength().istore(lastSlot).iload(lastSlot).ireturn()));
  }
}
