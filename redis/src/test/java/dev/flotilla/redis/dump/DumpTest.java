package dev.flotilla.redis.dump;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.kv.v1.ValueType;
import dev.flotilla.proto.level.Levels;
import dev.flotilla.redis.engine.RedisFixture;
import dev.flotilla.redis.engine.ReplyText;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.stream.StreamHeader;
import dev.flotilla.redis.tree.TreeStream.Id;
import dev.flotilla.redis.view.KeyType;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Collections in pieces, beside the commands of a real engine. */
class DumpTest {
  private static final ByteString KEY = bytes("redis/0/k");

  private final RedisFixture redis = new RedisFixture();
  private Runnable beforeRequest = () -> {};

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private KvAnswer send(KvRequest request) {
    beforeRequest.run();
    CompletableFuture<KvAnswer> answer =
        redis.balancer().router.execute(request, CallOptions.DEFAULT);
    redis.loop.runUntil(answer::isDone);
    return answer.join();
  }

  private CollectionWriter writer(KeyType type, long expiresAtMillis, boolean ifAbsent) {
    return new CollectionWriter(
        this::send, new Random(7), KEY, type, expiresAtMillis, ifAbsent, Levels.NEWEST);
  }

  private CollectionReader reader() {
    return CollectionReader.open(this::send, KEY, send(CollectionReader.request(KEY)))
        .orElseThrow();
  }

  private static List<Element> rest(CollectionReader reader) {
    List<Element> all = new ArrayList<>();
    do {
      List<Element> piece = reader.next();
      assertThat(Element.firstPiece(piece)).isEqualTo(piece.size());
      all.addAll(piece);
    } while (reader.hasMore());
    return all;
  }

