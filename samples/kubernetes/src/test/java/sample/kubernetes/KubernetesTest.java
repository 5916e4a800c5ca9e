// SPDX-License-Identifier: Apache-2.0
package sample.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.s3.S3Server;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * The sample on a real control plane, with the real service, kv command and S3 server. Each test
 * has a namespace that enforces the Pod Security level "restricted". Logs are in the folder target.
 */
@Timeout(3600)
class KubernetesTest {

  private static final Path SAMPLE = Path.of("").toAbsolutePath();

  /** A fifth pod stays pending: it would be the third in zone a. */
  private static final List<String> ZONES = List.of("a", "a", "a", "b", "c");

  private static final String READY = "{.status.conditions[?(@.type==\"Ready\")].status}";

  private static ControlPlane api;
  private static S3Server bucket;
  private static int tests;

  private final String namespace = "orders" + ++tests;
  private final String folder = "s3://" + S3Server.BUCKET + "/" + namespace;

  private Kubelet kubelet;
  private Shell shell;

  @BeforeAll
  static void startServers(@TempDir Path ofApi, @TempDir Path ofBucket) throws Exception {
    api = new ControlPlane(ofApi);
    api.start(ZONES);
    bucket = S3Server.start(ofBucket);
  }

  @AfterAll
  static void stopServers() throws Exception {
    api.close();
    if (bucket != null) {
      bucket.close();
    }
  }

  @BeforeEach
  void startKubelet(@TempDir Path dir) throws Exception {
    kubelet = new Kubelet(api, namespace, dir);
    shell =
        new Shell(
            dir,
            Map.of(
                "PATH", kubelet.bin() + ":" + System.getenv("PATH") + ":" + SAMPLE,
                "HOME", dir.toString(),
                "KUBECONFIG", api.kubeconfig(namespace).toString(),
                "SAMPLE", SAMPLE.toString(),
                "NAMESPACE", namespace));
  }

  @AfterEach
  void stopKubelet() throws Exception {
    try (Kubelet closing = kubelet) {
      closing.check();
    }
  }

  @Test
  void theSampleRunsAndAnUpdateSparesTheVotersThatAreLeft() throws Exception {
    deploy();
    eventually(
        () ->
            assertThat(kv("kv-0", "status"))
                .contains("cluster: notes-1", ", zone a,", ", zone b,", ", zone c,"));
    eventually(() -> assertThat(bucket.keys(namespace)).anyMatch(key -> key.endsWith("/BACKUP")));
    List<String> names =
        Pattern.compile("kvorum_(?!queue_|records_)\\w+") // this service has no kv-records
            .matcher(Files.readString(SAMPLE.resolve("alerts.yml")))
            .results()
            .map(name -> "\n" + name.group() + "{")
            .toList();
    String scrape =
        "curl -sf -u user:secret " + kubelet.address("kv-0") + ":8080/actuator/prometheus";
    eventually(() -> assertThat(shell.ok(scrape)).contains(names));
    for (String job : List.of("restore.yaml", "recover.yaml")) {
      shell.ok(
          "sed 's/@POD@/kv-0/' \"$SAMPLE\"/"
              + job
              + " | kubectl create --dry-run=server --warnings-as-errors -f -");
    }

    List<String> before = pods("{.metadata.uid}{.metadata.deletionTimestamp}");
    kubelet.silence("kv-0");
    shell.ok("kubectl rollout restart statefulset kv");
    assertUpdateStops("can_stop.kv-2: no");
    assertThat(shell.refused("recovery.sh restore notes-2")).contains("stop all pods first");
    assertThat(shell.refused("recovery.sh join 3")).contains("no pod runs alone");
    assertThat(pods("{.metadata.uid}{.metadata.deletionTimestamp}")).isEqualTo(before);
  }

