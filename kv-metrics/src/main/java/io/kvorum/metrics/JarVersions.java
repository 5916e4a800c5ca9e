// SPDX-License-Identifier: Apache-2.0
package io.kvorum.metrics;

import io.kvorum.api.StoreFailedException;
import io.kvorum.api.internal.KvorumJars;

/** This module's call of {@link KvorumJars}, which no other jar can be trusted to make. */
final class JarVersions {

  private JarVersions() {}

  static void check() {
    try {
      KvorumJars.check();
    } catch (NoClassDefFoundError e) {
      throw new StoreFailedException(KvorumJars.OLD_API, e);
    }
  }
}
