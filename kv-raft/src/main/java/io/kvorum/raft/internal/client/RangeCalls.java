// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.ReadOptions;
import io.kvorum.raft.internal.client.Routing.Piece;
import io.kvorum.raft.internal.client.group.GroupReads.Scan;
import io.kvorum.raft.internal.client.txn.StoreReads;
import io.kvorum.raft.internal.runtime.CallThreads;
import io.kvorum.raft.internal.runtime.Deadline;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.ToLongFunction;

/** The scans and cursors of a {@link KvClient}, over one group or several. */
record RangeCalls(KvClient client, Router router, CallThreads threads) {
  private static final byte[] NO_BYTES = {};

  MvccCursor openCursor(KeyRange range, boolean reverse, ReadOptions options, Deadline deadline) {
    return router.read(
        options,
        deadline,
        routing -> {
          List<Piece> pieces = routing.pieces(range, options);
          if (pieces.size() == 1) {
            return pieces.get(0).reads().openCursor(range, reverse, options, deadline);
          }
          long ts = client.timestampOf(range, options, deadline);
          return new ChainedCursor(
              ts,
              inOrder(routing, range, reverse, ts),
              piece ->
                  piece.reads().openCursor(piece.keys(), reverse, ReadOptions.at(ts), deadline));
        });
  }

  List<KeyValue> read(Scan scan, ReadOptions options) {
    Deadline deadline = client.check(scan.range(), options);
    StoreReads.Scan checked =
        StoreReads.ofRange(router.storeId(), scan.range(), scan.reverse(), options);
    return checked == null
        ? read(scan, options, deadline)
        : noted(checked, read(scan, checked.options(), deadline), scan);
  }

  /* Where one group holds the whole range, it answers alone. */
  private List<KeyValue> read(Scan scan, ReadOptions options, Deadline deadline) {
    KeyRange range = scan.range();
    return router.read(
        options,
        deadline,
        routing -> {
          List<Piece> pieces = routing.pieces(range, options);
          if (pieces.size() == 1) {
            return pieces.get(0).reads().scan(scan, options, deadline);
          } else if (options instanceof ReadOptions.At) {
            long ts = client.timestampOf(range, options, deadline);
            return scan(inOrder(routing, range, scan.reverse(), ts), scan, key -> ts, deadline);
          }
          ToLongFunction<byte[]> moment = routing.snapshotOf(List.of(range), options, deadline);
          return scan(inOrder(pieces, scan.reverse()), scan, moment, deadline);
        });
  }

  private static List<KeyValue> noted(StoreReads.Scan checked, List<KeyValue> found, Scan scan) {
    checked.found(found, scan.limit());
    return found;
  }

  private static List<KeyValue> scan(
      List<Piece> pieces, Scan scan, ToLongFunction<byte[]> moment, Deadline deadline) {
    List<KeyValue> found = new ArrayList<>();
    for (Piece piece : pieces) {
      int left = scan.limit() - found.size();
      if (left > 0) {
        byte[] start = piece.keys().start();
        ReadOptions at = ReadOptions.at(moment.applyAsLong(start == null ? NO_BYTES : start));
        found.addAll(
            piece.reads().scan(new Scan(piece.keys(), scan.reverse(), left), at, deadline));
      }
    }
    return found;
  }

  CompletableFuture<List<KeyValue>> readAsync(Scan scan, ReadOptions options) {
    Deadline deadline = client.check(scan.range(), options);
    StoreReads.Scan checked =
        StoreReads.ofRange(router.storeId(), scan.range(), scan.reverse(), options);
    return checked == null
        ? readAsync(scan, options, deadline)
        : readAsync(scan, checked.options(), deadline)
            .thenApply(found -> noted(checked, found, scan));
  }

  /* A read over several groups waits for them, which no reader's thread may do. */
  private CompletableFuture<List<KeyValue>> readAsync(
      Scan scan, ReadOptions options, Deadline deadline) {
    return router.readAsync(
        options,
        deadline,
        routing -> {
          List<Piece> pieces = routing.pieces(scan.range(), options);
          return pieces.size() == 1
              ? pieces.get(0).reads().scanAsync(scan, options, deadline)
              : CompletableFuture.supplyAsync(
                  () -> read(scan, options, deadline), threads.background());
        });
  }

  private static List<Piece> inOrder(Routing routing, KeyRange range, boolean reverse, long ts) {
    return inOrder(routing.pieces(range, ReadOptions.at(ts)), reverse);
  }

  private static List<Piece> inOrder(List<Piece> rising, boolean reverse) {
    List<Piece> pieces = new ArrayList<>(rising);
    if (reverse) {
      Collections.reverse(pieces);
    }
    return pieces;
  }
}
