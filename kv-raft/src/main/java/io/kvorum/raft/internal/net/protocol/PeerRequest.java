// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.protocol;

import io.kvorum.fsm.wire.Blob;
import io.kvorum.raft.internal.net.protocol.NodeProto.CallProto;
import java.lang.reflect.ParameterizedType;
import java.util.List;
import java.util.OptionalLong;
import java.util.SortedSet;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/** A request of one replica to another. */
public sealed interface PeerRequest {

  /** A request with the type of its answer. The peer may refuse any request instead. */
  sealed interface Expects<A extends PeerAnswer> extends PeerRequest {

    /** The type that the request's declaration names. */
    @SuppressWarnings("unchecked")
    default Class<A> answerType() {
      ParameterizedType declared = (ParameterizedType) getClass().getGenericInterfaces()[0];
      return (Class<A>) declared.getActualTypeArguments()[0];
    }
  }

  /**
   * Propose this command.
   *
   * @param timeoutMillis how long the asker will wait
   * @param mayForward whether a follower passes it on to the leader, perhaps more than once. If
   *     not, only a leader proposes it, at most once
   * @param waiter the sender, if its replica is to hear of the commit at once; else empty.
   * @param firstSendBy the sending process, if no copy of the command can be in a log: the leader
   *     may then refuse a transaction without logging it. Else 0
   */
  record Submit(
      ByteString command, long timeoutMillis, boolean mayForward, String waiter, long firstSendBy)
      implements Expects<PeerAnswer.Applied> {}

  /** Several {@link Submit}s in one message. */
  record SubmitAll(
      List<ByteString> commands,
      long timeoutMillis,
      boolean mayForward,
      String waiter,
      long firstSendBy)
      implements Expects<PeerAnswer.Answers> {

    /** The most commands in one message. */
    public static final int MOST = 256;

    public SubmitAll {
      commands = List.copyOf(commands);
    }

    /** The requests that this one stands for. */
    public List<Submit> each() {
      return commands.stream()
          .map(one -> new Submit(one, timeoutMillis, mayForward, waiter, firstSendBy))
          .toList();
    }
  }

  /**
   * What is your term, and for how long do you support me?
   *
   * @param asker who asks, as the leader
   */
  record TermProbe(String asker) implements Expects<PeerAnswer.Term> {}

  /**
   * Up to where must a read that begins now have applied the log?
   *
   * @param asker the asking replica, which is sent the commit index at once
   * @param timeoutMillis how long the asker will wait
   * @param byLease whether the leader's lease is enough of a confirmation
   * @param term what the asker would answer to a {@link TermProbe}, which it may spare
   */
  record ReadIndex(String asker, long timeoutMillis, boolean byLease, OptionalLong term)
      implements Expects<PeerAnswer.Index> {

    /** Without a term. */
    public ReadIndex(String asker, long timeoutMillis, boolean byLease) {
      this(asker, timeoutMillis, byLease, OptionalLong.empty());
    }
  }

  /**
   * About a read lease.
   *
   * @param holder the replica whose lease it is
   * @param start of that replica, as in its greeting
   * @param number rises with each request of that start for a lease
   * @param term as in {@link ReadIndex}
   */
  record ReadLease(ReadLease.Step step, String holder, String start, long number, OptionalLong term)
      implements Expects<PeerAnswer.ReadLease> {
    /** The kind of message. The order is that of the codes on the wire. */
    public enum Step {
      /** You lead: grant me a lease, or renew it. */
      TAKE,
      /** You lead: I use no lease that I have asked for up to this number. */
      RETURN,
      /** Return your lease. */
      RECALL
    }
  }

  /**
   * You lead: hand leadership over to this replica.
   *
   * @param timeoutMillis how long the asker will wait
   */
  record Transfer(String to, long timeoutMillis) implements Expects<PeerAnswer.Done> {}

  /** I am about to hand leadership over to this replica: get ready. */
  record PrepareHandOver(String successor) implements Expects<PeerAnswer.Done> {}

  /**
   * I have started: do you know a later start of mine, and what is your term?
   *
   * @param start as {@code io.kvorum.raft.internal.group.member.Incarnation} writes it
   * @param isAdmitted whether the asker believes that its directory holds all its promises
   * @param members names of the members of the asker's group
   * @param address where the asker is reached
   * @param earlier starts of the asker's directory before this start
   */
  record HandshakeRequest(
      String asker,
      String start,
      boolean isAdmitted,
      SortedSet<String> members,
      String address,
      List<String> earlier)
      implements Expects<PeerAnswer.HandshakeResponse> {}

