// SPDX-License-Identifier: Apache-2.0
package io.kvorum.arch;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideOutsideOfPackages;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.junit.ArchTest;
import io.kvorum.api.internal.call.AsyncCall;
import io.kvorum.api.internal.call.Blocking;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;

/**
 * The libraries wait for a future only through {@link Blocking}. A finished future costs nothing
 * there, so no wait is exempt. The commands and the benchmarks own their threads.
 */
final class WaitRules {

  private static final Set<String> WAITS = Set.of("get", "join", "quietlyJoin", "invoke");

  @ArchTest
  void onlyBlockingWaitsForAFuture(JavaClasses product) {
    assertThat(waits(product.that(resideOutsideOfPackages("io.kvorum.cli..", "io.kvorum.bench.."))))
        .isEmpty();
  }

  @ArchTest
  void injectedWaitsAreFound(JavaClasses product) {
    assertThat(waits(new ClassFileImporter().importClasses(Injected.class))).hasSize(5);
  }

  static final class Injected {
    List<Object> waits(CompletableFuture<String> future, Future<String> any, AsyncCall<String> call)
        throws InterruptedException, ExecutionException, TimeoutException {
      return List.of(
          future.join(),
          future.get(1, TimeUnit.SECONDS),
          any.get(),
          call.join(),
          Stream.of(future).map(CompletableFuture::join).toList(),
          Blocking.join(future),
          future.getNow(""));
    }
  }

  private static List<String> waits(JavaClasses classes) {
    return classes.stream()
        .filter(type -> !type.isEquivalentTo(Blocking.class))
        .flatMap(type -> type.getAccessesFromSelf().stream())
        .filter(access -> WAITS.contains(access.getName()) && isFuture(access.getTargetOwner()))
        .filter(access -> !isOverride(access))
        .map(JavaAccess::getDescription)
        .toList();
  }

  /* A future of our own implements a wait with that of its superclass. */
  private static boolean isOverride(JavaAccess<?> access) {
    JavaClass own = access.getOriginOwner();
    return isFuture(own) && own.isAssignableTo(access.getTargetOwner().getName());
  }

  /* The import does not know the hierarchy of the JDK's types, so their names decide. */
  private static boolean isFuture(JavaClass type) {
    return Stream.of(Set.of(type), type.getAllRawSuperclasses(), type.getAllRawInterfaces())
        .flatMap(Collection::stream)
        .anyMatch(each -> each.getName().matches("java[.]util[.]concurrent[.].*(Future|Task).*"));
  }
}
