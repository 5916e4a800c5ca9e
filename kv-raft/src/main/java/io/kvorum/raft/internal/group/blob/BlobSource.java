// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.blob;

import io.kvorum.api.DiskFullException;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.call.Blocking;
import io.kvorum.fsm.wire.Blob;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.protocol.Response;
import io.kvorum.raft.internal.net.rpc.Peers;
import io.kvorum.raft.internal.runtime.Deadline;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads blobs: from this node, or from another node if the local copy is missing or damaged.
 * Thread-safe.
 */
public final class BlobSource {

  private static final Logger LOG = LoggerFactory.getLogger(BlobSource.class);
  private static final long ANSWER_MILLIS = 30_000;

  private final NodeBlobs node;
  private final boolean keeps;
  private final Supplier<Set<String>> others;
  private final Peers peers;

  /**
   * @param keeps whether a blob that is read from another node stays here
   * @param others the other nodes that may have blobs, by name
   * @param peers asks one of these nodes
   */
  public BlobSource(NodeBlobs node, boolean keeps, Supplier<Set<String>> others, Peers peers) {
    this.node = node;
    this.keeps = keeps;
    this.others = others;
    this.peers = peers;
  }

  /**
   * The answers of the other nodes.
   *
   * @param content null if no node returned the blob
   * @param isLost whether all have answered that they lack it
   * @param why the reason why no node returned the blob
   */
  private record Answer(byte @Nullable [] content, boolean isLost, String why) {

    UnavailableException failure() {
      return new UnavailableException(
          "cannot read a large value: one of its blobs is missing on this node and could not be"
              + " fetched from another node: "
              + why,
          null);
    }
  }

  /**
   * The bytes of a blob. Waits for the disk, and for the network if the blob is not here.
   *
   * @throws UnavailableException if no node that answers has it
   */
  public byte[] read(Blob blob, Deadline deadline) {
    try {
      byte[] here = node.store().read(blob);
      if (here != null) {
        return here;
      }
    } catch (UnavailableException e) {
      return insteadOfOwn(blob, deadline, e);
    }
    Answer answer = askOthers(blob, deadline);
    byte[] content = answer.content();
    if (content == null) {
      throw answer.failure();
    } else if (keeps && !node.reserve().isLow()) {
      try {
        node.store().store(blob, ByteBuffer.wrap(content));
      } catch (StoreFailedException e) { // perhaps the reason why it is not here
        LOG.warn("could not save a local copy of a blob from another node; check the disk", e);
      }
    }
    return content;
  }

  /**
   * The bytes of a blob, for a backup; empty if every member has answered that it lacks them.
   *
   * @throws UnavailableException if a member that may have them did not answer
   */
  public Optional<byte[]> find(Blob blob, Deadline deadline) {
    try {
      byte[] here = node.store().read(blob);
      if (here != null) {
        return Optional.of(here);
      }
    } catch (UnavailableException e) {
      return Optional.of(insteadOfOwn(blob, deadline, e));
    }
    Answer answer = askOthers(blob, deadline);
    if (answer.content() == null && !answer.isLost()) {
      throw answer.failure();
    }
    return Optional.ofNullable(answer.content());
  }

  /* A file that cannot be opened now is neither lost nor to be replaced. */
  private byte[] insteadOfOwn(Blob blob, Deadline deadline, UnavailableException unopened) {
    byte[] content = askOthers(blob, deadline).content();
    if (content == null) {
      throw unopened;
    }
    return content;
  }

  /** Whether this node has a file for the blob; it may be damaged. */
  public boolean has(Blob blob) {
    return node.store().has(blob);
  }

  /**
   * Gets a blob from another node, and stores it here.
   *
   * @return false if it is lost: every member has answered that it lacks it
   * @throws UnavailableException if a member that may have it did not answer
   * @throws DiskFullException if there is no room for it
   */
  public boolean fetch(Blob blob, Deadline deadline) {
    node.reserve().check();
    Answer answer = askOthers(blob, deadline);
    byte[] content = answer.content();
    if (content != null) {
      node.store().store(blob, ByteBuffer.wrap(content));
    } else if (!answer.isLost()) {
      throw answer.failure();
    }
    return content != null;
  }

  private Answer askOthers(Blob blob, Deadline deadline) {
    SortedMap<String, String> failures = new TreeMap<>();
    Set<String> asked = others.get();
    int without = 0;
    for (String member : asked) {
      // A silent member leaves time for the members that are asked after it.
      long shareMillis = deadline.remainingMillis() / (asked.size() - failures.size());
      try {
        long millis = Math.max(1, Math.min(shareMillis, ANSWER_MILLIS));
        Response<PeerAnswer.BlobIs> response =
            Blocking.join(
                peers.call(member, new PeerRequest.FetchBlob(blob), deadline.ticker(), millis));
        PeerAnswer.BlobIs found = response.answer().orElse(null);
        if (found == null) {
          failures.put(member, response.why());
        } else if (found.content().isEmpty()) {
          failures.put(member, "the blob is not on this node");
          without++;
        } else {
          byte[] content = found.content().toByteArray();
          NodeBlobs.compare(blob, ByteBuffer.wrap(content));
          return new Answer(content, false, "");
        }
      } catch (StoreCorruptException e) {
        failures.put(member, String.valueOf(e.getMessage()));
      }
    }
    // A majority once had the blob. After lost disks or new members, a single replica may be left
    // with it.
    return new Answer(null, without == asked.size(), failures.toString());
  }
}
