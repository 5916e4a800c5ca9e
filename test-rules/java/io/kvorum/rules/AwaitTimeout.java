// SPDX-License-Identifier: Apache-2.0
package io.kvorum.rules;

import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/** A wait that names no bound gets one that a busy machine meets too. */
public final class AwaitTimeout implements BeforeAllCallback {

  @Override
  public void beforeAll(ExtensionContext context) {
    Awaitility.setDefaultTimeout(Duration.ofMinutes(1));
    // Else a wait fails with what any thread throws meanwhile, such as one of Ratis at a close.
    Awaitility.doNotCatchUncaughtExceptionsByDefault();
  }
}