  private static Element element(KeyType type, int number, int size) {
    ByteString name = bytes("element " + number).concat(ByteString.copyFrom(new byte[] {-1}));
    ByteString padding = ByteString.copyFrom(new byte[size]);
    return switch (type) {
      case STRING, LIST, SET, UNKNOWN -> new Element.Value(name.concat(padding));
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
  void whatIsWrittenInPiecesIsWhatCommandsAndAReaderSee(KeyType type, String length) {
    List<Element> all = elements(type, 2_300, 0);
    CollectionWriter writer = writer(type, redis.now() + 60_000, false);
    assertThat(writer.append(all.subList(0, 1_200), null)).isTrue();
    assertThat(writer.append(all.subList(1_200, 2_300), null)).isTrue();

    assertThat(redis.call(length, "k")).isEqualTo(Reply.integer(2_300));
    assertThat(redis.run("TTL k")).isEqualTo(Reply.integer(60));
    assertSame(type, rest(reader()), all);
  }

  @Test
  void manyPiecesAtOnceWriteEachPageAboutOnce() {
    List<Element> all = elements(KeyType.SET, 10_000, 200);
    int[] edits = {0};
    Function<KvRequest, KvAnswer> counting =
        request -> {
          edits[0] += ((KvRequest.Txn) request).ops().getFirst().getPut().getEditsCount();
          return send(request);
        };
    new CollectionWriter(counting, new Random(7), KEY, KeyType.SET, 0, false, Levels.NEWEST)
        .append(all, null);

    assertThat((long) edits[0]).isLessThan(redis.storedParts() * 3 / 2);
    assertSame(KeyType.SET, rest(reader()), all);
  }

  @ParameterizedTest
  @EnumSource(names = {"LIST", "SET", "HASH", "ZSET", "STREAM"})
  void pagesByRankHaveEveryElementAndReadOnlyTheirOwnParts(KeyType type) {
    List<Element> all = elements(type, 600, 100);
    writer(type, 0, false).append(all, null);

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

    assertThat(writer(type, 0, false).whole(all, null, 0)).isEmpty();
    assertThat(writer(type, 0, false).append(all, null)).isTrue();
    assertSame(type, rest(reader()), all);
  }

  @Test
  void aPieceThatOnlyRepeatsMembersLeavesTheSetAsItIs() {
    List<Element> all = elements(KeyType.SET, 500, 0);
    CollectionWriter writer = writer(KeyType.SET, 0, false);
    writer.append(all, null);

    assertThat(writer.append(all, null)).isTrue();
    assertSame(KeyType.SET, rest(reader()), all);
  }

  @ParameterizedTest
  @CsvSource({
    "SET, SADD k %d",
    "ZSET, ZADD k 1 %d",
    "STREAM, XADD k 9999-%d f v",
    "LIST, RPUSH k %d"
  })
  void aWriterBeforeEveryRequestCostsNoElement(KeyType type, String command) {
    List<Element> all = elements(type, 2_300, 100);
    writer(type, 0, false).append(all, null);
    int[] number = {0};
    beforeRequest = () -> redis.run(command.formatted(++number[0]));

    List<Element> read = rest(reader());

    assertThat(number[0]).isGreaterThan(3);
    assertThat(Set.copyOf(read)).hasSameSizeAs(read);
    assertThat(Set.copyOf(read).containsAll(all)).isTrue();
  }

  @Test
  void aListWhoseElementsHaveMovedSaysSo() {
    writer(KeyType.LIST, 0, false).append(elements(KeyType.LIST, 3_500, 0), null);
    CollectionReader reader = reader();
    reader.next();
    assertThat(reader.hasShifted()).isFalse();
    redis.run("LPOP k");
    redis.run("RPOP k");

    rest(reader);

    assertThat(reader.hasShifted()).isTrue();
  }

  @Test
  void aCollectionThatIsReplacedByAStringEnds() {
    writer(KeyType.SET, 0, false).append(elements(KeyType.SET, 3_500, 0), null);
    CollectionReader reader = reader();
    reader.next();
    redis.run("SET k v");

    assertThat(rest(reader)).hasSizeBetween(1, 2_499);
  }

  @Test
  void aWriterStopsAtAKeyThatExistsOrHasChanged() {
    List<Element> some = elements(KeyType.LIST, 2, 0);
    CollectionWriter first = writer(KeyType.LIST, 0, true);
    assertThat(first.append(some, null)).isTrue();
    redis.run("RPUSH k other");

    assertThat(first.append(some, null)).isFalse();
    assertThat(first.discard()).isFalse();
    assertThat(writer(KeyType.LIST, 0, true).append(some, null)).isFalse();
    assertThat(redis.run("LLEN k")).isEqualTo(Reply.integer(3));
  }

  @Test
  void aDiscardedCollectionLeavesNoPart() {
    CollectionWriter writer = writer(KeyType.SET, 0, false);
    writer.append(elements(KeyType.SET, 500, 0), null);
    assertThat(redis.storedParts()).isPositive();

    assertThat(writer.discard()).isTrue();
    assertThat(redis.storedParts()).isZero();
  }

  @Test
  void anEmptyStreamKeepsItsLastId() {
    redis.run("XADD k 7-1 f v");
    redis.run("XDEL k 7-1");
    CollectionReader reader = reader();
    assertThat(rest(reader)).isEmpty();
    redis.run("DEL k");

    send(writer(KeyType.STREAM, 0, false).whole(List.of(), reader.header(), 0).orElseThrow());

    assertThat(reader().header()).isEqualTo(new StreamHeader(new Id(7, 1), 1, new Id(7, 1)));
    assertThat(redis.run("XADD k 7-* f v")).isEqualTo(Reply.bulk("7-2"));
  }

  /** Groups with more consumers and pending entries than a piece has, and one with none. */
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
  void groupsFollowAStreamsEntries() {
    List<Element> all = streamWithGroups();
    assertThat(writer(KeyType.STREAM, 0, false).append(all, null)).isTrue();

    CollectionReader reader = reader();
    assertThat(reader.groups()).isEqualTo(2);
    assertSame(KeyType.STREAM, rest(reader), all);
    assertThat(ReplyText.of(redis.run("XINFO GROUPS k")))
        .contains("consumers, :1100, pending, :1400, last-delivered-id, 1400-0", "lag, :100]");
  }

  @Test
  void aGroupThatWorksWhileItIsReadEndsWithTheEntriesOfTheCopy() {
    writer(KeyType.STREAM, 0, false).append(streamWithGroups(), null);
    CollectionReader reader = reader();
    redis.run("XADD k 9999 f v");
    redis.run("XREADGROUP GROUP \"\" c0000 STREAMS k >");

    List<Element> read = rest(reader);

    assertThat(read.contains(new Element.Group(bytes(""), new Id(1_500, 0), 1_500))).isTrue();
    assertThat(read.stream().filter(Element.Pending.class::isInstance).count()).isEqualTo(1_500);
  }

  @Test
  void wrongGroupsAndThoseBelowTheirLevelAreNotWritten() {
    Element group = new Element.Group(bytes("g"), Id.MIN, -1);
    Element pending = new Element.Pending(bytes("g"), new Id(1, 0), bytes("c"), 0, 1);
    CollectionWriter writer = writer(KeyType.STREAM, 0, false);
    CollectionWriter old =
        new CollectionWriter(this::send, new Random(7), KEY, KeyType.STREAM, 0, false, Levels.V0_4);

    assertThatThrownBy(() -> writer.append(List.of(pending), null))
        .hasMessageContaining("before its group");
    assertThatThrownBy(() -> writer.append(List.of(group, group), null))
        .hasMessage("a group comes twice");
    assertThatThrownBy(() -> writer.append(List.of(group, pending, pending), null))
        .hasMessageContaining("pending twice");
    assertThatThrownBy(() -> old.whole(List.of(group), null, 0)).hasMessageContaining("level 6");
    assertThat(redis.run("EXISTS k")).isEqualTo(Reply.ZERO);
  }

  @Test
  void theIdsOfAStreamMustAscend() {
    List<Element> entries = elements(KeyType.STREAM, 2, 0);
    CollectionWriter writer = writer(KeyType.STREAM, 0, false);

    assertThatThrownBy(() -> writer.append(entries.reversed(), null))
        .hasMessage("the id 1-0 is not above 2-0");
    assertThatThrownBy(() -> writer.append(entries, new StreamHeader(new Id(1, 0), 2, Id.MIN)))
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
