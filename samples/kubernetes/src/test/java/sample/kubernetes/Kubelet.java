// SPDX-License-Identifier: Apache-2.0
package sample.kubernetes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import tools.jackson.databind.JsonNode;

/**
 * Plays the kubelets, the volumes and the DNS of one namespace, on Linux.
 *
 * <p>A container is a process with the command and the variables of its pod, and a loopback address
 * of its own. Its paths are rewritten to those of its mounts, and of a folder that is built as the
 * Dockerfile says. Its output is in the folder target. Thread-safe.
 */
final class Kubelet implements AutoCloseable {

  private static final Pattern MOUNTED = Pattern.compile("(?<![\\w./])/(config|data|tls)/");

  private static final String PATH =
      Path.of(System.getProperty("java.home"), "bin") + ":/usr/bin:/bin";
  private static final String QUICK_START =
      "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:InitialRAMPercentage=20 -XX:MetaspaceSize=256m";

  /* The API server would pass these two commands on to a kubelet. */
  private static final String KUBECTL =
      """
      #!/bin/sh
      case $1 in
        exec) cd PODS/"$2" && shift 3 && exec sh exec "$@" ;;
        logs) exec sh PODS/"${2#job/}/logs" ;;
      esac
      PATH=${PATH#*:} exec kubectl "$@"
      """;

  private static Path image; // guarded by the class; all namespaces share it

  private final ControlPlane api;
  private final String namespace;
  private final Path dir;
  private final String network = "127." + ThreadLocalRandom.current().nextInt(64, 255) + ".0.";
  private final Path app;
  private final HttpClient probes = HttpClient.newHttpClient();
  private final ScheduledExecutorService loop = Executors.newSingleThreadScheduledExecutor();
  private final Future<?> rounds;

  // guarded by this
  private final Map<String, Container> containers = new LinkedHashMap<>(); // by the pod's uid
  private int started;
  private int mostDown;

  Kubelet(ControlPlane api, String namespace, Path dir) throws IOException, InterruptedException {
    this.api = api;
    this.namespace = namespace;
    this.dir = dir;
    this.app = build(network + 254);
    Path pods = Files.createDirectories(dir.resolve("pods"));
    Path kubectl = Files.createDirectories(bin()).resolve("kubectl");
    Files.writeString(kubectl, KUBECTL.replace("PODS", Shell.quote(pods)));
    kubectl.toFile().setExecutable(true);
    rounds = loop.scheduleWithFixedDelay(this::round, 0, 500, TimeUnit.MILLISECONDS);
  }

  /* Returns the folder that stands for /app. */
  private static synchronized Path build(String host) throws IOException, InterruptedException {
    if (image == null) {
      Path target = Path.of("target").toRealPath();
      Path app = Files.createTempDirectory(target, "app");
      Shell shell = new Shell(target, Map.of("PATH", PATH, "TRAINING_HOST", host));
      for (String line : Files.readAllLines(Path.of("Dockerfile"))) {
        String[] words = line.split(" ", 3);
        if (words[0].equals("COPY")) {
          Files.copy(Path.of("../..", words[1]), app.resolve(words[2].replace("/app/", "")));
        } else if (words[0].equals("RUN")) {
          shell.ok(line.substring("RUN ".length()).replace("/app/", Shell.quote(app) + "/"));
        }
      }
      image = app;
    }
    return image;
  }

  /** The folder that must be the first of the PATH. */
  Path bin() {
    return dir.resolve("bin");
  }

  /** Throws the failure that has stopped this kubelet, if there is one. */
  void check() throws Exception {
    if (rounds.isDone()) {
      rounds.get();
    }
  }

  synchronized String address(String pod) {
    return named(pod).address;
  }

  /** Kills a pod as the loss of its machine does: the API server still takes it for ready. */
  synchronized void silence(String pod) throws IOException {
    Container container = named(pod);
    container.isSilent = true;
    Shell.kill(container.process);
    Files.delete(container.link);
  }

  /** The most pods that were stopping or starting at one time, since the last call. */
  synchronized int takeMostDown() {
    int most = mostDown;
    mostDown = 0;
    return most;
  }

  private Container named(String pod) {
    return containers.values().stream().filter(each -> each.name.equals(pod)).findAny().get();
  }

