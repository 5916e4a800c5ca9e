// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.age;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.raft.KvorumClient;
import io.kvorum.testkit.FreePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code kv bench crowd}. */
@Command(
    name = "crowd",
    mixinStandardHelpOptions = true,
    description = {
      "Has many clients write and read the groups of one node with a small heap. Then further clients"
          + " ask for large values and are paused. Needs sh and kill."
    })
public final class CrowdCommand extends AgeCommand {

  private static final int VALUE_BYTES = 16 << 10;
  private static final int WARM_UP_ROUNDS = 10;

  @Option(
      names = "--groups",
      paramLabel = "N",
      defaultValue = "20",
      description = "Groups of the node. Default: ${DEFAULT-VALUE}.")
  private int groups;

  @Option(
      names = "--clients",
      paramLabel = "N",
      defaultValue = "200",
      description = "Clients, the paused ones included. Default: ${DEFAULT-VALUE}.")
  private int clients;

  @Option(
      names = "--paused",
      paramLabel = "N",
      defaultValue = "10",
      description = "Clients that are paused. Default: ${DEFAULT-VALUE}.")
  private int paused;

  @Option(
      names = "--heap",
      paramLabel = "MIB",
      defaultValue = "256",
      description = "Heap of the node. Default: ${DEFAULT-VALUE}.")
  private int heap;

  @Option(
      names = "--seconds",
      paramLabel = "S",
      defaultValue = "60",
      description = "Length of each of the two phases. Default: ${DEFAULT-VALUE}.")
  private int seconds;

  /**
   * @param node its last words; it ends when it runs out of heap
   */
  record Result(Calls before, Calls meanwhile, String node) {
    @Override
    public String toString() {
      return String.format(
          Locale.ROOT,
          "before the pause: %s%nduring the pause: %s%n%.2f times the rate; the node: %s",
          before,
          meanwhile,
          meanwhile.perSecond() / before.perSecond(),
          node);
    }
  }

  @Override
  void checkOptions() {
    check("--groups", groups, 1, 200);
    check("--clients", clients, 2, 1_000);
    check("--paused", paused, 1, clients - 1);
    check("--heap", heap, 64, 1 << 20);
    check("--seconds", seconds, 1, 3_600);
  }

  @Override
  void measure(Path stores, Path results, Map<String, Object> report)
      throws IOException, InterruptedException {
    String address = "127.0.0.1:" + FreePorts.choose(1).get(0);
    List<String> small = List.of("-Xmx" + heap + "m", "-XX:+ExitOnOutOfMemoryError");
    List<KvorumClient> busy = new ArrayList<>();
    try (CrowdProcess node = CrowdProcess.start(small, stores, results, "node", address, groups);
        CrowdProcess readers =
            CrowdProcess.start(List.of(), stores, results, "readers", address, paused)) {
      try {
        List<ReplicatedKv> views = new ArrayList<>();
        for (int i = 0; i < clients - paused; i++) {
          busy.add(KvorumClient.builder().seeds(address).start());
          views.add(busy.get(i).kv(CrowdProcess.group(i % groups)));
        }
        IntConsumer call =
            client -> {
              byte[] key = bytes("state/" + client);
              views.get(client).put(key, noise(VALUE_BYTES));
              byte[] unused = views.get(client).get(key);
            };
        // One by one: so many threads at once would keep the compilers of a cold JVM from working.
        for (int i = 0; i < WARM_UP_ROUNDS * views.size(); i++) {
          call.accept(i % views.size());
        }
        Calls.Phase rest = () -> TimeUnit.SECONDS.sleep(seconds);
        Calls before = Calls.during(rest, views.size(), call);
        String unused = readers.ask();
        readers.pause();
        Calls meanwhile = Calls.during(rest, views.size(), call);
        tell(report, "crowd", new Result(before, meanwhile, node.ask()));
      } finally {
        busy.forEach(KvorumClient::close);
      }
    }
  }
}
