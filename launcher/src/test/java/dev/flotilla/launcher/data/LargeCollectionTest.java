package dev.flotilla.launcher.data;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.launcher.migration.RedisProcess;
import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Imports and exports a large collection. The commands run with the start script's heap size and
 * must stay within 512 MiB of resident memory. For a long run, set {@code
 * -Dflotilla.elements=10000000} and any of the types in {@code
 * -Dflotilla.types=list,set,hash,zset,stream}. The type {@code values} stands for a string and
 * elements that exceed the replies of one pipeline.
 */
@Tag("slow")
@Timeout(value = 2, unit = TimeUnit.HOURS)
final class LargeCollectionTest {
  private static final int ELEMENTS = Integer.getInteger("flotilla.elements", 60_000);
  private static final long CAP_KIB = 512 << 10;
  private static final int STEP = 100_000;
  private static final Pattern PEAK = Pattern.compile("VmHWM:\\s+(\\d+) kB");
  private static final Map<String, String> ADD =
      Map.of(
          "list", "'rpush', 'k', v",
          "set", "'sadd', 'k', v",
          "hash", "'hset', 'k', 'f' .. i, v",
          "zset", "'zadd', 'k', i, v",
          "stream", "'xadd', 'k', i .. '-0', 'v', v");

  @TempDir private Path temp;
  private CopyRig rig;
  private RedisProcess redis;
  private RespSocket source;

  static List<String> types() {
    return List.of(System.getProperty("flotilla.types", "list,values").split(",", -1));
  }

  @BeforeEach
  void startServers() throws IOException, InterruptedException {
    rig = new CopyRig(temp);
    rig.emptyCluster();
    redis = rig.redis();
    source = rig.connect(redis);
    source.socket().setSoTimeout(0);
  }

  @AfterEach
  void stopServers() throws IOException {
    if (rig != null) {
      rig.close();
    }
  }

  /** Returns Redis's digest. */
  private String fill(String type) throws IOException {
    if (type.equals("values")) {
      CopyRig.script(
          source,
          """
          local element = string.rep('0123456789abcdefg', 1024 * 1024)
          redis.call('set', 'string', element)
          redis.call('hset', 'hash', 'small', 1, 'large', element)
          redis.call('rpush', 'list', 1, element, 2)
          redis.call('xadd', 'stream', '1-1', 'field', element)
          """);
      return source.call("DEBUG DIGEST");
    }
    // Pad the elements, so that even a short run exceeds what an export buffers in memory.
    int padding = 6_000_000 / ELEMENTS;
    for (int from = 1; from <= ELEMENTS; from += STEP) {
      CopyRig.script(
          source,
          "for i = %d, %d do local v = 'element' .. i .. string.rep('x', %d) redis.call(%s) end"
              .formatted(from, Math.min(ELEMENTS, from + STEP - 1), padding, ADD.get(type)));
    }
    return source.call("DEBUG DIGEST");
  }

  @ParameterizedTest
  @MethodSource("types")
  void byFiles(String type) throws Exception {
    String digest = fill(type);
    CopyRig.write(source, "SAVE");
    redis.close();

    run(rig.withCluster("import", "" + redis.dump));
    Path export = run(rig.withCluster("export", "--format", "rdb"));

    assertDigest(rig.connect(rig.redisOn(export)), digest);
  }

  @ParameterizedTest
  @MethodSource("types")
  void byLiveCopies(String type) throws Exception {
    String digest = fill(type);

    run(rig.withCluster("import", "--redis", redis.url(), "--once"));
    CopyRig.write(source, "FLUSHALL");
    run(rig.withCluster("export", "--redis", redis.url(), "--once"));

    assertDigest(source, digest);
  }

  @Test
  void aValueThatExceedsTheHeapIsNamedWithTheRemedy() throws Exception {
    CopyRig.script(source, "redis.call('set', 'k', string.rep('0123456789', 4000000))");
    CopyRig.write(source, "SAVE");
    rig.run(0, "import", "" + redis.dump);
    Path lines = run(rig.withCluster("export"));

    for (List<String> words :
        List.of(
            rig.withCluster("export"),
            rig.withCluster("import", "--overwrite", "" + lines),
            rig.withCluster("import", "" + redis.dump),
            rig.withCluster("import", "--redis", redis.url(), "--once", "--overwrite"))) {
      List<String> command = new ArrayList<>(CopyRig.program());
      command.replaceAll(word -> word.startsWith("-Xmx") ? "-Xmx72m" : word);
      command.addAll(words);
      Path err = Files.createTempFile(temp, "err", "");
      Process process =
          new ProcessBuilder(command)
              .redirectOutput(ProcessBuilder.Redirect.DISCARD)
              .redirectError(err.toFile())
              .start();
      try {
        assertThat(process.waitFor()).as("%s", words).isNotZero();
      } finally {
        process.destroyForcibly();
      }
      assertThat(Files.readString(err)).contains("-Xmx in FLOTILLA_JAVA_OPTS");
    }
  }

  private static void assertDigest(RespSocket server, String digest) throws IOException {
    server.socket().setSoTimeout(0);
    assertThat(server.call("DEBUG DIGEST")).isEqualTo(digest);
  }

  /** Runs a command, checks its peak memory, and returns the file with its output. */
  private Path run(List<String> words) throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(CopyRig.program());
    command.addAll(words);
    Path out = Files.createTempFile(temp, "out", "");
    Path err = Files.createTempFile(temp, "err", "");
    long start = System.nanoTime();
    Process process =
        new ProcessBuilder(command)
            .redirectOutput(out.toFile())
            .redirectError(err.toFile())
            .start();
    long peakKib = 0;
    try {
      do {
        peakKib = Math.max(peakKib, peakKib(process));
      } while (!process.waitFor(50, TimeUnit.MILLISECONDS));
    } finally {
      process.destroyForcibly();
    }
    System.out.printf(
        "%s %s: %,d ms, %d MiB%n",
        words.get(0), words.get(1), (System.nanoTime() - start) / 1_000_000, peakKib >> 10);
    assertThat(process.exitValue()).as(Files.readString(err)).isZero();
    assertThat(peakKib).isBetween(1L, CAP_KIB);
    return out;
  }

  private static long peakKib(Process process) {
    try {
      Matcher peak = PEAK.matcher(Files.readString(Path.of("/proc/" + process.pid() + "/status")));
      return peak.find() ? Long.parseLong(peak.group(1)) : 0;
    } catch (IOException hasEnded) {
      return 0;
    }
  }
}
