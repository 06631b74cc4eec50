package dev.flotilla.launcher.data;

import static dev.flotilla.launcher.data.CopyRig.script;
import static dev.flotilla.launcher.data.CopyRig.write;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.launcher.connect.ClientOptions;
import dev.flotilla.launcher.connect.ExchangeConnection;
import dev.flotilla.launcher.migration.RedisProcess;
import dev.flotilla.testing.FreePorts;
import dev.flotilla.testing.RespSocket;
import dev.flotilla.transfer.CopyProgress;
import dev.flotilla.transfer.cluster.StoreTarget;
import dev.flotilla.transfer.file.ScratchFiles;
import dev.flotilla.transfer.live.CopyTarget;
import dev.flotilla.transfer.live.DirectReads;
import dev.flotilla.transfer.live.DirectWrites;
import dev.flotilla.transfer.live.FlotillaChanges;
import dev.flotilla.transfer.live.FlotillaSource;
import dev.flotilla.transfer.live.MigrationHost;
import dev.flotilla.transfer.live.MigrationReport;
import dev.flotilla.transfer.live.RedisChanges;
import dev.flotilla.transfer.live.RedisMigration;
import dev.flotilla.transfer.live.RedisScope;
import dev.flotilla.transfer.live.RedisSource;
import dev.flotilla.transfer.live.ShardCopy;
import dev.flotilla.transfer.live.SourceState;
import dev.flotilla.transfer.resp.RedisAddress;
import dev.flotilla.transfer.resp.RedisEndpoint;
import dev.flotilla.transfer.resp.RedisTls;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/**
 * Tests live copies in both directions. The application's writes run in the copy's callbacks, so
 * each write and fault happens at a known stage. {@code -Dflotilla.seeds=N} runs more seeds.
 */
@Tag("slow")
@Timeout(240)
final class CutoverTest {
  private static final String SHORT = "Comparing the latest changes.";
  private static final String FULL = "Comparing both sides.";

  private interface Action {
    void run() throws IOException;
  }

  @TempDir private static Path temp;
  private static CopyRig rig;
  private static RedisProcess redis;
  private static RespSocket there;

  private final List<String> lines = new ArrayList<>();
  private RespSocket source;
  private RespSocket target;
  private String url = redis.url();
  private String prefix = "";
  private boolean imports;
  private boolean prunes = true;
  private boolean comparesAll;
  private boolean overwrites;
  private boolean bypassesPort;

  /** Runs after each batch of the first copy and of the verifications. */
  private Action duringPasses = () -> {};

  /**
   * Actions that run one per round while the copy is ready for cutover. The stop is requested
   * immediately after the last action.
   */
  private final Queue<Action> whenReady = new ArrayDeque<>();

  private Action afterStop = () -> {};
  private Action duringObservation = () -> {};

  @BeforeAll
  static void start() throws IOException, InterruptedException {
    rig = new CopyRig(temp);
    redis = rig.redis();
    there = rig.connect(redis);
  }

  @AfterAll
  static void stop() throws IOException {
    if (rig != null) {
      rig.close();
    }
  }

  private void prepare(boolean isImport) throws IOException {
    imports = isImport;
    RespSocket here = rig.emptyCluster();
    write(there, "FLUSHALL", "CONFIG SET notify-keyspace-events EA");
    source = imports ? there : here;
    target = imports ? here : there;
    RandomWorkload.fill(source);
  }

