// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records;

import io.kvorum.api.CodecException;
import io.kvorum.records.internal.Json;
import java.util.Collection;
import java.util.Map;

/**
 * Decodes payloads for handlers. A job is deleted once it has run, so a handler must see all of it:
 * a charge must not run without its new field for the currency. Thread-safe.
 */
final class PayloadReader<J> {

  private final QueueStore queue;
  private final RowCodec<J> codec;

  /** Has the defaults of newer versions. Defaults never change, so it can only lack some. */
  private volatile Schema lastSeen;

  PayloadReader(QueueStore queue, RowCodec<J> codec, Schema schema) {
    this.queue = queue;
    this.codec = codec;
    lastSeen = schema;
  }

  /**
   * The payload of a job.
   *
   * @throws SchemaException if it sets a field that this version does not know
   */
  J read(QueueStore.Claimed job) {
    Map<String, Object> tree;
    J payload;
    try {
      tree = Json.parse(job.payload());
      payload = codec.decode(tree);
    } catch (RuntimeException e) {
      throw new CodecException("value", queue.payloadKey(job.ticket()), e);
    }
    if (!Rewrite.unknownFields(codec.binding(), lastSeen.row, tree).isEmpty()) {
      Schema current = lastSeen.reread(queue.kv.get(Schema.key(queue.name)));
      lastSeen = current;
      Collection<String> unknown = Rewrite.unknownFields(codec.binding(), current.row, tree);
      if (!unknown.isEmpty()) {
        throw new SchemaException(
            queue.name,
            "the job sets field "
                + String.join(", ", unknown)
                + ", so it waits for a version that knows the field, or declares it as removed");
      }
    }
    return payload;
  }
}
