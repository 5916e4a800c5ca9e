// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.diagnosis;

import io.kvorum.raft.internal.net.protocol.NodeProto.FindingsProto.Finding;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/** The subject of a finding. Lower ranks are shown first; they cross the wire. */
public enum Topic {
  DIFFERENCE(5),
  STOPPED_REPLICA(10),
  NO_LEADER(20),
  BROKEN_LINK(25),
  SILENT_NODE(30),
  UNFIT_NODE(40),
  FAILED_BLOBS(45),
  SLOW_DISK(50),
  COLD_READS(52),
  READ_LEASE(55),
  BACKUPS(60),
  STUCK_LOCK(70),
  HOT_KEY(80),
  GROWTH(90),
  BEHIND(100),
  CERTIFICATE(110),
  NOT_EXAMINED(120);

  private static final int MAX_CHARS = 1_000;

  private final int rank;

  Topic(int rank) {
    this.rank = rank;
  }

  /** Empty for a topic of a later release. */
  public static Optional<Topic> withRank(int rank) {
    return Stream.of(values()).filter(topic -> topic.rank == rank).findFirst();
  }

  /** Whether the findings of this rank mean that calls fail, or that data is in danger. */
  public static boolean isCritical(int rank) {
    return rank <= BROKEN_LINK.rank;
  }

  /** A finding in one line of bounded length. Reasons of exceptions may hold any text. */
  Finding finding(String pattern, Object... arguments) {
    Object[] shown = Stream.of(arguments).map(Topic::plain).toArray();
    return Finding.newBuilder()
        .setRank(rank)
        .setText(String.format(Locale.ROOT, pattern, shown))
        .build();
  }

  private static String plain(Object argument) {
    String text = String.valueOf(argument);
    String cut = text.length() > MAX_CHARS ? text.substring(0, MAX_CHARS) + "..." : text;
    return cut.replaceAll("[\\p{Cc}\\p{Cf}\\p{Cs}\\p{Zl}\\p{Zp}]", " ");
  }
}
