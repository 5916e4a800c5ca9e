// SPDX-License-Identifier: Apache-2.0
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.reflect.Modifier;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import net.bytebuddy.jar.asm.ClassReader;
import net.bytebuddy.jar.asm.ClassVisitor;
import net.bytebuddy.jar.asm.ClassWriter;
import net.bytebuddy.jar.asm.FieldVisitor;
import net.bytebuddy.jar.asm.MethodVisitor;
import net.bytebuddy.jar.asm.Opcodes;
import net.bytebuddy.jar.asm.commons.ClassRemapper;
import net.bytebuddy.jar.asm.commons.Remapper;

/**
 * {@code OldTests FOLDER PRIVATE_TYPES OLD_JARS TODAYS_CLASS_PATH} deletes the compiled tests and
 * helpers of a release that depend on more than its promises. A deleted helper is then taken from
 * today's tests. A test that misses a promised name stays, and fails.
 */
final class OldTests {

  /** A class, or with a name and descriptor one of its members. */
  private record Reference(String owner, String member) {}

  /** The members come with their modifiers. */
  private record Type(List<String> supers, Map<String, Integer> members, Set<Reference> uses) {}

  private final Path folder;
  private final ClassPath compiled;
  private final ClassPath released;
  private final ClassPath today;
  private final Set<String> kept = new TreeSet<>();

  public static void main(String[] arguments) throws IOException {
    OldTests tests = new OldTests(arguments[0], arguments[2], arguments[3]);
    tests.dropUsersOf(Set.copyOf(Files.readAllLines(Path.of(arguments[1]))));
    while (tests.dropUnlinkable()) {
      // Each deletion changes what the remaining classes link to.
    }
  }

  private OldTests(String folder, String released, String today) throws IOException {
    this.folder = Path.of(folder);
    this.compiled = new ClassPath(folder);
    this.released = new ClassPath(released);
    this.today = new ClassPath(today);
    try (Stream<Path> files = Files.walk(this.folder)) {
      files
          .map(file -> this.folder.relativize(file).toString())
          .filter(file -> file.endsWith(".class"))
          .forEach(file -> kept.add(file.replace(".class", "")));
    }
  }

  private void dropUsersOf(Set<String> privateTypes) throws IOException {
    for (String name : List.copyOf(kept)) {
      if (kept.contains(name)
          && compiled.find(name).orElseThrow().uses().stream()
              .map(use -> topLevel(use.owner()).replace('/', '.'))
              .anyMatch(used -> privateTypes.contains(used) || used.endsWith("Proto"))) {
        drop(name);
      }
    }
  }

  /* Follows the references into today's helpers too, which may need today's version of another. */
  private boolean dropUnlinkable() throws IOException {
    int before = kept.size();
    Set<String> seen = new HashSet<>(kept);
    Deque<String> pending = new ArrayDeque<>(kept);
    while (!pending.isEmpty()) {
      String name = pending.remove();
      for (Reference use : atRunTime(name).map(Type::uses).orElse(Set.of())) {
        if (links(use)) {
          if (released.find(use.owner()).isEmpty() && seen.add(use.owner())) {
            pending.add(use.owner());
          }
        } else if (!isPromised(use)) {
          String outdated = kept.contains(name) ? name : use.owner();
          if (kept.contains(outdated)) {
            System.out.println("  left out: " + topLevel(outdated) + ", because of " + use);
            drop(outdated);
            break;
          }
        }
      }
    }
    return kept.size() < before;
  }

  private Optional<Type> atRunTime(String name) {
    return (kept.contains(name) ? compiled : today).find(name);
  }

  private boolean links(Reference use) {
    return atRunTime(use.owner())
        .filter(
            type ->
                use.member().isEmpty()
                    || type.members().containsKey(use.member())
                    || inherited(type, use).anyMatch(this::links))
        .isPresent();
  }

  private boolean isPromised(Reference use) {
    return released
        .find(use.owner())
        .filter(
            type -> {
              int modifiers = type.members().getOrDefault(use.member(), 0);
              return use.member().isEmpty()
                  || Modifier.isPublic(modifiers)
                  || Modifier.isProtected(modifiers)
                  || inherited(type, use).anyMatch(this::isPromised);
            })
        .isPresent();
  }

  private static Stream<Reference> inherited(Type type, Reference use) {
    return use.member().startsWith("<init>")
        ? Stream.empty()
        : type.supers().stream().map(parent -> new Reference(parent, use.member()));
  }

  private void drop(String name) throws IOException {
    for (String part : List.copyOf(kept)) {
      if (topLevel(part).equals(topLevel(name))) {
        kept.remove(part);
        Files.delete(folder.resolve(part + ".class"));
      }
    }
  }

  private static String topLevel(String name) {
    return name.split("[$]", 2)[0];
  }

  /** Reads classes without loading them. It has those of the JDK too. */
  private static final class ClassPath {
    private final ClassLoader loader;
    private final Map<String, Optional<Type>> types = new HashMap<>();

    ClassPath(String entries) throws IOException {
      List<URL> urls = new ArrayList<>();
      for (String entry : entries.split(File.pathSeparator)) {
        urls.add(Path.of(entry).toUri().toURL());
      }
      loader = new URLClassLoader(urls.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
    }

    Optional<Type> find(String name) {
      return types.computeIfAbsent(name, this::read);
    }

    private Optional<Type> read(String name) {
      try (InputStream bytes = loader.getResourceAsStream(name + ".class")) {
        return bytes == null ? Optional.empty() : Optional.of(parse(new ClassReader(bytes)));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  /* A remapper is told each name in a class. This one changes none. */
  private static Type parse(ClassReader reader) {
    Type type = new Type(new ArrayList<>(), new HashMap<>(), new HashSet<>());
    Optional.ofNullable(reader.getSuperName()).ifPresent(type.supers()::add);
    type.supers().addAll(List.of(reader.getInterfaces()));
    Remapper uses =
        new Remapper(Opcodes.ASM9) {
          @Override
          public String map(String name) {
            return note(name, "", name);
          }

          @Override
          public String mapMethodName(String owner, String name, String descriptor) {
            return note(owner, name + descriptor, name);
          }

          @Override
          public String mapFieldName(String owner, String name, String descriptor) {
            return note(owner, name + descriptor, name);
          }

          private String note(String owner, String member, String name) {
            if (owner.startsWith("io/kvorum/")) {
              type.uses().add(new Reference(owner, member));
            }
            return name;
          }
        };
    ClassVisitor members =
        new ClassVisitor(Opcodes.ASM9, new ClassWriter(0)) {
          @Override
          public MethodVisitor visitMethod(
              int access, String name, String descriptor, String signature, String[] thrown) {
            type.members().put(name + descriptor, access);
            return super.visitMethod(access, name, descriptor, signature, thrown);
          }

          @Override
          public FieldVisitor visitField(
              int access, String name, String descriptor, String signature, Object value) {
            type.members().put(name + descriptor, access);
            return super.visitField(access, name, descriptor, signature, value);
          }
        };
    reader.accept(new ClassRemapper(members, uses), ClassReader.SKIP_DEBUG);
    return type;
  }
}
