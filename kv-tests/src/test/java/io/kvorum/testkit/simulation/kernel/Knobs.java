// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation.kernel;

import static org.objectweb.asm.Opcodes.ASM9;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassVisitor;
import org.objectweb.asm.FieldVisitor;

/**
 * Constants of the product to which a seed gives another value, such as the size of a page. The
 * compiler has copied a constant into the code, so each number of that value in its class counts as
 * the constant. A knob stays for the life of the JVM, and its value for one seed.
 */
final class Knobs {

  /** Lower numbers also occur as literals. */
  private static final int LOWEST = 16;

  /** The name of each knob, by its class and its value in the product. */
  private static final Map<String, String> NAMES = new ConcurrentHashMap<>();

  private Knobs() {}

  /**
   * Adds {@code Class.CONSTANT}, or {@code Class.CONSTANT in OtherClass} for its use there.
   *
   * @throws IllegalArgumentException unless there is such a constant, and no other of its value
   */
  static void add(String name) {
    if (NAMES.containsValue(name)) {
      return;
    }
    String[] words = name.split("\\.(?=[A-Z_]+( |$))| in ", -1);
    String owner = ProductMethod.findClass(words[0]);
    String user = words.length > 2 ? ProductMethod.findClass(words[2]) : owner;
    Long value = constantsOf(owner).get(words[1]);
    int own = user.equals(owner) ? 1 : 0;
    if (value == null
        || value < LOWEST
        || Collections.frequency(constantsOf(user).values(), value) > own) {
      throw new IllegalArgumentException(name + " is no constant that can be told apart");
    }
    NAMES.put(user + "=" + value, name);
    Agent.rewrite(user);
  }

  /** The knob that a number in this class stands for; null for none. */
  static @Nullable String of(String owner, long value) {
    return NAMES.isEmpty() || value < LOWEST ? null : NAMES.get(owner + "=" + value);
  }

  private static Map<String, Long> constantsOf(String owner) {
    Map<String, Long> constants = new TreeMap<>();
    ClassVisitor visitor =
        new ClassVisitor(ASM9) {
          @Override
          public @Nullable FieldVisitor visitField(
              int access, String field, String descriptor, String signature, Object value) {
            if (value instanceof Integer || value instanceof Long) {
              constants.put(field, ((Number) value).longValue());
            }
            return null;
          }
        };
    try {
      new ClassReader(owner).accept(visitor, ClassReader.SKIP_CODE);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return constants;
  }
}
