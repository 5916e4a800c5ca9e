// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation.kernel;

import static org.objectweb.asm.Opcodes.ACC_ABSTRACT;
import static org.objectweb.asm.Opcodes.ASM9;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassVisitor;
import org.objectweb.asm.MethodVisitor;

/**
 * All methods of one name in a class of the product. It is written {@code Class.method}, with
 * {@code Outer$Inner} for a nested class. A class whose name is not unique needs the end of its
 * package, as in {@code routes.Catalog.read}.
 *
 * @param owner the internal name of the class
 */
record ProductMethod(String owner, String name) {

  private static final List<String> CLASSES = new ArrayList<>();

  /** Throws IllegalArgumentException unless the product has such a method. */
  static ProductMethod parse(String text) {
    int dot = text.lastIndexOf('.');
    if (dot < 0) {
      throw new IllegalArgumentException(text + " is not of the form Class.method");
    }
    ProductMethod method =
        new ProductMethod(findClass(text.substring(0, dot)), text.substring(dot + 1));
    if (method.descriptors().isEmpty()) {
      throw new IllegalArgumentException(method.owner + " has no method " + method.name);
    }
    return method;
  }

  /** The internal name of the one class whose name ends so. */
  static String findClass(String name) {
    String end = "/" + name.replace('.', '/');
    List<String> found =
        classes().stream().filter(c -> ("/" + c).endsWith(end)).distinct().toList();
    if (found.size() != 1) {
      throw new IllegalArgumentException(
          found.isEmpty() ? "the product has no class " + name : name + " is one of " + found);
    }
    return found.get(0);
  }

  /** The descriptors of the methods that have a body. */
  List<String> descriptors() {
    List<String> descriptors = new ArrayList<>();
    ClassVisitor visitor =
        new ClassVisitor(ASM9) {
          @Override
          public @Nullable MethodVisitor visitMethod(
              int access, String method, String descriptor, String signature, String[] thrown) {
            if (method.equals(name) && (access & ACC_ABSTRACT) == 0) {
              descriptors.add(descriptor);
            }
            return null;
          }
        };
    try {
      new ClassReader(owner).accept(visitor, ClassReader.SKIP_CODE);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return descriptors;
  }

  /** The internal names of the product's classes. */
  static List<String> classes() {
    if (CLASSES.isEmpty()) {
      try {
        for (Path entry : SimulationJvm.classPath()) {
          if (Files.isDirectory(entry)) {
            addClasses(entry);
          } else if (entry.getFileName().toString().startsWith("kv-")) {
            try (FileSystem jar = FileSystems.newFileSystem(entry)) {
              addClasses(jar.getPath("/"));
            }
          }
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    return CLASSES;
  }

  private static void addClasses(Path root) throws IOException {
    try (Stream<Path> files = Files.walk(root)) {
      files
          .map(file -> root.relativize(file).toString().replace(File.separatorChar, '/'))
          .filter(file -> file.startsWith("io/kvorum/") && file.endsWith(".class"))
          .filter(file -> !file.startsWith("io/kvorum/testkit/"))
          .forEach(file -> CLASSES.add(file.substring(0, file.lastIndexOf('.'))));
    }
  }
}