  /** What does the clock of your host say, and what can your release do? */
  record Clock() implements Expects<PeerAnswer.Clock> {}

  /**
   * Who are the members of your group?
   *
   * @param waitMillis for so long, answer only when you lead
   */
  record AskMembers(long waitMillis) implements Expects<PeerAnswer.Members> {
    /** To be answered at once. */
    public AskMembers() {
      this(0);
    }
  }

  /** Have you caught up, and are you fit to lead? Answered from memory. */
  record AskNodeStatus() implements Expects<PeerAnswer.NodeStatus> {}

  /**
   * You lead: take this replica into the group. Answered with {@link PeerAnswer.Done} when it is a
   * member, or {@link PeerAnswer.Refused}.
   *
   * @param timeoutMillis how long the asker will wait
   * @param asLearner whether it may stay a learner; a leader that places no replicas ignores this
   * @param caller for the audit log; may be empty
   */
  record AddMember(String id, String address, long timeoutMillis, boolean asLearner, String caller)
      implements Expects<PeerAnswer.Done> {}

  /**
   * You lead: remove this replica from the group. Answered as {@link AddMember}.
   *
   * @param timeoutMillis how long the asker will wait
   * @param caller for the audit log; may be empty
   */
  record RemoveMember(String id, long timeoutMillis, String caller)
      implements Expects<PeerAnswer.Done> {}

  /** What are your checksums of the applied entries, at or shortly before this index? */
  record Checksums(long upTo) implements Expects<PeerAnswer.Checksums> {}

  /**
   * You lead: hold up the writes of the group for a moment.
   *
   * @param silenceMillis for how long, if I say nothing more; 0: as long as is usual
   */
  record Pause(long silenceMillis) implements Expects<PeerAnswer.Paused> {
    /** Of the usual length. */
    public Pause() {
      this(0);
    }
  }

  /**
   * Go on with the writes that you hold up for me, or bring the log to a timestamp before. Answered
   * with {@link PeerAnswer.Done} if nothing was written until now, or {@link PeerAnswer.Refused}.
   *
   * @param number as in {@link PeerAnswer.Paused}
   * @param after all later commits get higher timestamps, and the writes are held up further; 0: go
   *     on
   */
  record Resume(long number, long after) implements Expects<PeerAnswer.Done> {}

  /** You lead: up to which timestamp will nothing more commit? */
  record CloseTimestamp() implements Expects<PeerAnswer.Closed> {}

  /**
   * About a claim on contended keys.
   *
   * @param number names the claim; drawn at random by the process that makes it. With 0, {@link
   *     Step#TAKE} only waits for the claims on the keys, and {@link Step#END} reports a conflict
   * @param keys at least one
   * @param process for {@link Step#TAKE}: as {@link Submit#firstSendBy}
   * @param ageNanos for {@link Step#TAKE}: how long ago the call began that waits first
   */
  record Turn(Turn.Step step, long number, List<ByteString> keys, long process, long ageNanos)
      implements Expects<PeerAnswer.Done> {

    /** For the other steps. */
    public Turn(Turn.Step step, long number, ByteString key) {
      this(step, number, List.of(key), 0, 0);
    }

    /** The kind of message, in the order of the codes. */
    public enum Step {
      /** You lead: answer when it is my turn. */
      TAKE,
      /** My turn has ended, or I wait for it no more. */
      END
    }
  }

  /** Store a blob of a large value. */
  record StoreBlob(Blob blob, ByteString content) implements Expects<PeerAnswer.BlobStored> {}

  /**
   * Give me a blob of a large value. Answered with {@link PeerAnswer.BlobIs}, or {@link
   * PeerAnswer.Refused} if that cannot be told now.
   */
  record FetchBlob(Blob blob) implements Expects<PeerAnswer.BlobIs> {}

  /**
   * Do you hold every blob of a large value that your store refers to, when you have applied this
   * entry of the log?
   *
   * @param upload asks for the blobs of this upload only; 0: for all
   */
  record HoldsBlobs(long index, long upload) implements Expects<PeerAnswer.Done> {}

  /**
   * Heartbeats of Raft for several groups of your node, one for each. The request is for no group.
   *
   * @param beats each a request to append nothing, as Ratis writes it
   */
  record Heartbeats(List<ByteString> beats) implements Expects<PeerAnswer.Heartbeats> {
    public Heartbeats {
      beats = List.copyOf(beats);
    }
  }

  /** A call of a client. */
  record Call(CallProto call) implements Expects<PeerAnswer.Result> {}
}
