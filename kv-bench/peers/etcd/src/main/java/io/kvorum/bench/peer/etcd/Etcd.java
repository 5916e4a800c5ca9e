// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.peer.etcd;

import io.kvorum.bench.driver.Target;
import io.kvorum.bench.peer.Place;
import io.kvorum.bench.peer.TargetFactory;
import java.nio.file.Path;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Starts the process of a member. It ends with this JVM. */
public final class Etcd implements TargetFactory {

  @Override
  public Target start(Path folder, Place place) throws Exception {
    String name = "n" + place.self();
    String client = "http://127.0.0.1:" + place.clientPorts().get(place.self());
    String peer = "http://" + place.address(place.self());
    String cluster =
        IntStream.range(0, place.ports().size())
            .mapToObj(i -> "n" + i + "=http://" + place.address(i))
            .collect(Collectors.joining(","));
    ProcessBuilder etcd =
        new ProcessBuilder(
                "etcd",
                "--name=" + name,
                "--data-dir=" + folder.resolve("data"),
                "--listen-client-urls=" + client,
                "--advertise-client-urls=" + client,
                "--listen-peer-urls=" + peer,
                "--initial-advertise-peer-urls=" + peer,
                "--initial-cluster=" + cluster,
                "--initial-cluster-state=new",
                "--quota-backend-bytes=8589934592")
            .redirectErrorStream(true)
            .redirectOutput(folder.resolve("etcd.log").toFile());
    // Go would send the requests to other members through the proxy that the environment names.
    etcd.environment().put("NO_PROXY", "*");
    Process process = etcd.start();
    Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly));
    return new EtcdTarget(process, client);
  }
}