  private synchronized void round() {
    try {
      int down = 0;
      for (JsonNode pod : get("pods").path("items")) {
        String uid = pod.at("/metadata/uid").asString();
        boolean isDeleted = pod.path("metadata").has("deletionTimestamp");
        if (!containers.containsKey(uid) && pod.path("spec").has("nodeName") && !isDeleted) {
          containers.put(uid, new Container(pod));
          publishNames();
          containers.get(uid).start();
        }
        Container container = containers.get(uid);
        if (isDeleted && (container == null || container.stop())) {
          remove(pod);
        } else if (!isDeleted && container != null && !container.isSilent) {
          container.report();
        }
        down += isDeleted || container == null || !container.hasBeenReady ? 1 : 0;
      }
      mostDown = Math.max(mostDown, down);
    } catch (IOException | InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  private void remove(JsonNode pod) throws IOException, InterruptedException {
    String uid = pod.at("/metadata/uid").asString();
    Container container = containers.remove(uid);
    if (container != null) {
      Files.deleteIfExists(container.link);
      publishNames();
    }
    api.call(
        "DELETE",
        path("pods/" + pod.at("/metadata/name").asString()),
        "{\"gracePeriodSeconds\": 0, \"preconditions\": {\"uid\": \"" + uid + "\"}}");
  }

  private void publishNames() throws IOException {
    List<String> lines = new ArrayList<>();
    lines.add("127.0.0.1 localhost " + InetAddress.getLocalHost().getHostName());
    for (Container each : containers.values()) {
      String host = each.spec.path("hostname").asString(each.name);
      String service = each.spec.path("subdomain").asString("none");
      lines.add("%s %s.%s.%s.svc.cluster.local".formatted(each.address, host, service, namespace));
    }
    Path next = Files.write(dir.resolve("hosts.next"), lines);
    Files.move(next, dir.resolve("hosts"), StandardCopyOption.ATOMIC_MOVE);
  }

  private String path(String object) {
    return "/api/v1/namespaces/" + namespace + "/" + object;
  }

  private JsonNode get(String object) throws IOException, InterruptedException {
    JsonNode found = api.call("GET", path(object), "");
    if (found.isMissingNode()) {
      throw new IOException("there is no " + object);
    }
    return found;
  }

  private Map<String, String> configMap(JsonNode name) throws IOException, InterruptedException {
    Map<String, String> data = new HashMap<>();
    get("configmaps/" + name.asString())
        .path("data")
        .forEachEntry((key, value) -> data.put(key, value.asString()));
    return data;
  }

  private Map<String, String> secret(JsonNode name) throws IOException, InterruptedException {
    Map<String, String> data = new HashMap<>();
    get("secrets/" + name.asString())
        .path("data")
        .forEachEntry(
            (key, value) ->
                data.put(key, new String(Base64.getDecoder().decode(value.asString()), UTF_8)));
    return data;
  }

  @Override
  public void close() throws InterruptedException {
    loop.shutdown();
    loop.awaitTermination(2, TimeUnit.MINUTES);
    synchronized (this) {
      containers.values().stream()
          .filter(each -> each.process != null)
          .forEach(each -> Shell.kill(each.process));
    }
  }

  /** The only container of a pod. */
  private final class Container {

    final JsonNode metadata;
    final JsonNode spec;
    final JsonNode container;
    final String name;
    final String address = network + ++started;
    final Path root;
    final Path link;
    final Path log;
    final Map<String, String> variables = new LinkedHashMap<>();

    Process process;
    String reported = "";
    Instant stopAt;
    boolean hasBeenReady;
    boolean isSilent;

    Container(JsonNode pod) throws IOException, InterruptedException {
      metadata = pod.path("metadata");
      spec = pod.path("spec");
      container = spec.at("/containers/0");
      name = metadata.path("name").asString();
      root = Files.createDirectory(dir.resolve(metadata.path("uid").asString()));
      link = dir.resolve("pods").resolve(metadata.at("/labels/job-name").asString(name));
      log = Path.of("target", namespace + "-" + name + "-" + started + ".log").toAbsolutePath();
      Files.writeString(log, "");
      Files.writeString(root.resolve("logs"), "cat " + Shell.quote(log));
      mount();
      setVariables();
      writeExec();
      Files.deleteIfExists(link);
      Files.createSymbolicLink(link, root);
    }

    private void mount() throws IOException, InterruptedException {
      Map<JsonNode, JsonNode> volumes = new HashMap<>();
      spec.path("volumes").forEach(volume -> volumes.put(volume.path("name"), volume));
      for (JsonNode mount : container.path("volumeMounts")) {
        JsonNode volume = volumes.get(mount.path("name"));
        Path at = Path.of(root + mount.path("mountPath").asString());
        if (volume.has("persistentVolumeClaim")) {
          String claim = volume.at("/persistentVolumeClaim/claimName").asString();
          String uid = get("persistentvolumeclaims/" + claim).at("/metadata/uid").asString();
          Files.createSymbolicLink(at, Files.createDirectories(dir.resolve(uid)));
        } else {
          Files.createDirectory(at);
          Map<String, String> files =
              volume.has("secret")
                  ? secret(volume.at("/secret/secretName"))
                  : configMap(volume.at("/configMap/name"));
          for (Map.Entry<String, String> file : files.entrySet()) {
            Files.writeString(at.resolve(file.getKey()), rooted(file.getValue()));
          }
        }
      }
    }

    private void setVariables() throws IOException, InterruptedException {
      for (JsonNode source : container.path("envFrom")) {
        variables.putAll(secret(source.at("/secretRef/name")));
      }
      for (JsonNode variable : container.path("env")) {
        variables.put(variable.path("name").asString(), valueOf(variable));
      }
      variables.put("PATH", PATH);
      variables.put("KVORUM_BIND", address + ":7101");
      variables.put("SERVER_ADDRESS", address);
      variables.put("AWS_EC2_METADATA_DISABLED", "true");
      variables.put(
          "JDK_JAVA_OPTIONS",
          String.join(
              " ",
              "-XX:MaxRAM=2g",
              QUICK_START,
              "-Dkvorum.founding=false", // as beyond loopback, where real pods are
              "-Djava.io.tmpdir=" + root,
              "-Djdk.net.hosts.file=" + dir.resolve("hosts")));
    }

    private String valueOf(JsonNode variable) throws IOException, InterruptedException {
      JsonNode from = variable.path("valueFrom");
      if (from.has("secretKeyRef")) {
        return secret(from.at("/secretKeyRef/name")).get(from.at("/secretKeyRef/key").asString());
      } else if (from.has("configMapKeyRef")) {
        return configMap(from.at("/configMapKeyRef/name"))
            .get(from.at("/configMapKeyRef/key").asString());
      } else if (from.has("fieldRef")) {
        // metadata.name, or metadata.labels['name']
        String[] field = from.at("/fieldRef/fieldPath").asString().split("^metadata\\.|\\['|']");
        JsonNode value = metadata.path(field[1]);
        return (field.length > 2 ? value.path(field[2]) : value).asString("");
      }
      return expanded(variable.path("value").asString(""));
    }

    private String expanded(String text) {
      for (Map.Entry<String, String> variable : variables.entrySet()) {
        text = text.replace("$(" + variable.getKey() + ")", variable.getValue());
      }
      return text;
    }

    private String rooted(String text) {
      text = MOUNTED.matcher(text).replaceAll(Matcher.quoteReplacement(root.toString()) + "$0");
      return text.replace("/app/", app + "/");
    }

    /* For "kubectl exec POD -- sh FILE ARGUMENT...". */
    private void writeExec() throws IOException {
      String exports =
          variables.entrySet().stream()
              .map(variable -> Shell.quote(variable.getKey() + "=" + variable.getValue()))
              .collect(joining(" "));
      Files.writeString(
          root.resolve("exec"),
          "shell=$1 file=.$2; shift 2; exec env -i " + exports + " $shell $file \"$@\"\n");
    }

    void start() throws IOException {
      String command =
          container
              .path("command")
              .valueStream()
              .map(word -> Shell.quote(rooted(expanded(word.asString()))))
              .collect(joining(" "));
      process = new Shell(root, variables).start("exec " + command, log);
    }

    /* A service that has ended stays down: no test expects a restart. */
    void report() throws IOException, InterruptedException {
      String phase = "Running";
      if (!process.isAlive() && spec.path("restartPolicy").asString().equals("Never")) {
        phase = process.exitValue() == 0 ? "Succeeded" : "Failed";
      }
      boolean isReady =
          container.has("readinessProbe") && passes(container.at("/readinessProbe/httpGet"));
      hasBeenReady |= isReady;
      String status =
          """
          {"metadata": {"uid": "%s"},
           "status": {"phase": "%s", "conditions": [{"type": "Ready", "status": "%s"}]}}
          """
              .formatted(metadata.path("uid").asString(), phase, isReady ? "True" : "False");
      if (!status.equals(reported)) {
        api.call("PATCH", path("pods/" + name + "/status"), status);
        reported = status;
      }
    }

    private boolean passes(JsonNode probe) throws InterruptedException {
      JsonNode port =
          container
              .path("ports")
              .valueStream()
              .filter(each -> each.path("name").equals(probe.path("port")))
              .findAny()
              .get();
      URI uri =
          URI.create(
              "http://"
                  + address
                  + ":"
                  + port.path("containerPort")
                  + probe.path("path").asString());
      try {
        HttpRequest request = HttpRequest.newBuilder(uri).timeout(Duration.ofSeconds(30)).build();
        return probes.send(request, BodyHandlers.discarding()).statusCode() == 200;
      } catch (IOException e) {
        return false;
      }
    }

    /** Sends SIGTERM after the pause of preStop, and tells whether the process has ended. */
    boolean stop() {
      if (stopAt == null) {
        stopAt =
            Instant.now().plusSeconds(container.at("/lifecycle/preStop/sleep/seconds").asInt(0));
      }
      if (!Instant.now().isBefore(stopAt)) {
        process.destroy();
      }
      return !process.isAlive();
    }
  }
}
