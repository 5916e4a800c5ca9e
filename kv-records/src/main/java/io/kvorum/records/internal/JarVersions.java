// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal;

import io.kvorum.api.StoreFailedException;
import io.kvorum.api.internal.KvorumJars;

/** Refuses a mix of Kvorum's jars, see {@link KvorumJars}. */
public final class JarVersions {

  private JarVersions() {}

  public static void check() {
    try {
      KvorumJars.check();
    } catch (NoClassDefFoundError e) {
      throw new StoreFailedException(KvorumJars.OLD_API, e);
    }
  }
}
