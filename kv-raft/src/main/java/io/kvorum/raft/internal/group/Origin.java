// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group;

import io.kvorum.raft.internal.net.tls.PeerIdentity;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The caller of an action, for the audit log.
 *
 * @param caller as the caller describes itself; nothing proves it
 * @param peer the connection that the call came by; null in the caller's own process
 */
public record Origin(String caller, @Nullable PeerIdentity peer) {

  /** The caller of the changes that the placement loop makes. */
  public static final String PLACEMENT = "placement";

  /** The caller of a node's request to join a group. */
  public static final String NEWCOMER = "the joining node";

  private static final Pattern LIBRARY =
      Pattern.compile("(java|jdk|io[.]kvorum[.](api|raft|records))[.].*");
  private static final String PROCESS =
      "user " + System.getProperty("user.name") + ", pid " + ProcessHandle.current().pid();

  /** The user, the process, the current thread, and the code that has called the library. */
  public static Origin here() {
    String code =
        StackWalker.getInstance()
            .walk(frames ->
                frames
                    .filter(frame -> !LIBRARY.matcher(frame.getClassName()).matches())
                    .findFirst()
                    .map(frame ->
                        ", at "
                            + frame.getClassName()
                            + "."
                            + frame.getMethodName()
                            + ":"
                            + frame.getLineNumber())
                    .orElse(""));
    return new Origin(PROCESS + ", thread " + Thread.currentThread().getName() + code, null);
  }
}
