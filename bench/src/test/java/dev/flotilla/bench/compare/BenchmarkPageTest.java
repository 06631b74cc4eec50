package dev.flotilla.bench.compare;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.bench.compare.client.Trial.Cell;
import dev.flotilla.bench.compare.client.Trial.Measured;
import dev.flotilla.bench.compare.client.Trial.Settings;
import dev.flotilla.bench.load.Mix;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import javax.xml.parsers.DocumentBuilderFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.w3c.dom.Document;
import org.w3c.dom.Node;
import org.w3c.dom.NodeList;
import org.xml.sax.InputSource;

final class BenchmarkPageTest {

  private static final Results.Head HEAD =
      new Results.Head(
          "2026-01-02",
          "2 cores",
          "a JVM",
          Map.of("flotilla", "abc123", "etcd", "3.4.23"),
          new Settings(2, 100_000, 128, 120, 30, 3, 10, "512m"));

  @TempDir private Path folder;

  private final BenchmarkPage page = new BenchmarkPage(results(), Systems.ALL);

  @Test
  void aRowHoldsTheMediansOfAllRounds() {
    assertThat(page.markdown())
        .contains("| system | client | ops/s, 1 | ops/s, 64 | ms, 1 | ms, 64 | µs |")
        .contains(
            "| Flotilla, 1 group | form HTTP through the balancer | – | 15.0k | –/– | 1.0/2.0 |"
                + " 50/20 |")
        .contains(
            "| etcd | JSON gateway, a connection each | 500 | 3.00k | 1.0/2.0 | 1.0/2.0 | 50/20 |");
  }

  @Test
  void systemsThatWereNotMeasuredAreNotShown() {
    assertThat(page.markdown()).doesNotContain("RheaKV").doesNotContain("Redis, not replicated");
  }

  @Test
  void versionsAndFailuresAreTold() {
    assertThat(page.markdown())
        .contains("| etcd | 3.4.23 | three members")
        .contains("etcd: 7 operations failed");
  }

  @Test
  void pageAndPicturesAreWritten() throws Exception {
    page.write(folder);
    assertThat(folder.resolve("benchmarks.md")).isNotEmptyFile();
    for (String picture : List.of("writes.svg", "reads.svg")) {
      String svg = Files.readString(folder.resolve("benchmarks").resolve(picture));
      assertThat(parsed(svg).getDocumentElement().getTagName()).isEqualTo("svg");
    }
  }

  @Test
  void whatIsWrittenByHandStays() throws Exception {
    Path file = folder.resolve("benchmarks.md");
    Files.writeString(
        file, "before\n" + BenchmarkPage.BEGIN + "old\n" + BenchmarkPage.END + "after\n");
    page.write(folder);
    assertThat(Files.readString(file))
        .startsWith("before\n" + BenchmarkPage.BEGIN)
        .contains("| etcd | 3.4.23 |")
        .doesNotContain("old\n")
        .endsWith(BenchmarkPage.END + "after\n");
  }

  @Test
  void aPageWithoutAPlaceForTheComparisonIsLeftAlone() throws Exception {
    Path file = folder.resolve("benchmarks.md");
    Files.writeString(file, "by hand\n");
    assertThatThrownBy(() -> page.write(folder)).hasMessageContaining("has no place");
    assertThat(file).hasContent("by hand\n");
  }

  @Test
  void barsAreAsLongAsTheirValuesAndLabelsAreEscaped() throws Exception {
    String svg = BenchmarkPage.bars("a < b & c", List.of("us", "them"), List.of(200.0, 100.0));

    NodeList bars = parsed(svg).getElementsByTagName("rect");
    assertThat(width(bars.item(1))).isPositive().isEqualTo(2 * width(bars.item(2)));
    assertThat(svg).contains("a &lt; b &amp; c");
  }

  private static double width(Node bar) {
    return Double.parseDouble(bar.getAttributes().getNamedItem("width").getNodeValue());
  }

  @Test
  void figuresHaveTheDigitsThatMeanSomething() {
    assertThat(List.of(850.4, 9_994.0, 64_900.0, 100_200.0))
        .extracting(BenchmarkPage::count)
        .containsExactly("850", "9.99k", "64.9k", "100k");
    assertThat(List.of(0.08, 0.723, 3.94, 31.4, 117.0))
        .extracting(value -> BenchmarkPage.digits(value, 2))
        .containsExactly("0.08", "0.72", "3.9", "31", "117");
  }

  @Test
  void theSystemsNamesEverySystemAndClientTypeOnce() {
    assertThat(Systems.ALL).extracting(SystemUnderTest::name).doesNotHaveDuplicates();
    for (SystemUnderTest system : Systems.ALL) {
      List<Cell> cells = system.cells(List.of(64, 256, 1));
      assertThat(cells).doesNotHaveDuplicates().hasSizeGreaterThanOrEqualTo(4);
    }
  }

  private static Results results() {
    List<Results.Entry> entries = new ArrayList<>();
    entries.add(entry(1, "flotilla", new Cell("form", Mix.SET, 64), 100_000, 0));
    entries.add(entry(2, "flotilla", new Cell("form", Mix.SET, 64), 200_000, 0));
    entries.add(entry(1, "etcd", new Cell("json", Mix.SET, 64), 25_000, 3));
    entries.add(entry(2, "etcd", new Cell("json", Mix.SET, 64), 35_000, 4));
    entries.add(entry(1, "etcd", new Cell("json", Mix.SET, 1), 5_000, 0));
    entries.add(entry(2, "etcd", new Cell("json", Mix.SET, 1), 5_000, 0));
    return new Results(HEAD, entries);
  }

  private static Results.Entry entry(
      int round, String system, Cell cell, long operations, long failures) {
    return new Results.Entry(
        round,
        system,
        new Measured(cell, operations, 10, 1_000, 2_000, 3_000, 4_000, failures, 50, 20));
  }

  private static Document parsed(String svg) throws Exception {
    return DocumentBuilderFactory.newInstance()
        .newDocumentBuilder()
        .parse(new InputSource(new StringReader(svg)));
  }
}
