// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import io.kvorum.api.internal.KvorumJars;
import io.kvorum.store.RequiredLibrary;
import java.lang.module.ModuleDescriptor.Version;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Refuses a Ratis other than the one that kv-raft/README.md was checked against. Our fixes rely on
 * its locks and on the order of its steps, which can change while all signatures stay.
 */
final class RatisVersion {

  private static final Logger LOG = LoggerFactory.getLogger(RatisVersion.class);
  private static final String GROUP = "org.apache.ratis";
  private static final String VERSION = "3.3.1";
  private static final List<String> MODULES =
      List.of("server", "server-api", "common", "proto", "client", "grpc", "metrics-api");

  /** Netty, gRPC and protobuf. A later version is accepted, so that security fixes can be taken. */
  private static final RequiredLibrary THIRD_PARTY =
      new RequiredLibrary(GROUP, "ratis-thirdparty-misc", "1.1.0");

  private RatisVersion() {}

  /** Throws StoreFailedException with all artifacts that have a wrong version. */
  static void check(ClassLoader classes) {
    Map<RequiredLibrary, String> wrong = new LinkedHashMap<>();
    for (String module : MODULES) {
      RequiredLibrary library = new RequiredLibrary(GROUP, "ratis-" + module, VERSION);
      Optional<String> version = versionOf(library, classes);
      version.filter(found -> !found.equals(VERSION)).ifPresent(found -> wrong.put(library, found));
      if (version.isEmpty() && module.equals("server")) {
        LOG.warn(
            "cannot verify the version of the Ratis library, because its jar was repackaged"
                + " without META-INF/maven; make sure that you use exactly {}",
            library);
      }
    }
    versionOf(THIRD_PARTY, classes)
        .filter(found -> Version.parse(found).compareTo(Version.parse(THIRD_PARTY.version())) < 0)
        .ifPresent(found -> wrong.put(THIRD_PARTY, found));
    if (!wrong.isEmpty()) {
      throw RequiredLibrary.mismatch(wrong);
    }
  }

  private static Optional<String> versionOf(RequiredLibrary library, ClassLoader classes) {
    return KvorumJars.versionOf(GROUP, library.artifact(), classes);
  }
}
