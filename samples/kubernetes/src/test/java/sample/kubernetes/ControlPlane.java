// SPDX-License-Identifier: Apache-2.0
package sample.kubernetes;

import static org.awaitility.Awaitility.await;

import io.kvorum.testkit.FreePorts;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** The real etcd, API server, controllers and scheduler, on the loopback interface. */
final class ControlPlane implements AutoCloseable {

  /* Volumes are folders that every machine reaches. */
  private static final String SCHEDULER =
      """
      apiVersion: kubescheduler.config.k8s.io/v1
      kind: KubeSchedulerConfiguration
      clientConnection: {kubeconfig: default.kubeconfig}
      leaderElection: {leaderElect: false}
      profiles:
        - plugins:
            multiPoint:
              disabled: [{name: VolumeBinding}, {name: VolumeZone}, {name: NodeVolumeLimits}]
      """;

  private final Path dir;
  private final Shell shell;
  private final List<Integer> ports = FreePorts.choose(3);
  private final String server = "https://127.0.0.1:" + ports.get(0);
  private final String token = UUID.randomUUID().toString();
  private final List<Process> processes = new ArrayList<>();
  private HttpClient http;

  ControlPlane(Path dir) {
    this.dir = dir;
    this.shell = new Shell(dir, Map.of("PATH", System.getenv("PATH"), "HOME", dir.toString()));
  }

  /** Starts all four, and registers one machine for each entry of the list, in that zone. */
  void start(List<String> zones) throws Exception {
    shell.ok(
        """
        openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=api \
          -addext subjectAltName=IP:127.0.0.1 -keyout api.key -out api.crt
        """);
    http = HttpClient.newBuilder().sslContext(trusting(dir.resolve("api.crt"))).build();
    Files.writeString(dir.resolve("tokens"), token + ",admin,1,system:masters\n");
    Files.writeString(dir.resolve("scheduler.yaml"), SCHEDULER);
    String etcd = "http://127.0.0.1:" + ports.get(1);
    run(
        "etcd",
        "--data-dir etcd --listen-client-urls " + etcd + " --advertise-client-urls " + etcd,
        "--listen-peer-urls http://127.0.0.1:" + ports.get(2));
    run(
        "kube-apiserver",
        "--etcd-servers " + etcd + " --secure-port " + ports.get(0),
        "--bind-address 127.0.0.1 --advertise-address 127.0.0.1 --endpoint-reconciler-type none",
        "--tls-cert-file api.crt --tls-private-key-file api.key --token-auth-file tokens",
        "--service-account-key-file api.crt --service-account-signing-key-file api.key",
        "--service-account-issuer tests --service-cluster-ip-range 10.96.0.0/24",
        "--disable-admission-plugins ServiceAccount,TaintNodesByCondition",
        "--feature-gates PodTopologyLabelsAdmission=true");
    await("the API server")
        .atMost(Duration.ofMinutes(3))
        .failFast(() -> !processes.stream().allMatch(Process::isAlive))
        .ignoreExceptionsInstanceOf(IOException.class)
        .until(() -> send("GET", "/readyz", "").statusCode() == 200);
    run(
        "kube-controller-manager",
        "--kubeconfig " + Shell.quote(kubeconfig("default")),
        "--secure-port 0 --leader-elect=false",
        "--controllers statefulset,disruption,job,garbagecollector,pvc-protection");
    run("kube-scheduler", "--config scheduler.yaml --secure-port 0");
    for (int i = 0; i < zones.size(); i++) {
      call(
          "POST",
          "/api/v1/nodes",
          """
          {"metadata": {"name": "NAME",
             "labels": {"kubernetes.io/hostname": "NAME", "topology.kubernetes.io/zone": "ZONE"}},
           "status": {"allocatable": {"cpu": "64", "memory": "256Gi", "pods": "100"}}}
          """
              .replace("NAME", "machine-" + i)
              .replace("ZONE", zones.get(i)));
    }
  }

  private void run(String program, String... options) throws IOException {
    Path log = Path.of("target", program + ".log").toAbsolutePath();
    Files.deleteIfExists(log);
    processes.add(shell.start("exec " + program + " " + String.join(" ", options), log));
  }

  private static SSLContext trusting(Path certificate)
      throws IOException, GeneralSecurityException {
    KeyStore trusted = KeyStore.getInstance(KeyStore.getDefaultType());
    trusted.load(null, null);
    try (InputStream in = Files.newInputStream(certificate)) {
      trusted.setCertificateEntry(
          "api", CertificateFactory.getInstance("X.509").generateCertificate(in));
    }
    TrustManagerFactory managers = TrustManagerFactory.getInstance("PKIX");
    managers.init(trusted);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(null, managers.getTrustManagers(), null);
    return context;
  }

  /** Writes a configuration of kubectl whose current namespace is this one. */
  Path kubeconfig(String namespace) throws IOException {
    return Files.writeString(
        dir.resolve(namespace + ".kubeconfig"),
        """
        apiVersion: v1
        kind: Config
        current-context: tests
        contexts: [{name: tests, context: {cluster: tests, user: admin, namespace: %s}}]
        clusters: [{name: tests, cluster: {server: "%s", certificate-authority: api.crt}}]
        users: [{name: admin, user: {token: "%s"}}]
        """
            .formatted(namespace, server, token));
  }

  /** A missing node if the object is gone, or another one has taken its name. */
  JsonNode call(String method, String path, String body) throws IOException, InterruptedException {
    HttpResponse<String> response = send(method, path, body);
    if (response.statusCode() == 404 || response.statusCode() == 409) {
      return JsonMapper.shared().missingNode();
    } else if (response.statusCode() >= 300) {
      throw new IOException(method + " " + path + ": " + response.body());
    }
    return JsonMapper.shared().readTree(response.body());
  }

  private HttpResponse<String> send(String method, String path, String body)
      throws IOException, InterruptedException {
    String type = method.equals("PATCH") ? "strategic-merge-patch+json" : "json";
    return http.send(
        HttpRequest.newBuilder(URI.create(server + path))
            .method(method, BodyPublishers.ofString(body))
            .header("Authorization", "Bearer " + token)
            .header("Content-Type", "application/" + type)
            .timeout(Duration.ofMinutes(1))
            .build(),
        BodyHandlers.ofString());
  }

  @Override
  public void close() {
    processes.forEach(Shell::kill);
  }
}
