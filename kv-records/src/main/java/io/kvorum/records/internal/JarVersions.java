// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal;

import com.fasterxml.jackson.core.json.PackageVersion;
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.internal.KvorumJars;

/** Refuses a mix of Kvorum's jars, see {@link KvorumJars}, and a Jackson that is too old. */
public final class JarVersions {

  private JarVersions() {}

  public static void check() {
    try {
      KvorumJars.check();
    } catch (NoClassDefFoundError e) {
      throw new StoreFailedException(KvorumJars.OLD_API, e);
    }
    if (PackageVersion.VERSION.getMinorVersion() < 8) {
      throw new StoreFailedException(
          "kv-records needs jackson-core 2.8 or later, but the class path has "
              + PackageVersion.VERSION
              + ". Raise the version of com.fasterxml.jackson:jackson-bom in your build, or add:\n"
              + "  <dependency><groupId>com.fasterxml.jackson.core</groupId>"
              + "<artifactId>jackson-core</artifactId><version>2.8.11</version></dependency>",
          null);
    }
  }
}
