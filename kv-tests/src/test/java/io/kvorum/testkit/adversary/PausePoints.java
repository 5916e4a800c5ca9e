// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.adversary;

import static java.lang.constant.ConstantDescs.CD_int;
import static java.lang.constant.ConstantDescs.CD_void;

import java.lang.classfile.AccessFlags;
import java.lang.classfile.ClassBuilder;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassHierarchyResolver;
import java.lang.classfile.ClassModel;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.CodeElement;
import java.lang.classfile.CodeModel;
import java.lang.classfile.CodeTransform;
import java.lang.classfile.Instruction;
import java.lang.classfile.MethodModel;
import java.lang.classfile.MethodTransform;
import java.lang.classfile.Opcode;
import java.lang.classfile.TypeKind;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.classfile.instruction.LineNumber;
import java.lang.constant.ClassDesc;
import java.lang.constant.MethodTypeDesc;
import java.lang.instrument.ClassFileTransformer;
import java.lang.instrument.Instrumentation;
import java.lang.reflect.AccessFlag;
import java.security.ProtectionDomain;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The Java agent of the adversary. In the classes of Ratis and of a node, it puts a call of {@link
 * Site#pass} before each lock and each signal, and after each unlock and each wake-up.
 */
public final class PausePoints implements ClassFileTransformer {

  private static final Pattern CLASSES =
      Pattern.compile("org/apache/ratis/(server|grpc)/.*|io/kvorum/(raft|fsm)/.*");
  private static final Pattern RAFT =
      Pattern.compile("org/apache/ratis/server/impl/|io/kvorum/raft/internal/ratis/");
  private static final Pattern BLOCKERS =
      Pattern.compile(
          "java/util/concurrent/(locks/.*|.*(Future|Stage|Queue|Latch|Semaphore|Service))"
              + "|java/lang/(Object|Thread)|.*/(Blocking|Scheduler|Ticker)"
              + "|org/apache/ratis/.*(Lock|Log|LogBase|Queue|Signal|Executor|TimeDuration)");
  private static final Pattern BEFORE =
      Pattern.compile("(try|read|write)*[lL]ock.*|(signal|notify)(All)?|complete|countDown|unpark");
  private static final Pattern AFTER =
      Pattern.compile("unlock|close|await.*|wait|park.*|sleep|join|poll|take|acquire");
  private static final ClassDesc SITE = ClassDesc.of(Site.class.getName());

  private final ClassFile files =
      ClassFile.of(
          ClassFile.ClassHierarchyResolverOption.of(
              ClassHierarchyResolver.ofResourceParsing(ClassLoader.getSystemClassLoader())
                  .cached(ConcurrentHashMap::new)));

  private PausePoints() {}

  public static void premain(@Nullable String arguments, Instrumentation jvm) {
    jvm.addTransformer(new PausePoints());
  }

  @Override
  @SuppressWarnings("CatchAndPrintStackTrace")
  public byte @Nullable [] transform(
      @Nullable ClassLoader loader,
      @Nullable String name,
      @Nullable Class<?> redefined,
      @Nullable ProtectionDomain domain,
      byte[] bytes) {
    if (name == null || !CLASSES.matcher(name).matches()) {
      return null;
    }
    try {
      return rewrite(files.parse(bytes), name);
    } catch (RuntimeException | Error e) { // the JVM would load the class as it is, in silence
      e.printStackTrace();
      Runtime.getRuntime().halt(2);
      throw e;
    }
  }

  private byte[] rewrite(ClassModel type, String name) {
    return files.transformClass(
        type,
        (out, element) -> {
          if (element instanceof MethodModel method && isSynchronized(method)) {
            wrap(out, type, method, name + "." + method.methodName());
          } else if (element instanceof MethodModel method && hasSites(method)) {
            out.transformMethod(method, withSites(name + "." + method.methodName()));
          } else {
            out.with(element);
          }
        });
  }

  private static boolean isSynchronized(MethodModel method) {
    return method.flags().has(AccessFlag.SYNCHRONIZED) && !method.flags().has(AccessFlag.STATIC);
  }

  private static boolean hasSites(MethodModel method) {
    return method.code().stream()
        .flatMap(code -> code.elementStream())
        .anyMatch(element -> before(element) != null || after(element) != null);
  }

  /* The JVM locks such a method before its first instruction, so the body moves into another. */
  private static void wrap(ClassBuilder out, ClassModel type, MethodModel method, String place) {
    String locked = method.methodName() + "$locked";
    MethodTypeDesc signature = method.methodTypeSymbol();
    out.withMethod(
        locked,
        signature,
        ClassFile.ACC_PRIVATE | ClassFile.ACC_SYNCHRONIZED,
        body -> body.transformCode(method.code().orElseThrow(), new Sites(place)));
    out.transformMethod(
        method,
        (wrapper, element) -> {
          if (element instanceof AccessFlags flags) {
            wrapper.withFlags(flags.flagsMask() & ~ClassFile.ACC_SYNCHRONIZED);
          } else if (element instanceof CodeModel) {
            wrapper.withCode(code -> {
              pass(code, place + " before its monitor");
              code.aload(0);
              for (int i = 0; i < signature.parameterCount(); i++) {
                code.loadLocal(TypeKind.from(signature.parameterType(i)), code.parameterSlot(i));
              }
              code.invokespecial(type.thisClass().asSymbol(), locked, signature);
              pass(code, place + " after its monitor");
              code.return_(TypeKind.from(signature.returnType()));
            });
          } else {
            wrapper.with(element);
          }
        });
  }

  private static MethodTransform withSites(String place) {
    return MethodTransform.transformingCode(new Sites(place));
  }

  private static final class Sites implements CodeTransform {
    private final String method;
    private int line;

    /* It waits for the next instruction, which is outside of a monitor's exception handler. */
    private @Nullable String due;

    Sites(String method) {
      this.method = method;
    }

    @Override
    public void accept(CodeBuilder code, CodeElement element) {
      if (element instanceof LineNumber number) {
        line = number.line();
      } else if (element instanceof Instruction) {
        if (due != null) {
          pass(code, due);
        }
        String before = before(element);
        if (before != null) {
          pass(code, method + ":" + line + " before " + before);
        }
        String after = after(element);
        due = after == null ? null : method + ":" + line + " after " + after;
      }
      code.with(element);
    }
  }

  private static @Nullable String before(CodeElement element) {
    return siteOf(element, Opcode.MONITORENTER, BEFORE);
  }

  private static @Nullable String after(CodeElement element) {
    return siteOf(element, Opcode.MONITOREXIT, AFTER);
  }

  private static @Nullable String siteOf(CodeElement element, Opcode monitor, Pattern calls) {
    return switch (element) {
      case InvokeInstruction call
          when calls.matcher(call.name().stringValue()).matches()
              && BLOCKERS.matcher(call.owner().asInternalName()).matches() ->
          call.name().stringValue();
      case Instruction other when other.opcode() == monitor -> "a monitor";
      default -> null;
    };
  }

  private static void pass(CodeBuilder code, String place) {
    String name = place.substring(place.lastIndexOf('/') + 1);
    code.loadConstant(Site.register(name, RAFT.matcher(place).lookingAt()))
        .invokestatic(SITE, "pass", MethodTypeDesc.of(CD_void, CD_int));
  }
}