  @Test
  void badArgumentsAreRefused() throws Exception {
    for (String line :
        List.of(
            "scale.sh",
            "scale.sh 0",
            "scale.sh 2",
            "scale.sh 03",
            "scale.sh -4",
            "scale.sh many",
            "update.sh 0",
            "update.sh 10m",
            "recovery.sh",
            "recovery.sh inspect 3",
            "recovery.sh inspect kv-",
            "recovery.sh recover kv-1",
            "recovery.sh recover kv-1 ''",
            "recovery.sh recover kv-01 notes-2",
            "recovery.sh restore 'notes 2'",
            "recovery.sh restore notes-2 ''",
            "recovery.sh restore notes-2 yesterday",
            "recovery.sh start kv-1",
            "recovery.sh join 2")) {
      Shell.Result result = shell.run(line);
      assertThat(result.code()).as(line).isEqualTo(2);
      assertThat(result.output()).as(line).startsWith("usage: ");
    }
  }

  @Test
  void theAlertsFire() throws Exception {
    shell.ok("promtool check rules \"$SAMPLE/alerts.yml\"");
    shell.ok("promtool test rules \"$SAMPLE/src/test/resources/alerts-test.yml\"");
  }

  @Test
  @Tag("nightly")
  void anUpdateTakesOnePodAtATimeAndStopsAtABrokenOne() throws Exception {
    deploy();
    shell.ok("kubectl patch statefulset kv -p '{\"spec\": {\"minReadySeconds\": 1}}'");
    kv("kv-0", "put balance 100");
    List<String> before = pods("{.metadata.uid}");

    shell.ok("kubectl set env statefulset kv KVORUM_REPLICAS=many");
    assertUpdateStops("the new kv-2 is not ready");
    eventually(() -> assertThat(pods("{.metadata.uid}")).hasSize(3).doesNotContain(before.get(2)));
    assertUpdateStops("can_stop.kv-1: no");
    assertThat(pods("{.metadata.uid}")).startsWith(before.get(0), before.get(1));

    shell.ok("kubectl set env statefulset kv KVORUM_REPLICAS=3");
    kubelet.takeMostDown();
    assertThat(shell.ok("update.sh").lines())
        .containsExactly(
            "kv-2 is replaced", "kv-1 is replaced", "kv-0 is replaced", "all pods are up to date");
    assertThat(kubelet.takeMostDown()).isOne();
    assertThat(pods("{.metadata.uid}")).hasSize(3).doesNotContainAnyElementsOf(before);
    assertThat(kv("kv-0", "get balance")).isEqualTo("100");
    assertThat(shell.ok("update.sh")).isEqualTo("all pods are up to date");

    // A learner that is down costs no quorum, but it uses up the disruption budget.
    shell.ok("kubectl set env statefulset kv KVORUM_REPLICAS=many; scale.sh 4");
    eventually(() -> assertThat(pods(READY)).containsExactly("True", "True", "True", "False"));
    assertUpdateStops("disruption budget");
    shell.ok("kubectl set env statefulset kv KVORUM_REPLICAS=3");
    assertThat(shell.ok("update.sh").lines())
        .containsExactly("kv-3 is replaced", "all pods are up to date");
  }

  @Test
  @Tag("nightly")
  void podsAreDrainedBeforeTheyGoAndGetReplicasAgainWhenTheyComeBack() throws Exception {
    deploy();
    shell.ok("scale.sh 4");
    awaitReady(4);
    kv("kv-0", "drain kv-1 --timeout 300");
    kv("kv-0", "placement pause");
    kv("kv-0", "drain --undo kv-1");
    shell.ok("scale.sh 5");
    eventually(
        () -> assertThat(pods("{.status.conditions[0].reason}")).last().isEqualTo("Unschedulable"));

    // kv-3 votes, and cannot be drained during the pause. The pod that the script asks is lost.
    Path log = shell.dir().resolve("scale.log");
    Process scaling = shell.start("scale.sh 3", log);
    try {
      eventually(() -> assertThat(statusOf("kv-3")).contains("drained, votes in (first)"));
      kubelet.silence("kv-0");
      assertThat(scaling.waitFor()).as(Files.readString(log)).isOne();
    } finally {
      Shell.kill(scaling);
    }
    assertThat(replicas()).isEqualTo("5");

    kv("kv-1", "placement resume --timeout 300");
    // The pending pod would take the place of kv-0 in its zone.
    shell.ok("kubectl scale statefulset kv --replicas=4; kubectl wait --for=delete pod/kv-4");
    shell.ok("kubectl delete pod kv-0");
    awaitReady(4);
    shell.ok("kubectl scale statefulset kv --replicas=5; scale.sh 3");
    assertThat(kv("kv-1", "status")).contains("voters kv-0 kv-1 kv-2,");
    awaitReady(3);

    shell.ok("kubectl scale statefulset kv --replicas=0");
    awaitReady(0);
    shell.ok("scale.sh 4");
    awaitReady(4);
    assertThat(statusOf("kv-3")).doesNotContain("drained");

    kubelet.silence("kv-0");
    shell.ok("scale.sh 3");
    assertThat(replicas()).isEqualTo("3");
    assertThat(statusOf("kv-3")).contains("drained");
    shell.ok("scale.sh 4");
    assertThat(statusOf("kv-3")).doesNotContain("drained");
  }

