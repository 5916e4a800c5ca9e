// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import java.util.concurrent.ThreadFactory;

/** The threads of the adapters. They keep no process alive. */
final class Daemons {

  private Daemons() {}

  static ThreadFactory named(String name) {
    return task -> {
      Thread thread = new Thread(task, name);
      thread.setDaemon(true);
      return thread;
    };
  }
}
