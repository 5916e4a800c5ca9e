// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.errors;

import java.lang.invoke.MethodHandles;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.Type;

/**
 * Implements interfaces and abstract classes. A {@code Proxy} would wrap the checked exceptions
 * that Kotlin code throws undeclared.
 */
final class Implementation {

  private static final String NAME = Type.getInternalName(Implementation.class) + "$Generated";
  private static final String RUNNABLE = Type.getDescriptor(Runnable.class);

  private Implementation() {}

  /** An object whose methods all run this code, and then return zero, false or null. */
  static Object of(Class<?> type, Runnable code) {
    try {
      Class<?> generated =
          MethodHandles.lookup().defineHiddenClass(classFile(type), true).lookupClass();
      generated.getField("code").set(null, code);
      return generated.getConstructor().newInstance();
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("cannot implement " + type, e);
    }
  }

  private static byte[] classFile(Class<?> type) {
    String parent = Type.getInternalName(type.isInterface() ? Object.class : type);
    ClassWriter file = new ClassWriter(ClassWriter.COMPUTE_MAXS);
    file.visit(
        Opcodes.V17,
        Opcodes.ACC_PUBLIC,
        NAME,
        null,
        parent,
        type.isInterface() ? new String[] {Type.getInternalName(type)} : null);
    file.visitField(Opcodes.ACC_PUBLIC | Opcodes.ACC_STATIC, "code", RUNNABLE, null, null);
    MethodVisitor constructor = file.visitMethod(Opcodes.ACC_PUBLIC, "<init>", "()V", null, null);
    constructor.visitVarInsn(Opcodes.ALOAD, 0);
    constructor.visitMethodInsn(Opcodes.INVOKESPECIAL, parent, "<init>", "()V", false);
    constructor.visitInsn(Opcodes.RETURN);
    constructor.visitMaxs(0, 0);
    for (Method method : type.getMethods()) {
      if (method.isDefault() || Modifier.isAbstract(method.getModifiers())) {
        implement(method, file);
      }
    }
    return file.toByteArray();
  }

  private static void implement(Method method, ClassWriter file) {
    MethodVisitor body =
        file.visitMethod(
            Opcodes.ACC_PUBLIC, method.getName(), Type.getMethodDescriptor(method), null, null);
    body.visitFieldInsn(Opcodes.GETSTATIC, NAME, "code", RUNNABLE);
    body.visitMethodInsn(Opcodes.INVOKEINTERFACE, "java/lang/Runnable", "run", "()V", true);
    Class<?> result = method.getReturnType();
    body.visitInsn(
        result == long.class
            ? Opcodes.LCONST_0
            : result.isPrimitive() ? Opcodes.ICONST_0 : Opcodes.ACONST_NULL);
    body.visitInsn(Type.getType(result).getOpcode(Opcodes.IRETURN));
    body.visitMaxs(0, 0);
  }
}
