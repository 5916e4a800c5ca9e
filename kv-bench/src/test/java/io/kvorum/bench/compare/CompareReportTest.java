// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.bench.delay.Delays;
import io.kvorum.bench.delay.Held;
import io.kvorum.bench.driver.CaseResult;
import io.kvorum.bench.driver.Json;
import io.kvorum.bench.driver.Latency;
import io.kvorum.bench.driver.LoadCase;
import io.kvorum.bench.driver.Machine;
import io.kvorum.bench.driver.RoundResult;
import io.kvorum.bench.driver.Workload;
import io.kvorum.bench.peer.Probed;
import io.kvorum.bench.plot.LineChart;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.xml.parsers.DocumentBuilderFactory;
import org.junit.jupiter.api.Test;
import org.w3c.dom.Element;
import org.w3c.dom.NodeList;

final class CompareReportTest {

  private static final LoadCase ONE = LoadCase.closed(Workload.PUT, 1);
  private static final LoadCase MANY = LoadCase.closed(Workload.PUT, 64);
  private static final LoadCase GETS = LoadCase.closed(Workload.GET, 64);

  private static final MeasuredDelays DELAYS =
      new MeasuredDelays(
          Delays.STANDARD, List.of(new Probed(2.1, 2.3)), new Held(2, 2_100_000), Held.NOTHING);

  private static CaseResult result(LoadCase load, double perSecond, long errors) {
    Latency latency = new Latency(100, 200, 300, 400, 500);
    return CaseResult.of(
        load, List.of(new RoundResult(10, perSecond, errors, null, 0, latency, latency)));
  }

  private static CompareReport report() {
    return new CompareReport(
        new Machine("2026-11-25T10:00:00Z", 2, 24, "Linux", "JDK", 121),
        3,
        1_000,
        1,
        5,
        0,
        0,
        "-Xmx2g",
        Delays.STANDARD,
        true,
        List.of(ONE, MANY, GETS),
        List.of(),
        "device bytes: of <a disk>",
        List.of(
            new SystemResult(
                "kvorum",
                Map.of(),
                List.of(result(ONE, 300, 0), result(MANY, 9_000, 0)),
                List.of(
                    new CaseCost(
                        ONE,
                        Map.of(
                            Cost.LEADER_PROCESSOR, 50.0,
                            Cost.FOLLOWER_PROCESSOR, 100.0,
                            Cost.DISK, 12_345.0)),
                    new CaseCost(MANY, Map.of(Cost.LEADER_PROCESSOR, 20.0))),
                DELAYS,
                null,
                null,
                List.of(),
                null,
                List.of()),
            new SystemResult(
                "a <peer>",
                Map.of("durability", "\"none\" & less"),
                List.of(result(ONE, 600, 0), result(MANY, 3_000, 2)),
                List.of(new CaseCost(MANY, Map.of(Cost.LEADER_PROCESSOR, 40.0))),
                DELAYS,
                null,
                null,
                List.of(),
                null,
                List.of())),
        List.of("etcd is skipped: there is no program etcd on the PATH"));
  }

  @Test
  void ratiosAreThoseOfTheFirstSystemToEachOther() {
    List<String> lines = CompareTable.of(report()).lines().toList();
    assertThat(lines.get(0)).matches("operations/s +kvorum +a <peer>");
    assertThat(lines.get(1)).matches("put, 1 in flight +300 +600");
    assertThat(lines.get(2)).matches("  kvorum/it +1.00 +0.50");
    assertThat(lines.get(3)).as("the follower is busier").matches("  a second, by .* 10,000 +-");
    assertThat(lines.get(4)).matches("  leader: us of processor +50.0 +-");
    assertThat(lines.get(5)).matches("  follower: us of processor +100 +-");
    assertThat(lines.get(6)).matches("  device bytes, all replicas +12,345 +-");
    assertThat(lines.get(7)).matches("put, 64 in flight +9,000 +!3,000");
    assertThat(lines.get(8)).matches("  kvorum/it +1.00 +3.00");
    assertThat(lines.get(9)).matches("  a second, by .* 50,000 +25,000");
    assertThat(lines.get(10)).matches("  leader: us of processor +20.0 +40.0");
    assertThat(lines.get(11)).isEqualTo("! some requests ended with an error");
    assertThat(lines).as("nobody was measured reading").hasSize(12);
  }

