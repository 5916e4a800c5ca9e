// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal;

/** The host and the process id of a worker. The host is the worker's own word, so only text. */
public record ProcessName(String host, long pid) {

  public static ProcessName parse(String text) {
    int at = text.indexOf('@');
    return new ProcessName(text.substring(at + 1), Long.parseLong(text, 0, Math.max(0, at), 10));
  }

  /** The stored form, such as {@code 4711@shop-2}. */
  @Override
  public String toString() {
    return pid + "@" + host;
  }
}