  @Test
  @Tag("nightly")
  void aLearnerRecoversTheClusterAndTheBucketAloneRestoresIt() throws Exception {
    deploy();
    shell.ok("scale.sh 4");
    awaitReady(4);
    kv("kv-0", "put balance 100");
    assertThat(kv("kv-3", "get balance")).isEqualTo("100");

    shell.ok("kubectl scale statefulset kv --replicas=0; kubectl delete pvc data-kv-0 data-kv-1");
    assertThat(shell.refused("recovery.sh inspect kv-0")).contains("kv-0 has no volume");
    assertThat(shell.ok("recovery.sh inspect kv-3")).contains("log ends", "Nothing was changed");
    assertThat(shell.refused("recovery.sh recover kv-3 notes-1")).contains("another name");
    shell.ok("recovery.sh recover kv-3 notes-2");
    assertThat(pods("{.metadata.name}")).containsExactly("kv-3");
    assertThat(shell.refused("scale.sh 4")).contains("a recovery is under way");
    assertThat(shell.refused("recovery.sh join 3")).contains("kv-3 has the only copy");
    assertThat(shell.refused("recovery.sh join 4")).endsWith("kubectl delete pvc data-kv-2");
    shell.ok("kubectl scale statefulset kv --replicas=0; recovery.sh start kv-3 notes-2");
    shell.ok("kubectl delete pvc data-kv-2; recovery.sh join 4");
    assertThat(kv("kv-3", "status")).contains("can_stop.kv-3: yes");
    assertOneCluster(4, "notes-2", "100");

    kv("kv-0", "put balance 200");
    Instant moment = awaitBackup();
    kv("kv-0", "put balance 300");
    awaitBackup();
    shell.ok("kubectl scale statefulset kv --replicas=0");
    assertThat(shell.refused("recovery.sh restore notes-3"))
        .contains("empty", "the Job has failed");
    assertThat(replicas()).isEqualTo("0");

    shell.ok("kubectl delete pvc -l app=kv; recovery.sh restore notes-3");
    assertThat(kv("kv-0", "get balance")).isEqualTo("300");
    assertThat(shell.refused("scale.sh 3")).contains("a recovery is under way");
    shell.ok("kubectl scale statefulset kv --replicas=0; kubectl delete pvc -l app=kv");
    shell.ok("recovery.sh restore notes-4 " + moment + "; recovery.sh join 3");
    assertOneCluster(3, "notes-4", "200");
  }