  @Test
  void aCaseAtARateTellsItsLatencySinceDueAndWhatWasNeverSent() {
    LoadCase load = new LoadCase(Workload.PUT, 64, 300);
    RoundResult round =
        new RoundResult(
            290,
            290,
            0,
            null,
            10,
            new Latency(100, 200, 300, 400, 500),
            new Latency(1, 2, 3, 4, 5));
    SystemResult system =
        new SystemResult(
            "kvorum",
            Map.of(),
            List.of(CaseResult.of(load, List.of(round))),
            List.of(),
            DELAYS,
            null,
            null,
            List.of(),
            null,
            List.of());
    CompareReport report = report(load, system);

    assertThat(CompareTable.of(report).lines().skip(1).map(line -> line.replaceAll(" +", " ")))
        .containsExactly(
            "put, 300 a second 290",
            " us since due, median 100",
            " us since due, 99 % 300",
            " us since due, 99.9 % 400",
            " due and never sent 10.0");
    assertThat(new HtmlReport(report).text()).contains("put: latency, median");
  }

  @Test
  void theFirstMinuteAndDisturbedRoundsAreTold() throws IOException {
    RoundResult first = result(MANY, 4_000, 0).rounds().get(0);
    SystemResult system =
        new SystemResult(
            "kvorum",
            Map.of(),
            List.of(result(MANY, 9_000, 0)),
            List.of(),
            DELAYS,
            new WarmUp(MANY, 60, first, 299, 300, false),
            27.5,
            List.of(new Disturbance(MANY, 10, 0.2, 0.3), new Disturbance(MANY, 10, 1.5, 0)),
            null,
            List.of());
    CompareReport report = report(MANY, system);

    assertThat(CompareTable.of(report).lines().skip(1).map(line -> line.replaceAll(" +", " ")))
        .containsExactly(
            "put, 64 in flight 9,000",
            " first minute, a second 4,000",
            " first minute, us, median 100",
            " first minute, us, 99 % 300",
            " ms of compiling, worst round 1,500",
            " ms stolen, worst round 300",
            " disturbed rounds 1.0");
    assertThat(new HtmlReport(report).text())
        .contains("first minute, a second", "4,000", "disturbed rounds")
        .contains("kvorum: not warm after 299 s", "27.5 s in all; 1 of 2 rounds were disturbed");
    assertThat(Json.read(Json.line(report), CompareReport.class)).isEqualTo(report);
  }

  private static CompareReport report(LoadCase load, SystemResult system) {
    return new CompareReport(
        report().machine(),
        3,
        1_000,
        1,
        1,
        0,
        300,
        "",
        Delays.NONE,
        false,
        List.of(load),
        List.of(),
        "",
        List.of(system),
        List.of());
  }

  @Test
  void asJsonItComesBackTheSame() throws IOException {
    String line = Json.line(report());
    assertThat(Json.read(line, CompareReport.class)).isEqualTo(report());
    assertThat(line).contains("\"systems\":[{\"system\":\"kvorum\"", "\"notes\":[\"etcd is");
  }

  @Test
  void thePageTellsEverythingAndItsChartsAreWellFormed() throws Exception {
    String page = new HtmlReport(report()).text();
    assertThat(page)
        .contains("2 cores", "a &lt;peer&gt;", "&quot;none&quot; &amp; less", "etcd is skipped")
        .contains(Limits.SENTENCES)
        .contains("asked at all replicas", "2.00 ms added to a round trip", "2 packets were held")
        .contains("put: throughput", "put: latency, 99 %", "put, 64 in flight: latency")
        .contains("put: one core", "12,345", "device bytes: of &lt;a disk&gt;")
        .doesNotContain("a <peer>", "get: throughput");
    Matcher charts = Pattern.compile("<svg.*?</svg>", Pattern.DOTALL).matcher(page);
    int count = 0;
    while (charts.find()) {
      count++;
      Element svg =
          DocumentBuilderFactory.newInstance()
              .newDocumentBuilder()
              .parse(new ByteArrayInputStream(charts.group().getBytes(UTF_8)))
              .getDocumentElement();
      assertThat(svg.getElementsByTagName("polyline").getLength()).isEqualTo(2);
      NodeList points = svg.getElementsByTagName("circle");
      for (int i = 0; i < points.getLength(); i++) {
        assertThat(Double.parseDouble(((Element) points.item(i)).getAttribute("cy")))
            .isBetween(48.0, 290.0);
      }
    }
    assertThat(count).isEqualTo(4);
  }

  @Test
  void aChartIsLogarithmic() {
    LineChart chart =
        new LineChart(
            "t",
            "u",
            List.of("a", "b", "c"),
            List.of(new LineChart.Series("s", List.of(10.0, 100.0, 1_000.0))));
    Matcher y = Pattern.compile("cy=\"([0-9.]+)\"").matcher(chart.svg());
    double[] heights = y.results().mapToDouble(m -> Double.parseDouble(m.group(1))).toArray();
    assertThat(heights).hasSize(3);
    assertThat(heights[0] - heights[1]).isEqualTo(heights[1] - heights[2]);
    assertThat(heights[0]).isGreaterThan(heights[1]);
  }
}
