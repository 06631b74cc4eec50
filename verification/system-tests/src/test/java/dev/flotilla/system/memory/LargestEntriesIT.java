package dev.flotilla.system.memory;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.level.Levels;
import dev.flotilla.proto.mvcc.v1.QueryResult;
import dev.flotilla.system.cluster.Release;
import dev.flotilla.system.cluster.SuiteSecurity;
import dev.flotilla.system.memory.KeyspaceShapes.End;
import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A node of the least memory applies the largest entries that the limits permit, and starts again.
 * Each shape has more data than the node has heap. The seed, {@code -Dflotilla.entries.seed},
 * chooses the sizes, the contents, the groups, and how the keys end.
 */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@DisabledIfSystemProperty(named = SuiteSecurity.PROPERTY, matches = "true")
final class LargestEntriesIT {
  private static final long SEED = Long.getLong("flotilla.entries.seed", new Random().nextLong());

  /** RocksDB holds some whole keys for each of its files, so much longer ones exceed its share. */
  private static final int MAX_NATIVELY_BOUNDED_KEY_BYTES = 16 << 10;

  private final Random random = new Random(SEED);

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path temp;

  @AfterEach
  void printTheSeed() {
    System.out.println("repeat with -Dflotilla.entries.seed=" + SEED);
  }

  private SmallestNode start() throws IOException {
    return new SmallestNode(temp.resolve("data"), Release.THIS);
  }

  /** The most keys, the longest keys, and a size between them. Each ends in another way. */
  static Stream<Arguments> keySizesAndEnds() {
    Random random = new Random(SEED);
    List<End> ends = new ArrayList<>(List.of(End.values()));
    Collections.shuffle(ends, random);
    return Stream.of(
        Arguments.of(random.nextInt(600, 1_500), ends.get(0)),
        Arguments.of(random.nextInt(4 << 10, 8 << 10) << random.nextInt(6), ends.get(1)),
        Arguments.of(KeyspaceShapes.LARGEST_BYTES, ends.get(2)));
  }

  @ParameterizedTest(name = "keys of {0} bytes, {1}")
  @MethodSource("keySizesAndEnds")
  void manyEtcdKeysEndInOneRevision(int keyBytes, End end) throws IOException {
    inTheKeyspace(keyBytes, shapes -> shapes.endKeys(keyBytes, end));
  }

  @Test
  void etcdTransactionsRewriteAndReturnLargeValues() throws IOException {
    inTheKeyspace(/* keyBytes= */ 10, KeyspaceShapes::rewriteAndReturnLargeValues);
  }

  private void inTheKeyspace(int keyBytes, Consumer<KeyspaceShapes> shape) throws IOException {
    try (SmallestNode node = start()) {
      if (keyBytes > MAX_NATIVELY_BOUNDED_KEY_BYTES) {
        node.checkOnlyTheHeap();
      }
      KeyspaceShapes shapes = new KeyspaceShapes(node, random, Levels.NEWEST);
      shape.accept(shapes);
      QueryResult before = shapes.state();

      node.restart(Release.THIS);

      shapes.assertEmptyAfter(before.getRevision() - 1);
      shapes.compact();
      node.assertWithinItsMemory();
    }
  }

  @Test
  void touchesAndReadsOfLargeValues() throws IOException {
    inShardedGroups(ShardedShapes::rewriteAndReturnLargeValues);
  }

  @Test
  void abandonedTransactionsWithLargeValues() throws IOException {
    inShardedGroups(ShardedShapes::abandonLargeValues);
  }

  @Test
  void abandonedTransactionsWithManyLocks() throws IOException {
    inShardedGroups(ShardedShapes::abandonManyLocks);
  }

  @Test
  void aMassExpiryOfLongKeys() throws IOException {
    inShardedGroups(ShardedShapes::sweepLongKeys);
  }

  private void inShardedGroups(Consumer<ShardedShapes> shape) throws IOException {
    try (SmallestNode node = start()) {
      ShardedShapes shapes = new ShardedShapes(node, random);
      shape.accept(shapes);

      node.restart(Release.THIS);

      shapes.awaitSettled();
      node.assertWithinItsMemory();
    }
  }

  @Test
  void longKeysAndLargeValuesMoveAndAreFlushed() throws IOException {
    try (SmallestNode node = start()) {
      node.balancer().start();
      ShardedShapes shapes = new ShardedShapes(node, random);
      int keys = shapes.spreadKeys();

      node.run("groups", "weight", random.nextBoolean() ? "g1" : "g2", "9");

      node.awaitThat("all keys", () -> redis(node, "DBSIZE").equals(":" + keys));
      assertThat(redis(node, "FLUSHALL")).isEqualTo("+OK");
      node.restart(Release.THIS);
      node.awaitThat("no keys", () -> redis(node, "DBSIZE").equals(":0"));
      node.awaitThat("the end of the sweep", () -> node.storedBytes() == 0);
      node.assertWithinItsMemory();
    }
  }

  private static String redis(SmallestNode node, String command) throws IOException {
    int port = Objects.requireNonNull(node.config().balancer().redis()).listen().port();
    try (RespSocket socket = new RespSocket(new Socket(), port)) {
      return socket.call(command);
    }
  }

  @Test
  void aDirectoryWhoseDeleteEndedThePreviousReleaseOpens() throws Exception {
    Release previous = Release.previous();
    try (SmallestNode node = new SmallestNode(temp.resolve("data"), previous)) {
      KeyspaceShapes shapes = new KeyspaceShapes(node, random, Levels.MINIMUM);
      shapes.putKeys(600, 1, 3_600);
      long full = shapes.state().getRevision();
      var _ = node.send(SmallestNode.KEYSPACE, shapes.numbered(KeyspaceShapes.deleteAll(false)));
      assertThat(node.node(1).awaitEnd(Duration.ofMinutes(3))).isNotZero();
      assertThat(node.printed()).contains("OutOfMemoryError");

      node.start(Release.THIS);

      shapes.assertEmptyAfter(full);
      node.assertWithinItsMemory();
    }
  }
}