  /** The steps of the guide, with openssl in the place of cert-manager. */
  private void deploy() throws Exception {
    shell.ok(
        """
        kubectl create namespace $NAMESPACE
        kubectl label namespace $NAMESPACE pod-security.kubernetes.io/enforce=restricted \
          pod-security.kubernetes.io/warn=restricted
        key='-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes'
        openssl req -x509 $key -days 90 -subj /CN=authority -keyout ca.key -out ca.crt
        openssl req -new $key -subj /CN=kv -keyout tls.key -out tls.csr
        echo "subjectAltName=DNS:*.kv.$NAMESPACE.svc.cluster.local" >names
        openssl x509 -req -in tls.csr -CA ca.crt -CAkey ca.key -CAcreateserial -days 90 \
          -extfile names -out tls.crt
        kubectl create secret generic kv-tls --from-file=tls.crt,tls.key,ca.crt
        kubectl create configmap kv-cluster --from-literal=name=notes-1
        kubectl create secret generic notes-login --from-literal=password=secret
        kubectl create secret generic kv-bucket --from-literal=BUCKET_FOLDER=%s \
          --from-literal=BUCKET_ENDPOINT=%s --from-literal=BUCKET_REGION=%s \
          --from-literal=BUCKET_ACCESS_KEY=%s --from-literal=BUCKET_SECRET_KEY=%s
        kubectl apply --warnings-as-errors -f "$SAMPLE/kv.yaml"
        """
            .formatted(
                folder,
                bucket.endpoint(),
                S3Server.REGION,
                S3Server.ACCESS_KEY,
                S3Server.SECRET_KEY));
    shell.ok(
        """
        kubectl wait pod/kv-0 --for=create --timeout=2m
        kubectl wait pod/kv-0 --for=jsonpath='{.status.phase}'=Running --timeout=5m
        kubectl exec kv-0 -- sh /config/kv init --timeout 300
        """);
    awaitReady(3);
  }

  /** No run may succeed. During an election, a run stops for another reason. */
  private void assertUpdateStops(String reason) {
    await(reason)
        .atMost(Duration.ofMinutes(8))
        .pollInSameThread()
        .until(() -> shell.refused("update.sh 1"), output -> output.contains(reason));
  }

  private void assertOneCluster(int size, String name, String balance) throws Exception {
    awaitReady(size);
    String history =
        kv("kv-0", "status").lines().filter(line -> line.startsWith("history: ")).findAny().get();
    for (String pod : pods("{.metadata.name}")) {
      assertThat(kv(pod, "status")).contains("cluster: " + name, history);
      assertThat(kv(pod, "get balance")).isEqualTo(balance);
    }
  }

  /** Waits until the bucket has the last commit, and returns a moment after that commit. */
  private Instant awaitBackup() throws Exception {
    Instant now = Instant.now();
    kv("kv-0", "put mark " + now);
    Pattern times = Pattern.compile("\\d{4}-[\\d-]+T[\\d:.]+Z");
    eventually(
        () ->
            assertThat(
                    times
                        .matcher(
                            shell.ok("kubectl exec kv-0 -- sh /config/kv-bucket check " + folder))
                        .results())
                .anyMatch(time -> Instant.parse(time.group()).isAfter(now)));
    return now;
  }

  private void awaitReady(int count) {
    eventually(() -> assertThat(pods(READY)).isEqualTo(Collections.nCopies(count, "True")));
  }

  private void eventually(ThrowingRunnable assertion) {
    await()
        .atMost(Duration.ofMinutes(8))
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofSeconds(1))
        .failFast(kubelet::check)
        .untilAsserted(assertion);
  }

  /** A line for each pod of the StatefulSet, in the order of their names. */
  private List<String> pods(String template) throws Exception {
    String each = "jsonpath={range .items[*]}:" + template + "{\"\\n\"}{end}";
    return shell
        .ok("kubectl get pods -l app=kv -o " + Shell.quote(each))
        .lines()
        .map(line -> line.substring(1))
        .toList();
  }

  private String statusOf(String node) throws Exception {
    return kv("kv-1", "status | grep '^node." + node + ": '");
  }

  private String replicas() throws Exception {
    return shell.ok("kubectl get statefulset kv -o 'jsonpath={.spec.replicas}'");
  }

  private String kv(String pod, String arguments) throws Exception {
    return shell
        .ok("kubectl exec " + pod + " -- sh /config/kv " + arguments)
        .replaceFirst("NOTE: Picked up JDK_JAVA_OPTIONS.*\n?", "");
  }
}