  private MigrationReport copy() throws InterruptedException {
    Host host = new Host();
    RedisScope scope = new RedisScope(null, prefix, null);
    RedisEndpoint theirs = new RedisEndpoint(RedisAddress.parse("", url), RedisTls.DEFAULT);
    RedisEndpoint ours = theirs.withHost("127.0.0.1", rig.port);
    CopyTarget into = new CopyTarget(imports ? ours : theirs, 1 << 20, 16, imports);
    try (ExchangeConnection exchange =
            CommandLine.populateCommand(
                    new ClientOptions(), rig.withCluster().toArray(String[]::new))
                .exchange();
        RedisMigration migration =
            new RedisMigration(
                new RedisMigration.Settings(overwrites, prunes, false, comparesAll), host)) {
      ShardCopy shard =
          imports
              ? new ShardCopy(
                  new RedisSource(theirs, scope), new SourceState(theirs.info(), 1), into, host)
              : new ShardCopy(
                  new FlotillaSource(ours, scope), FlotillaSource.PLACEHOLDER_INFO, into, host);
      if (bypassesPort) {
        DirectWrites writes =
            new DirectWrites(report ->
                new StoreTarget(
                    exchange, false, new SplittableRandom(), new ScratchFiles(temp), report));
        shard.withDirectReads(new DirectReads(exchange)).withDirectWrites(imports ? writes : null);
      }
      migration.add(
          shard,
          imports
              ? new RedisChanges(theirs, scope, false)
              : new FlotillaChanges(exchange::position, exchange::watch, scope));
      return migration.run();
    }
  }

  private void assertEqual(MigrationReport report) throws IOException {
    assertThat(report.isEqual()).as("%s", lines).isTrue();
    assertThat(RandomWorkload.dump(target))
        .as("%s", lines)
        .containsExactlyEntriesOf(RandomWorkload.dump(source));
  }

