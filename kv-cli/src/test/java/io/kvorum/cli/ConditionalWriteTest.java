// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static io.kvorum.cli.TableService.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReadOptions;
import io.kvorum.cli.data.ConditionalWrite;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
final class ConditionalWriteTest extends OneNodeFixture {

  private final AtomicInteger readInRun = new AtomicInteger();

  /** As among expiring rows, some key changes during each run that reads more than a few. */
  @Test
  void aBatchThatKeepsLosingIsWrittenInParts() {
    List<byte[]> keys = IntStream.range(10, 40).mapToObj(i -> bytes("k/" + i)).toList();
    keys.stream().limit(29).forEach(key -> kv.put(key, bytes("old")));
    List<ConditionalWrite> writes =
        keys.stream()
            .map(key -> new ConditionalWrite(Mutation.put(key, bytes("new")), this::isPresent))
            .toList();

    ConditionalWrite.Result result = ConditionalWrite.commit(kv, writes, tx -> readInRun.set(0));

    assertThat(result.written()).isEqualTo(29);
    KeyRange all = KeyRange.prefix(bytes("k/"));
    assertThat(kv.scan(all, 100, ReadOptions.at(result.commitTs())))
        .hasSize(29)
        .allSatisfy(entry -> assertThat(entry.value()).isEqualTo(bytes("new")));
  }

  private boolean isPresent(@Nullable KeyValue entry) {
    if (entry != null && readInRun.incrementAndGet() == 9) {
      CompletableFuture.runAsync(
              () -> kv.put(entry.key(), entry.value()), task -> new Thread(task).start())
          .join();
    }
    return entry != null;
  }
}
