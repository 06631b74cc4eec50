package dev.flotilla.redis.dump;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.common.operation.Conditions;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.kv.v1.ValueType;
import dev.flotilla.redis.engine.RedisFixture;
import dev.flotilla.redis.engine.ReplyText;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.stream.StreamHeader;
import dev.flotilla.redis.tree.CollectionHeader;
import dev.flotilla.redis.tree.TreeStream.Id;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.ValueSizes;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests chunked reading and writing of collections, interleaved with commands on a real engine. */
class DumpTest {
  private static final ByteString KEY = bytes("redis/0/k");

  private final RedisFixture redis = new RedisFixture();
  @TempDir private Path temp;
  private long edits;
  private boolean hasUploads = true;
  private Runnable beforeRequest = () -> {};

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private KvAnswer send(KvRequest request) {
    beforeRequest.run();
    if (request instanceof KvRequest.Write write && write.message().getPut().hasUpload()) {
      if (!hasUploads) {
        return KvAnswer.Failed.notApplied(0, 0, KvAnswer.FailureCode.UNAVAILABLE, "needs level 9");
      }
      edits += write.message().getPut().getEditsCount();
    }
    CompletableFuture<KvAnswer> answer =
        redis.balancer().router.execute(request, CallOptions.DEFAULT);
    redis.loop.runUntil(answer::isDone);
    return answer.join();
  }

  private boolean write(KeyType type, List<Element> elements) {
    return write(type, elements, null, Put.newBuilder());
  }

  /**
   * Writes a collection with so little encoder memory that most collections need several rounds and
   * spill to the scratch file.
   */
  private boolean write(
      KeyType type, List<Element> elements, @Nullable CollectionHeader header, Put.Builder put) {
    try (ValueEncoder value = new ValueEncoder(type, new Random(7), this::scratchFile, 20_000)) {
      value.allow(new ValueSizes(RedisFixture.MAX_VALUE_BYTES, 16 << 10, 64 << 20));
      elements.forEach(value::add);
      put.setKey(KEY).setValue(value.finish(header)).setType(value.type().storedType());
      return CollectionWriter.write(this::send, put.build(), value.parts());
    }
  }

  private boolean writeIfAbsent(List<Element> list) {
    return write(KeyType.LIST, list, null, Put.newBuilder().setCondition(Conditions.ABSENT));
  }

