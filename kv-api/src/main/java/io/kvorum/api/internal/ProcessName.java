// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal;

/** A host and a process id. The host is the process's own word, so only text. */
public record ProcessName(String host, long pid) {

  /** This process. */
  public static ProcessName own() {
    return parse(OwnProcess.processName());
  }

  public static ProcessName parse(String text) {
    int at = text.indexOf('@');
    return new ProcessName(text.substring(at + 1), Long.parseLong(text, 0, Math.max(0, at), 10));
  }

  /** For people, such as {@code shop-2, pid 4711}. */
  public String label() {
    return host + ", pid " + pid;
  }

  /** The stored form, such as {@code 4711@shop-2}. */
  @Override
  public String toString() {
    return pid + "@" + host;
  }
}
