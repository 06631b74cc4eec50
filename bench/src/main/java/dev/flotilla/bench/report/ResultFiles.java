package dev.flotilla.bench.report;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.SerializationFeature;
import tools.jackson.databind.json.JsonMapper;

/**
 * Reads and writes the benchmark results in {@code docs/internals/benchmarks}, and updates the
 * Markdown pages that show them. Only the text between a page's two markers is generated. Each
 * {@link ReleasePart} (one benchmark of {@code bench/run release}) has one results file.
 *
 * @param root the root of the repository, or of a copy of its pages
 */
public record ResultFiles(Path root) {
  static final String BEGIN = "<!-- written by bench/run -->\n";
  static final String END = "<!-- end of what bench/run writes -->\n";
  static final String PAGE = "docs/internals/benchmarks.md";

  private static final String README = "README.md";
  private static final String RESULTS_DIRECTORY = "docs/internals/benchmarks";

  private static final JsonMapper JSON =
      JsonMapper.builder().enable(SerializationFeature.ORDER_MAP_ENTRIES_BY_KEYS).build();

  /**
   * Copies the pages to another root, so that a test run does not modify the real documentation.
   */
  public ResultFiles copyTo(Path other) throws IOException {
    Files.createDirectories(other.resolve(RESULTS_DIRECTORY));
    for (String page : List.of(README, PAGE)) {
      Files.copy(root.resolve(page), other.resolve(page), StandardCopyOption.REPLACE_EXISTING);
    }
    return new ResultFiles(other);
  }

  public Path page() {
    return root.resolve(PAGE);
  }

  /**
   * Reads a JSON Lines file whose first line describes the run's environment and whose other lines
   * are samples, each the result of one measurement of one system.
   */
  public static StoredRun read(Path file) throws IOException {
    List<String> lines = Files.readAllLines(file);
    StoredRun.Conditions conditions =
        parse(file, lines.isEmpty() ? "" : lines.getFirst(), StoredRun.Conditions.class);
    List<Sample> samples = new ArrayList<>();
    for (String line : lines.subList(1, lines.size())) {
      samples.add(parse(file, line, Sample.class));
    }
    return new StoredRun(conditions, samples);
  }

  public static void store(StoredRun run, Path file) throws IOException {
    StringBuilder lines = new StringBuilder(JSON.writeValueAsString(run.conditions())).append('\n');
    run.samples().forEach(sample -> lines.append(JSON.writeValueAsString(sample)).append('\n'));
    writeAtomically(file, lines.toString());
  }

  public void store(ReleasePart part, StoredRun run) throws IOException {
    store(run, fileOf(part));
  }

  /** Regenerates all pages from the stored results. */
  public void render() throws IOException {
    for (Map.Entry<Path, String> page : renderedPages().entrySet()) {
      writeAtomically(page.getKey(), page.getValue());
    }
  }

  /** Returns the expected content of each page. */
  Map<Path, String> renderedPages() throws IOException {

    ReleasePage release = new ReleasePage(readRelease());
    return Map.ofEntries(
        withGeneratedSection(PAGE, release.page()), withGeneratedSection(README, release.readme()));
  }

  private Map.Entry<Path, String> withGeneratedSection(String name, String generated)
      throws IOException {
    Path page = root.resolve(name);
    String text = Files.readString(page);
    int begin = text.indexOf(BEGIN);
    int end = text.indexOf(END);
    if (begin < 0 || end < begin) {
      throw new IOException(page + " lacks the lines " + BEGIN.strip() + " and " + END.strip());
    }
    return Map.entry(
        page, text.substring(0, begin) + BEGIN + "\n" + generated + "\n" + text.substring(end));
  }

  private Map<ReleasePart, StoredRun> readRelease() throws IOException {
    Map<ReleasePart, StoredRun> runs = new EnumMap<>(ReleasePart.class);
    for (ReleasePart part : ReleasePart.values()) {
      if (Files.exists(fileOf(part))) {
        runs.put(part, read(fileOf(part)));
      }
    }
    return runs;
  }

  private Path fileOf(ReleasePart part) {
    return root.resolve(RESULTS_DIRECTORY).resolve("release-" + part + ".jsonl");
  }

  private static <T> T parse(Path file, String json, Class<T> type) throws IOException {
    try {
      return JSON.readValue(json, type);
    } catch (JacksonException e) {
      throw new IOException(file + " does not hold results: " + e.getOriginalMessage(), e);
    }
  }

  /** Replaces a file's content atomically. */
  private static void writeAtomically(Path file, String text) throws IOException {
    Path next = Files.writeString(file.resolveSibling(file.getFileName() + ".next"), text);
    Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
  }
}