  private SeekableByteChannel scratchFile() {
    try {
      return Files.newByteChannel(
          Files.createTempFile(temp, "pages", ""),
          StandardOpenOption.READ,
          StandardOpenOption.WRITE);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Acts before each request of an upload that has stored some pages. */
  private void duringUpload(Runnable action) {
    beforeRequest =
        () -> {
          if (redis.storedParts() > 0) {
            action.run();
          }
        };
  }

  private CollectionReader reader() {
    return CollectionReader.open(this::send, KEY, send(CollectionReader.request(KEY)))
        .orElseThrow();
  }

  private static List<Element> rest(CollectionReader reader) {
    List<Element> all = new ArrayList<>();
    do {
      List<Element> piece = reader.next();
      assertThat(Element.firstChunkSize(piece)).isEqualTo(piece.size());
      all.addAll(piece);
    } while (reader.hasMore());
    return all;
  }

  private static Element element(KeyType type, int number, int size) {
    ByteString name = bytes("element " + number).concat(ByteString.copyFrom(new byte[] {-1}));
    ByteString padding = ByteString.copyFrom(new byte[size]);
    return switch (type) {
      case STRING, LARGE_STRING, LIST, SET, UNKNOWN -> new Element.Value(name.concat(padding));
      case HASH -> new Element.Field(name, padding);
      case ZSET -> new Element.Scored(name.concat(padding), number / -3.0);
      case STREAM ->
          new Element.Entry(new Id(number + 1, 0), List.of(new Element.Field(name, padding)));
    };
  }

  private static List<Element> elements(KeyType type, int count, int size) {
    return IntStream.range(0, count).mapToObj(number -> element(type, number, size)).toList();
  }

  private static void assertSame(KeyType type, List<Element> read, List<Element> written) {
    assertThat(read.size()).isEqualTo(written.size());
    assertThat(
            type == KeyType.LIST || type == KeyType.STREAM
                ? read.equals(written)
                : Set.copyOf(read).equals(Set.copyOf(written)))
        .isTrue();
  }

  @ParameterizedTest
  @CsvSource({"LIST, LLEN", "SET, SCARD", "HASH, HLEN", "ZSET, ZCARD", "STREAM, XLEN"})
  void aCollectionWrittenInPiecesIsSeenWholeByCommandsAndReaders(KeyType type, String length) {
    List<Element> all = elements(type, 2_300, 0);
    assertThat(write(type, all, null, Put.newBuilder().setExpiresAtMillis(redis.now() + 60_000)))
        .isTrue();

    assertThat(redis.call(length, "k")).isEqualTo(Reply.integer(2_300));
    assertThat(redis.run("TTL k")).isEqualTo(Reply.integer(60));
    assertSame(type, rest(reader()), all);
  }

  @Test
  void eachPageIsSentOnce() {
    List<Element> all = elements(KeyType.SET, 10_000, 200);
    write(KeyType.SET, all);

    assertThat(edits).isEqualTo(redis.storedParts());
    assertSame(KeyType.SET, rest(reader()), all);
  }

  @ParameterizedTest
  @EnumSource(names = {"LIST", "SET", "HASH", "ZSET", "STREAM"})
  void pagesByRankHaveEveryElementAndReadOnlyTheirOwnParts(KeyType type) {
    List<Element> all = elements(type, 600, 100);
    write(type, all);

    List<Element> read = new ArrayList<>();
    for (int from = 0; from < 700; from += 70) {
      int[] requests = {0};
      beforeRequest = () -> requests[0]++;
      CollectionPage page = page(from, 70).orElseThrow();
      assertThat(page.type()).isEqualTo(type);
      assertThat(page.size()).isEqualTo(600);
      assertThat(page.elements()).hasSize(Math.clamp(600 - from, 0, 70));
      assertThat(requests[0]).isLessThan(6);
      read.addAll(page.elements());
    }
    assertSame(type, read, all);
    if (type == KeyType.ZSET) {
      assertThat(read).as("by score").isEqualTo(all.reversed());
    }
    redis.run("DEL k");
    assertThat(page(0, 70)).isEmpty();
  }

  private Optional<CollectionPage> page(long from, int count) {
    return CollectionPage.read(this::send, KEY, send(CollectionReader.request(KEY)), from, count);
  }

  @ParameterizedTest
  @EnumSource(names = {"LIST", "ZSET"})
  void largeElementsExceedNoLimitOfARequest(KeyType type) {
    List<Element> all = elements(type, 6, RedisFixture.MAX_VALUE_BYTES - 20);

    assertThat(write(type, all)).isTrue();
    assertSame(type, rest(reader()), all);
  }

  @ParameterizedTest
  @EnumSource(names = {"STRING", "LIST", "HASH", "STREAM"})
  void largeValuesAreImportedAndExportedWholeAndShownOnlyAsABeginning(KeyType type) {
    List<Element> all = elements(type, type == KeyType.STRING ? 1 : 2, 5 << 20);

    assertThat(write(type, all)).isTrue();

    assertThat(reader().type()).isEqualTo(type);
    assertSame(type, rest(reader()), all);
    if (type == KeyType.STRING) {
      ByteString value = ((Element.Value) all.getFirst()).value();
      assertThat(page(0, 1))
          .hasValue(
              new CollectionPage(
                  KeyType.LARGE_STRING,
                  value.size(),
                  List.of(new Element.Value(value.substring(0, 16 << 10)))));
    } else {
      assertThatThrownBy(() -> page(0, 1)).hasMessageContaining("only the Redis port can read");
    }
  }

  private void writeLargeString(String letter) {
    redis.largeJobs = redis.largeJobs.withValueSizes(new ValueSizes(4096, 16 << 10, 64 << 20));
    ByteString value = bytes(letter.repeat(6 << 20));
    assertThat(redis.addBalancer().connect().run(List.of(bytes("SET"), bytes("k"), value)))
        .isEqualTo(Reply.OK);
  }

  @Test
  void aConstantlyChangingBitmapIsReadWholeAndReportedAsShifted() {
    writeLargeString("a");
    StringBuilder change = new StringBuilder("BITFIELD k");
    IntStream.range(0, 24).forEach(i -> change.append(" INCRBY u8 #" + (i << 18) + " 1"));
    beforeRequest = () -> redis.run(change.toString());
    CollectionReader reader = reader();

    ByteString read = ((Element.Value) rest(reader).getFirst()).value();

    assertThat(read.size()).isEqualTo(6 << 20);
    assertThat(read.substring(read.size() - 3)).isEqualTo(bytes("aaa"));
    assertThat(reader.hasShifted()).isTrue();
    assertThat(reader.wasReplaced()).isFalse();
  }

  @Test
  void aLargeStringThatIsReplacedIsNotMixedWithItsSuccessor() {
    writeLargeString("a");
    CollectionReader reader = reader();
    int[] requests = {0};
    beforeRequest =
        () -> {
          if (++requests[0] == 5) {
            writeLargeString("b");
          }
        };

    assertThat(rest(reader).size()).isZero();
    assertThat(reader.wasReplaced()).isTrue();
  }

  @Test
  void aPieceThatOnlyRepeatsMembersLeavesTheSetAsItIs() {
    List<Element> all = elements(KeyType.SET, 500, 0);
    assertThat(write(KeyType.SET, Stream.concat(all.stream(), all.stream()).toList())).isTrue();
    assertSame(KeyType.SET, rest(reader()), all);
  }

  @ParameterizedTest
  @CsvSource({
    "SET, SADD k %d",
    "ZSET, ZADD k 1 %d",
    "STREAM, XADD k 9999-%d f v",
    "LIST, RPUSH k %d"
  })
  void concurrentWritesMakeTheReaderNeitherSkipNorRepeatElements(KeyType type, String command) {
    List<Element> all = elements(type, 2_300, 100);
    write(type, all);
    int[] number = {0};
    beforeRequest = () -> redis.run(command.formatted(++number[0]));

    List<Element> read = rest(reader());

    assertThat(number[0]).isGreaterThan(3);
    assertThat(Set.copyOf(read)).hasSameSizeAs(read);
    assertThat(Set.copyOf(read).containsAll(all)).isTrue();
  }

  @Test
  void aListPoppedDuringTheReadIsReportedAsShifted() {
    write(KeyType.LIST, elements(KeyType.LIST, 3_500, 0));
    CollectionReader reader = reader();
    reader.next();
    assertThat(reader.hasShifted()).isFalse();
    redis.run("LPOP k");
    redis.run("RPOP k");

    rest(reader);

    assertThat(reader.hasShifted()).isTrue();
  }

  @Test
  void readingStopsWhenTheCollectionIsReplacedByAString() {
    write(KeyType.SET, elements(KeyType.SET, 3_500, 0));
    CollectionReader reader = reader();
    reader.next();
    redis.run("SET k v");

    assertThat(rest(reader)).hasSizeBetween(1, 2_499);
  }

  @Test
  void aWriterStopsAtAKeyThatExistsOrAppears() {
    List<Element> all = elements(KeyType.LIST, 30, 100_000);
    duringUpload(() -> redis.run("SET k other"));

    assertThat(writeIfAbsent(all)).isFalse();
    assertThat(writeIfAbsent(all)).isFalse();
    assertThat(redis.run("GET k")).isEqualTo(Reply.bulk("other"));
  }

  private void killDuringUpload(Runnable write) {
    int[] requests = {0};
    duringUpload(() -> {
      if (++requests[0] == 2) {
        throw new IllegalStateException("killed");
      }
    });
    assertThatThrownBy(write::run).hasMessage("killed");
    beforeRequest = () -> {};
  }

  private void letUploadsExpire() {
    redis.advance(Duration.ofMinutes(3));
    for (int i = 0; i < 100 && redis.storedParts() > 0; i++) {
      redis.run("SET {redis/0/k}sweep 1");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"DEL k", "SET k old", "RPUSH k a b c", "HSET k f v"})
  void aKilledWriterLeavesTheKeyAsItWasAndItsRepetitionFinishes(String old) {
    redis.run(old);
    Reply before = redis.run("DUMP k");
    List<Element> all = elements(KeyType.LIST, 30, 100_000);

    killDuringUpload(() -> write(KeyType.LIST, all));

    assertThat(redis.run("DUMP k")).isEqualTo(before);
    letUploadsExpire();
    assertThat(redis.storedParts()).isZero();
    assertThat(write(KeyType.LIST, all)).isTrue();
    letUploadsExpire();
    assertSame(KeyType.LIST, rest(reader()), all);
    assertThat(redis.run("TTL k")).isEqualTo(Reply.integer(-1));
  }

  @Test
  void anUploadWhosePagesHaveExpiredReplacesNothing() {
    redis.run("SET k old");
    duringUpload(this::letUploadsExpire);

    assertThatThrownBy(() -> write(KeyType.LIST, elements(KeyType.LIST, 30, 100_000)))
        .hasMessageContaining("idle");
    assertThat(redis.run("GET k")).isEqualTo(Reply.bulk("old"));
  }

  @Test
  void anUploadCannotBeFinishedUnderAnotherKeyOrTwice() {
    Put.Builder step =
        Put.newBuilder().setKey(KEY).setType(KeyType.LIST.storedType()).setKeepParts(true);
    KvAnswer started = send(new KvRequest.Write(Command.newBuilder().setPut(step.setUpload(0))));
    step.setUpload(((KvAnswer.Written) started).revision()).setValue(bytes("root"));

    assertThat(
            Stream.of(bytes("{redis/0/k}other"), KEY, KEY)
                .map(key -> Command.newBuilder().setPut(step.setKey(key)))
                .map(put -> send(new KvRequest.Write(put)) instanceof KvAnswer.Written))
        .containsExactly(false, true, false);
  }

  @Test
  void aClusterWithoutUploadsGetsOnlyAbsentKeys() {
    hasUploads = false;
    List<Element> all = elements(KeyType.LIST, 30, 100_000);
    killDuringUpload(() -> writeIfAbsent(all));

    for (String command : List.of("LLEN k", "RPUSH k x", "LPOP k")) {
      assertThat(redis.run(command)).isEqualTo(Reply.error("LOADING the key is being imported"));
    }
    assertThat(redis.run("TTL k")).isEqualTo(Reply.integer(120));
    assertThat(writeIfAbsent(all)).isTrue();
    assertThatThrownBy(() -> write(KeyType.SET, elements(KeyType.SET, 30, 100_000)))
        .hasMessageContaining("finalize");
    assertSame(KeyType.LIST, rest(reader()), all);
    assertThat(redis.run("TTL k")).isEqualTo(Reply.integer(-1));
  }

  @Test
  void aDiscardedCollectionLeavesNoPartInAClusterWithoutUploads() {
    hasUploads = false;
    duringUpload(() -> {
      beforeRequest = () -> {};
      throw new DumpException("refused");
    });

    assertThatThrownBy(() -> write(KeyType.SET, elements(KeyType.SET, 30, 100_000)))
        .hasMessage("refused");
    assertThat(redis.storedParts()).isZero();
  }

  @Test
  void anEmptyStreamKeepsItsLastId() {
    redis.run("XADD k 7-1 f v");
    redis.run("XDEL k 7-1");
    CollectionReader reader = reader();
    assertThat(rest(reader)).isEmpty();
    redis.run("DEL k");

    write(KeyType.STREAM, List.of(), reader.header(), Put.newBuilder());

    assertThat(reader().header()).isEqualTo(new StreamHeader(new Id(7, 1), 1, new Id(7, 1)));
    assertThat(redis.run("XADD k 7-* f v")).isEqualTo(Reply.bulk("7-2"));
  }

  /**
   * Returns a stream with two consumer groups: one with more consumers and pending entries than fit
   * in a chunk, and one with none.
   */
  private static List<Element> streamWithGroups() {
    List<Element> all = new ArrayList<>(elements(KeyType.STREAM, 1_500, 0));
    all.add(new Element.Group(bytes(""), new Id(1_400, 0), 1_400));
    IntFunction<ByteString> name = number -> bytes("c%04d".formatted(number));
    for (int i = 0; i < 1_100; i++) {
      all.add(new Element.Consumer(bytes(""), name.apply(i), 7 + i, i - 1));
    }
    for (int i = 0; i < 1_400; i++) {
      all.add(new Element.Pending(bytes(""), new Id(i, 0), name.apply(i % 3), i, 1L << i % 63));
    }
    all.add(new Element.Group(bytes("g"), Id.MIN, -1));
    return all;
  }

  @Test
  void aStreamRoundTripsWithItsConsumerGroups() {
    List<Element> all = streamWithGroups();
    assertThat(write(KeyType.STREAM, all)).isTrue();

    CollectionReader reader = reader();
    assertThat(reader.groups()).isEqualTo(2);
    assertSame(KeyType.STREAM, rest(reader), all);
    assertThat(ReplyText.of(redis.run("XINFO GROUPS k")))
        .contains("consumers, :1100, pending, :1400, last-delivered-id, 1400-0", "lag, :100]");
  }

  @Test
  void consumerGroupStateIsClampedToTheCopiedEntries() {
    write(KeyType.STREAM, streamWithGroups());
    CollectionReader reader = reader();
    redis.run("XADD k 9999 f v");
    redis.run("XREADGROUP GROUP \"\" c0000 STREAMS k >");

    List<Element> read = rest(reader);

    assertThat(read.contains(new Element.Group(bytes(""), new Id(1_500, 0), 1_500))).isTrue();
    assertThat(read.stream().filter(Element.Pending.class::isInstance).count()).isEqualTo(1_500);
  }

  @Test
  void wrongGroupsAreNotWritten() {
    Element group = new Element.Group(bytes("g"), Id.MIN, -1);
    Element pending = new Element.Pending(bytes("g"), new Id(1, 0), bytes("c"), 0, 1);

    assertThatThrownBy(() -> write(KeyType.STREAM, List.of(pending)))
        .hasMessageContaining("before its group");
    assertThatThrownBy(() -> write(KeyType.STREAM, List.of(group, group)))
        .hasMessage("a group comes twice");
    assertThatThrownBy(() -> write(KeyType.STREAM, List.of(group, pending, pending)))
        .hasMessageContaining("pending twice");

    assertThat(redis.run("EXISTS k")).isEqualTo(Reply.ZERO);
  }

  @Test
  void theIdsOfAStreamMustAscend() {
    List<Element> entries = elements(KeyType.STREAM, 2, 0);

    assertThatThrownBy(() -> write(KeyType.STREAM, entries.reversed()))
        .hasMessage("the id 1-0 is not above 2-0");
    assertThatThrownBy(() ->
            write(
                KeyType.STREAM,
                entries,
                new StreamHeader(new Id(1, 0), 2, Id.MIN),
                Put.newBuilder()))
        .hasMessage("its last id 1-0 is below the entry 2-0");
  }

  @Test
  void aDamagedRootIsAnError() {
    Put.Builder put =
        Put.newBuilder().setKey(KEY).setType(ValueType.VALUE_TYPE_HASH).setValue(bytes("?"));
    send(new KvRequest.Write(Command.newBuilder().setPut(put)));

    assertThatThrownBy(() -> reader().next())
        .isInstanceOf(DumpException.class)
        .hasMessageContaining("damaged");
  }
}
