// SPDX-License-Identifier: Apache-2.0
import io.kvorum.raft.KvNode;
import java.nio.file.Path;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.TopologyTestDriver;
import org.apache.kafka.streams.kstream.Consumed;

/** Counts words in a RocksDB state store of Kafka Streams, and in Kvorum. It needs no broker. */
public class StreamsService {

  public static void main(String[] arguments) {
    try (KvNode node = KvNode.open(Path.of(arguments[0], "kv"))) {
      StreamsBuilder topology = new StreamsBuilder();
      topology.stream("words", Consumed.with(Serdes.String(), Serdes.String()))
          .groupByKey()
          .count()
          .toStream()
          .foreach((word, count) -> node.kv().counter(word).add(count));
      Properties settings = new Properties();
      settings.put("state.dir", Path.of(arguments[0], "streams").toString());
      try (TopologyTestDriver driver = new TopologyTestDriver(topology.build(), settings)) {
        var words =
            driver.createInputTopic("words", new StringSerializer(), new StringSerializer());
        words.pipeInput("raft", "");
        words.pipeInput("raft", "");
      }
      System.out.println("sum of counts: " + node.kv().counter("raft").get());
    }
  }
}
