// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * For Kvorum's own modules: the reads that a client makes on a store, on this node or another.
 * {@link MvccStore} and {@link CheckpointableStore} specify the methods.
 *
 * @hidden
 */
public interface StoreReader {

  byte @Nullable [] getAt(byte[] key, long ts);

  @Nullable LargeReference largeAt(byte[] key, long ts);

  List<KeyValue> scanAt(KeyRange range, int limit, long ts);

  List<KeyValue> reverseScanAt(KeyRange range, int limit, long ts);

  MvccCursor openCursor(KeyRange range, long ts, boolean reverse);

  byte @Nullable [] getRecord(byte[] key);

  List<KeyValue> scanRecords(KeyRange range, int limit);

  RecordCursor openRecords(KeyRange range);

  long lastCommitTs();

  long minRetainedTs();
}