  static IntStream seeds() {
    return IntStream.range(0, Integer.getInteger("flotilla.seeds", 16));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void equalIsPrintedOnlyWhenAFullComparisonAgrees(int seed) throws Exception {
    prepare(seed % 2 == 0);
    prunes = seed % 8 < 6;
    bypassesPort = seed % 3 > 0;
    Random random = new Random(new SplittableRandom(seed).nextLong());
    RandomWorkload workload = new RandomWorkload(random);
    duringPasses = () -> workload.write(source, 8);
    List<Action> faults =
        List.of(
            () -> {
              write(there, "CLIENT KILL TYPE pubsub", "CLIENT KILL TYPE normal");
              workload.write(source, 20);
            },
            () -> {
              write(source, "FLUSHDB");
              RandomWorkload.fill(source);
            },
            () -> workload.write(source, 40));
    for (int step = 0; step < 4; step++) {
      whenReady.add(faults.get(Math.min(2, random.nextInt(4))));
    }
    if (random.nextBoolean()) {
      whenReady.add(() -> workload.writeSilently(source, 10));
    }

    MigrationReport report = copy();

    if (prunes || report.isEqual()) {
      assertEqual(report);
    } else {
      assertThat(RandomWorkload.dump(target).keySet())
          .as("%s", lines)
          .isNotEqualTo(RandomWorkload.dump(source).keySet());
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void afterTheStopOnlyChangedKeysAndConsumerGroupsAreRead(boolean isImport) throws Exception {
    prepare(isImport);
    script(source, "for i = 1, 300 do redis.call('set', 'idle' .. i, i) end");
    whenReady.add(
        () -> write(source, "SET idle1 new", "EXPIREAT idle2 4100000000", "XACK stream0 g0 3-0"));
    long[] scans = {0};
    afterStop = () -> scans[0] = count("cmdstat_scan:calls=");

    MigrationReport report = copy();

    assertThat(count("cmdstat_scan:calls=")).isEqualTo(scans[0]);
    assertThat(report.jsonResult())
        .containsEntry("comparedAfterStop", 3L)
        .containsEntry("compared", 305L);
    assertEqual(report);
  }

  @Test
  void theResultForAPrefixCountsTheChangesToo() throws Exception {
    prepare(true);
    prefix = "new:";
    whenReady.add(() -> write(source, "MSET new:a 1 new:b 2"));
    copy();
    assertThat(lines).contains("Equal: 0 keys compared, 2 changes replicated.");
  }

  /**
   * A field expires every few milliseconds. Less often, a small hash disappears because its only
   * field expires.
   */
  @ParameterizedTest
  @CsvSource({
    "REDIS_8_SERVER, true, false",
    "REDIS_8_SERVER, false, false",
    "VALKEY_SERVER, true, false",
    "VALKEY_SERVER, false, true",
    "REDIS_8_SERVER, true, true",
    "VALKEY_SERVER, true, true"
  })
  void fieldsThatKeepExpiringAreNeitherWritesNorDifferences(
      String variable, boolean isImport, boolean all) throws Exception {
    String program = System.getenv().getOrDefault(variable, variable);
    Assumptions.assumeTrue(Files.exists(Path.of(program)), variable + " names no program");
    try (RedisProcess later =
            new RedisProcess(program, temp, FreePorts.base(), "--notify-keyspace-events", "KEA");
        RespSocket socket = later.connect()) {
      url = later.url();
      imports = isImport;
      comparesAll = all;
      bypassesPort = true;
      source = imports ? socket : rig.emptyCluster();
      target = imports ? rig.emptyCluster() : socket;
      script(
          source,
          "for i = 1, 3000 do redis.call('hsetex', 'large', 'px', 10 * i, 'fields', 1, i, i) end for i = 1, 150 do redis.call('hsetex', 'small' .. i, 'px', 100 * i, 'fields', 1, i, i) end");
      write(source, "HSETEX large EXAT 4000000000 FIELDS 3 a 1 b 2 c 3");
      whenReady.add(() ->
          write(source, "HPERSIST large FIELDS 1 a", "HEXPIREAT large 4100000000 FIELDS 1 b"));

      assertThat(copy().isEqual()).as("%s", lines).isTrue();
      assertThat(lines).doesNotContain(all ? SHORT : FULL);
      assertThat(target.call("HEXPIRETIME large FIELDS 3 a b c"))
          .isEqualTo("*3 :-1 :4100000000 :4000000000");
    }
  }

  @Test
  void theOldEntriesOfAGrowingStreamAreNotReadAgain() throws Exception {
    prepare(true);
    script(
        source,
        "for i = 2000, 4000 do redis.call('xadd', 'stream0', i, 'v', string.rep('x', 1000)) end");
    whenReady.add(() -> write(source, "XADD stream0 MINID 5 9000-0 n 1", "XACK stream0 g0 7-0"));
    long[] sent = {0};
    afterStop = () -> sent[0] = count("total_net_output_bytes:");

    MigrationReport report = copy();

    assertThat(count("total_net_output_bytes:") - sent[0]).isLessThan(300_000);
    assertEqual(report);
  }

  @Test
  void aLargeCollectionGetsOnlyItsDifferences() throws Exception {
    prepare(false);
    whenReady.add(
        () -> write(source, "HSET hash0 7 new", "HDEL hash0 8", "ZADD zset0 -1 9", "SREM set0 1"));
    long[] written = {0};
    afterStop = () -> written[0] = count("rdb_changes_since_last_save:");

    assertEqual(copy());
    assertThat(count("rdb_changes_since_last_save:") - written[0]).isEqualTo(4);
  }

  @Test
  void aLongQueueGetsOnlyItsPushesAndPops() throws Exception {
    prepare(false);
    whenReady.add(() -> write(source, "LPUSH list0 a b", "RPOP list0"));
    whenReady.add(() -> write(source, "LPOP list0 5", "RPUSH list0 c d"));
    long[] written = {0};
    afterStop = () -> written[0] = count("rdb_changes_since_last_save:");

    assertEqual(copy());

    assertThat(count("rdb_changes_since_last_save:") - written[0]).isLessThanOrEqualTo(10);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "LSET list0 600 x",
        "LINSERT list0 BEFORE 40 x,LREM list0 1 900",
        "RPOPLPUSH list0 list0,EXPIREAT list0 4100000000",
        "SORT list0 ALPHA DESC STORE list0",
        "LPUSH list0 3 2 1,LTRIM list0 0 1050"
      })
  void aLongListMayChangeAnywhere(String commands) throws Exception {
    prepare(true);
    whenReady.add(() -> write(source, "RPUSH list0 a"));
    whenReady.add(() -> write(source, commands.split(",", -1)));

    assertEqual(copy());
  }

  @Test
  void anotherProgramsChangeInTheMiddleOfAQueueIsUndone() throws Exception {
    prepare(false);
    whenReady.addAll(Collections.nCopies(5, () -> write(source, "RPUSH list0 a")));
    whenReady.add(() -> {
      write(target, "LSET list0 600 x");
      write(source, "RPUSH list0 b");
    });

    assertEqual(copy());
  }

  @Test
  void withoutPruneAnotherProgramsKeyStaysEvenIfTheSourceOnceHadItsName() throws Exception {
    prepare(true);
    prunes = false;
    whenReady.add(() -> write(source, "DEL set0"));
    whenReady.add(
        new Action() {
          @Override
          public void run() throws IOException {
            if (!target.call("SETNX set0 foreign").equals(":1")) {
              whenReady.add(this);
            }
          }
        });

    assertThat(copy().isEqual()).as("%s", lines).isFalse();
    assertThat(target.call("GET set0")).isEqualTo("$7 foreign");
  }

  @Test
  void pruningAppliesADeletionWhoseNotificationIsLost() throws Exception {
    prepare(true);
    whenReady.add(() -> write(source, "CLIENT KILL TYPE pubsub", "DEL set0"));

    assertEqual(copy());
  }

  @ParameterizedTest
  @ValueSource(strings = {"FLUSHDB", "FLUSHDB,CONFIG RESETSTAT", "DEL set0"})
  void withoutPruneFlushedAndForeignKeysStay(String commands) throws Exception {
    prepare(true);
    prunes = false;
    whenReady.add(() -> {
      write(target, "SET foreign 1");
      write(source, ("CLIENT KILL TYPE pubsub," + commands).split(",", -1));
    });

    assertThat(copy().isEqual()).isFalse();
    assertThat(target.call("EXISTS foreign hash0")).isEqualTo(":2");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void anotherCopyMayFillTheSameEmptyTarget(boolean isFlushed) throws Exception {
    prepare(true);
    prunes = false;
    overwrites = true;
    duringPasses = () -> write(target, "SETNX foreign 1");
    whenReady.add(() -> write(source, isFlushed ? "FLUSHDB" : "DEL set0"));

    assertThat(copy().isEqual()).as("%s", lines).isEqualTo(!isFlushed);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void flushedKeysDoNotPassForTheTargetsOwn(boolean isComparedAfterStop) throws Exception {
    prepare(true);
    prunes = false;
    overwrites = true;
    comparesAll = isComparedAfterStop;
    write(target, "SET foreign 1");
    duringPasses =
        () -> {
          write(source, "FLUSHDB");
          duringPasses = () -> {};
        };
    assertThat(copy().isEqual()).as("%s", lines).isFalse();
    assertThat(target.call("EXISTS foreign hash0")).isEqualTo(":2");
  }

  private static long count(String field) throws IOException {
    Matcher number = Pattern.compile(field + "(\\d+)").matcher(there.call("INFO all"));
    assertThat(number.find()).isTrue();
    return Long.parseLong(number.group(1));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "FLUSHALL",
        "SWAPDB 0 3",
        "FLUSHDB,CONFIG RESETSTAT",
        "CLIENT KILL TYPE pubsub,DEL set0",
        "CONFIG SET notify-keyspace-events E,DEL set0,CONFIG SET notify-keyspace-events EA"
      })
  void anUnreportedChangeRepeatsTheComparisonBeforeTheStop(String commands) throws Exception {
    prepare(true);
    whenReady.add(() -> write(source, commands.split(",", -1)));
    whenReady.add(() -> {});

    assertEqual(copy());
    assertThat(lines).contains(SHORT).doesNotContain(FULL);
  }

  @Test
  void aFlushAfterTheStopIsFollowedByAFullComparison() throws Exception {
    prepare(true);
    afterStop = () -> write(source, "FLUSHDB");

    assertEqual(copy());
    assertThat(lines).contains(SHORT, FULL);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "HSET hash0 7 other",
        "DEL list0",
        "FLUSHALL",
        "SWAPDB 0 3",
        "MOVE set0 3",
        "XGROUP DESTROY stream0 g0"
      })
  void anotherProgramsChangeOfTheTargetIsUndone(String command) throws Exception {
    prepare(false);
    whenReady.add(() -> write(target, command));

    assertEqual(copy());
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aWriterThatWasNotStoppedIsNamed(boolean isImport) throws Exception {
    prepare(isImport);
    afterStop = () -> write(source, "SET late 1");

    assertThat(copy().jsonResult())
        .containsEntry("equal", false)
        .containsEntry("stillWritten", true);
  }

  @Test
  void allKeysAreComparedAfterTheStopOnRequest() throws Exception {
    prepare(true);
    comparesAll = true;

    assertEqual(copy());
    assertThat(lines).contains(FULL).doesNotContain(SHORT);
  }

  private final class Host implements MigrationHost {
    private boolean isReady;
    private boolean isStopped;

    /** The copy's pauses are skipped, by adding them to its monotonic clock. */
    private long skippedNanos;

    private static void run(Action action) {
      try {
        action.run();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    @Override
    public void printLine(String text) {
      lines.add(text);
      if (text.equals(SHORT)) {
        run(afterStop);
      }
    }

    @Override
    public void prompt(String text) {
      lines.add(text);
      isReady = text.contains("press Ctrl-C");
    }

    @Override
    public void printProblem(String text) {
      lines.add(text);
      isReady &= !text.contains("so all keys are compared");
    }

    @Override
    public CopyProgress progress(String verb) {
      return isStopped || verb.equals("changes")
          ? CopyProgress.silent()
          : new CopyProgress(
              verb,
              this::nanoTime,
              Duration.ZERO,
              _ -> {
                run(duringPasses);
                skippedNanos += 150_000_000;
              });
    }

    @Override
    public void beginWriting() {}

    @Override
    public BooleanSupplier installStopHandler() {
      return () -> isStopped;
    }

    @Override
    public long nanoTime() {
      return System.nanoTime() + skippedNanos;
    }

    @Override
    public long currentTimeMillis() {
      return System.currentTimeMillis();
    }

    @Override
    public void sleep(Duration time) {
      // Skipping one second ends the pause between rounds, so one round follows each action.
      skippedNanos += 1_000_000_000;
      if (isStopped && time.isPositive()) {
        run(duringObservation);
      }
      if (isReady && !isStopped) {
        run(Objects.requireNonNullElse(whenReady.poll(), () -> {}));
        isStopped = whenReady.isEmpty();
      }
    }
  }

  @Test
  void aConsumerThatWasNotStoppedIsNamed() throws Exception {
    prepare(true);
    duringObservation = () -> write(source, "XREADGROUP GROUP g0 c0 COUNT 1 STREAMS stream0 >");

    assertThat(copy().jsonResult())
        .containsEntry("equal", false)
        .containsEntry("stillWritten", true);
  }

  @Test
  void aSourceThatRestartsEmptyTakesNoStreamWithIt() throws Exception {
    prepare(true);
    whenReady.add(() -> {
      redis.close();
      redis = rig.redisAt(redis.port, List.of("--notify-keyspace-events", "EA"));
      there = rig.connect(redis);
    });
    whenReady.add(() -> {});

    assertThat(copy().isEqual()).isFalse();
    assertThat(target.call("XLEN stream0")).isEqualTo(":1100");
  }
}
