// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.turns;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.api.Update;
import io.kvorum.fsm.wire.TransactionRequest;
import io.kvorum.raft.internal.group.turns.PendingRequest.Kind;
import io.kvorum.raft.internal.group.turns.PendingRequest.RequestName;
import java.util.List;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;

/** The counts against the pass over the tail that they spare. */
final class KeyCountsProperties {

  @Property
  void theyMissNoConflict(
      @ForAll("requests") PendingRequest request,
      @ForAll("tails") List<PendingRequest> others,
      @ForAll boolean isCounted) {
    KeyCounts counts = new KeyCounts();
    others.forEach(counts::add);
    if (isCounted) {
      counts.add(request);
    }

    if (!counts.mayLose(request, isCounted)) {
      assertThat(new TailView(others).concerns(request.transaction)).isFalse();
    }
    if (!counts.mayDefeat(request, isCounted)) {
      TailView writes = new TailView(List.of(request));
      assertThat(others).noneMatch(other -> writes.concerns(other.transaction));
    }
  }

  @Property
  void aRequestWithoutScansNeedsNoPassOnceTheOthersHaveLeft(
      @ForAll("requests") PendingRequest request, @ForAll("tails") List<PendingRequest> others) {
    KeyCounts counts = new KeyCounts();
    others.forEach(counts::add);
    counts.add(request);
    others.forEach(counts::remove);

    boolean scans = !request.transaction.readRanges().isEmpty();
    assertThat(List.of(counts.mayLose(request, true), counts.mayDefeat(request, true)))
        .containsOnly(scans);
  }

  @Provide
  Arbitrary<List<PendingRequest>> tails() {
    return requests().list().ofMaxSize(3);
  }

  @Provide
  Arbitrary<PendingRequest> requests() {
    Arbitrary<List<byte[]>> keys =
        Arbitraries.bytes()
            .between((byte) 1, (byte) 24)
            .set()
            .ofMaxSize(2)
            .map(own -> own.stream().map(key -> new byte[] {key}).toList());
    Arbitrary<List<byte[]>> rarely = Arbitraries.oneOf(keys, Arbitraries.just(List.of()));
    return Combinators.combine(keys, keys, rarely, rarely, rarely)
        .as((written, read, scanned, added, assumed) ->
            new PendingRequest(
                new RequestName(Kind.ONE_PHASE, 1, 1),
                new TransactionRequest(
                    1,
                    written.stream().<Mutation>map(Mutation::delete).toList(),
                    read,
                    scanned.stream().map(KeyRange::prefix).toList(),
                    List.of(),
                    added.stream().map(key -> Update.add(key, 1)).toList(),
                    assumed.stream().<Mutation>map(Mutation::delete).toList())));
  }
}
