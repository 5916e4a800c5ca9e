// SPDX-License-Identifier: Apache-2.0
package io.kvorum.arch;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassVisitor;
import org.objectweb.asm.Handle;
import org.objectweb.asm.Label;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.Type;

/**
 * The calls of some classes, and whether each is made inside a monitor. ArchUnit does not see
 * synchronized blocks.
 *
 * <p>A call of one of these classes' types may reach each implementation, lambdas included. A
 * lambda of any other type runs where it is passed to a collection, a stream or a future, or to a
 * method that calls that type. In a class that uses a ConcurrentHashMap, each {@code compute} of a
 * map runs its lambda inside a monitor.
 */
final class CallGraph {

  /** Its owner is an internal name, such as java/lang/Thread. */
  record Method(String owner, String name, String descriptor) {
    @Override
    public String toString() {
      return owner.substring(owner.lastIndexOf('/') + 1) + "." + name;
    }
  }

  record Call(Method target, int line, boolean isInMonitor) {}

  private record Lambda(String type, Method body) {}

  private record Passed(Lambda lambda, Method from, Call to) {}

  private final Map<Method, List<Call>> calls = new HashMap<>();
  private final Map<String, List<String>> supertypes = new TreeMap<>();
  private final Map<String, List<String>> subtypes = new HashMap<>();
  private final Map<Method, List<Method>> lambdas = new HashMap<>();
  private final Map<Method, List<Method>> resolved = new HashMap<>();
  private final List<Passed> passed = new ArrayList<>();
  private final Set<String> withLockingMaps = new HashSet<>();

  CallGraph(Collection<byte[]> classFiles) {
    classFiles.forEach(file -> new ClassReader(file).accept(new Reader(), ClassReader.SKIP_FRAMES));
    for (Passed each : passed.stream().filter(this::runsAtOnce).toList()) {
      boolean isComputed =
          each.to.target.name.startsWith("compute") && withLockingMaps.contains(each.from.owner);
      callsOf(each.from)
          .add(new Call(each.lambda.body, each.to.line, each.to.isInMonitor || isComputed));
    }
  }

  Set<Method> methods() {
    return calls.keySet();
  }

  List<Call> callsOf(Method method) {
    return calls.getOrDefault(method, List.of());
  }

  /** The methods that a call may run. An inherited one may belong to none of the classes. */
  List<Method> resolve(Method target) {
    return resolved.computeIfAbsent(
        target, key -> Stream.concat(inherited(key), overriding(key)).distinct().toList());
  }

  private Stream<Method> inherited(Method method) {
    List<String> above = supertypes.get(method.owner);
    return above == null || calls.containsKey(method)
        ? Stream.of(method)
        : above.stream().flatMap(type -> inherited(in(type, method)));
  }

  private Stream<Method> overriding(Method method) {
    if (!supertypes.containsKey(method.owner) || method.name.equals("<init>")) {
      return Stream.empty();
    }
    return Stream.concat(
        lambdas.getOrDefault(method, List.of()).stream(),
        subtypes.getOrDefault(method.owner, List.of()).stream()
            .map(type -> in(type, method))
            .flatMap(
                own -> Stream.concat(Stream.of(own).filter(calls::containsKey), overriding(own))));
  }

  private static Method in(String type, Method method) {
    return new Method(type, method.name, method.descriptor);
  }

  private boolean runsAtOnce(Passed each) {
    Method to = each.to.target;
    if (supertypes.containsKey(each.lambda.type)) {
      return false;
    } else if (to.owner.startsWith("java/")) {
      return to.owner.matches("java/util/((stream/)?\\w+|concurrent/(Completable|Concurrent).*)")
          && !to.name.endsWith("Async");
    }
    return resolve(to).stream()
        .flatMap(method -> callsOf(method).stream())
        .anyMatch(call -> call.target.owner.equals(each.lambda.type));
  }

  private final class Reader extends ClassVisitor {
    private String owner = "";

    Reader() {
      super(Opcodes.ASM9);
    }

    @Override
    public void visit(
        int version, int access, String name, String signature, String parent, String[] others) {
      owner = name;
      List<String> above = Stream.concat(Stream.of(parent), Stream.of(others)).toList();
      supertypes.put(name, above);
      above.forEach(type -> subtypes.computeIfAbsent(type, key -> new ArrayList<>()).add(name));
    }

    @Override
    public MethodVisitor visitMethod(
        int access, String name, String descriptor, String signature, String[] exceptions) {
      return new Body(
          new Method(owner, name, descriptor), (access & Opcodes.ACC_SYNCHRONIZED) != 0);
    }
  }

  /* A synchronized block is what the handler covers whose first range follows MONITORENTER. */
  private final class Body extends MethodVisitor {
    private record Range(Label start, Label end, Label handler) {}

    private final Method method;
    private final boolean isSynchronized;
    private final List<Call> found = new ArrayList<>();
    private final List<Range> ranges = new ArrayList<>();
    private final Set<Range> open = new HashSet<>();
    private final Set<Label> ofMonitors = new HashSet<>();
    private final List<Lambda> made = new ArrayList<>();
    private boolean hasJustEntered;
    private int line;

    Body(Method method, boolean isSynchronized) {
      super(Opcodes.ASM9);
      this.method = method;
      this.isSynchronized = isSynchronized;
      calls.put(method, found);
    }

    @Override
    public void visitTryCatchBlock(Label start, Label end, Label handler, @Nullable String type) {
      ranges.add(new Range(start, end, handler));
    }

    @Override
    public void visitInsn(int opcode) {
      hasJustEntered = opcode == Opcodes.MONITORENTER;
    }

    @Override
    public void visitLabel(Label label) {
      open.removeIf(range -> range.end == label);
      for (Range range : ranges) {
        if (range.start == label && open.add(range) && hasJustEntered) {
          ofMonitors.add(range.handler);
        }
      }
      hasJustEntered = false;
    }

    @Override
    public void visitLineNumber(int number, Label start) {
      line = number;
    }

    @Override
    public void visitMethodInsn(
        int opcode, String owner, String name, String descriptor, boolean isInterface) {
      boolean isInMonitor =
          isSynchronized || open.stream().anyMatch(range -> ofMonitors.contains(range.handler));
      Call call = new Call(new Method(owner, name, descriptor), line, isInMonitor);
      found.add(call);
      if (owner.equals("java/util/concurrent/ConcurrentHashMap")) {
        withLockingMaps.add(method.owner);
      }
      for (Lambda lambda : List.copyOf(made)) {
        if (descriptor.substring(0, descriptor.indexOf(')')).contains(lambda.type + ";")) {
          made.remove(lambda);
          passed.add(new Passed(lambda, method, call));
        }
      }
    }

    @Override
    public void visitInvokeDynamicInsn(
        String name, String descriptor, Handle factory, Object... arguments) {
      if (factory.getOwner().equals("java/lang/invoke/LambdaMetafactory")) {
        Handle body = (Handle) arguments[1];
        Lambda lambda =
            new Lambda(
                Type.getReturnType(descriptor).getInternalName(),
                new Method(body.getOwner(), body.getName(), body.getDesc()));
        made.add(lambda);
        lambdas
            .computeIfAbsent(
                new Method(lambda.type, name, arguments[0].toString()), key -> new ArrayList<>())
            .add(lambda.body);
      }
    }
  }
}
