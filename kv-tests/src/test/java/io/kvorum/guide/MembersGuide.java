// SPDX-License-Identifier: Apache-2.0
package io.kvorum.guide;

import io.kvorum.api.GroupMember;
import io.kvorum.raft.KvNode;
import java.nio.file.Path;
import java.time.Duration;

/** The code of docs/reference/other-ways.md. */
final class MembersGuide {

  private MembersGuide() {}

  // guide: start
  /** The same code starts every replica, each time. */
  static KvNode start(Path dir, String id, String address, String seeds) {
    return KvNode.builder().dataDir(dir).peer(id, address).seeds(seeds).start();
  }

  // guide ends

  // guide: found
  /** Run this once, for one replica, and never as a part of the start. */
  static void found(Path dir, String id, String address, String seeds) {
    KvNode.builder().dataDir(dir).peer(id, address).seeds(seeds).init();
  }

  // guide ends

  // guide: remove
  /** Takes a replica out of the group for good, running or not. */
  static void remove(KvNode anyMember, String id) {
    anyMember.removeMember(id, Duration.ofMinutes(1));
  }

  // guide ends

  // guide: list
  /** Prints who is in the group, and how each member does. */
  static void print(KvNode anyMember) {
    for (GroupMember member : anyMember.members().values()) {
      System.out.println(
          member.id() + ": " + member.role() + " " + member.trouble().orElse("is well"));
    }
  }
  // guide ends
}
