package dev.flotilla.redis.rdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.dump.Element;
import dev.flotilla.redis.engine.RedisFixture;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.stream.StreamHeader;
import dev.flotilla.redis.tree.TreeStream;
import dev.flotilla.redis.view.KeyType;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

class RdbFileReaderTest {
  private static final byte[] FILE = RecordedFiles.bytes("redis-7.0.rdb");

  static List<String> names() {
    return RecordedFiles.NAMES;
  }

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private static Element field(String name, String value) {
    return new Element.Field(bytes(name), bytes(value));
  }

  /**
   * Returns the elements without the fields that depend on the recording time or server version.
   */
  private static Collection<Element> comparable(RecordedFiles.Found found) {
    Stream<Element> elements =
        found.elements().stream()
            .map(element ->
                element instanceof Element.Consumer consumer
                    ? new Element.Consumer(consumer.group(), consumer.name(), 0, 0)
                    : element instanceof Element.Group group && found.elements().size() == 1
                        ? new Element.Group(group.group(), group.lastId(), 0)
                        : element);
    return found.type() == KeyType.LIST || found.type() == KeyType.STREAM
        ? elements.toList()
        : elements.collect(Collectors.toSet());
  }

  /** A file with these records and without a checksum. */
  private static byte[] file(String version, String hex) {
    return bytes(version).concat(ByteString.fromHex(hex + "ff0000000000000000")).toByteArray();
  }

  @ParameterizedTest
  @MethodSource("names")
  void aRecordedFileMatchesTheResultOfReplayingItsCommands(String name) {
    RedisFixture redis = new RedisFixture();
    RecordedFiles.commands().forEach(redis::run);
    Map<String, RecordedFiles.Found> keys = RecordedFiles.read(RecordedFiles.bytes(name));
    keys.keySet().removeIf(key -> !key.startsWith("0/"));

    assertThat(Reply.integer(keys.size())).isEqualTo(redis.run("DBSIZE"));
    keys.forEach((key, theirs) -> {
      String own = key.substring(2);
      RecordedFiles.Found ours =
          RecordedFiles.ofPayload(((Reply.Bulk) redis.call("DUMP", own)).value());
      assertThat(theirs.type()).as(key).isEqualTo(ours.type());
      assertThat(comparable(theirs)).as(key).isEqualTo(comparable(ours));
      assertThat(Reply.integer(theirs.expiry().orElse(-1)))
          .isEqualTo(redis.call("PEXPIRETIME", own));
      if (!name.equals("redis-6.2.rdb")) {
        assertThat(theirs.value()).as(key).isEqualTo(ours.value());
      }
    });
  }

  @ParameterizedTest
  @ValueSource(strings = {"redis-8.8.rdb", "valkey-9.1.rdb"})
  void fieldsThatHaveExpiredAreLeftOutAndTheOthersKeepTheirDeadlines(String name) {
    Map<String, RecordedFiles.Found> keys = RecordedFiles.read(RecordedFiles.bytes(name));

    Element later =
        new Element.Field(
            ByteString.copyFromUtf8("b"), ByteString.copyFromUtf8("2"), 5_000_000_000_000L);
    assertThat(keys.get("17/small").elements()).containsExactlyInAnyOrder(later, field("c", "3"));
    assertThat(keys.get("17/large").elements())
        .hasSize(4)
        .contains(later)
        .doesNotContain(field("a", "1"));
  }

  @Test
  void unsupportedRedis8TypesAreRejectedAndOtherKeysAreRead() {
    List<RdbFileReader.Content> others = new ArrayList<>();
    Map<String, RecordedFiles.Found> keys =
        RecordedFiles.read(RecordedFiles.bytes("redis-8.8.rdb"), RecordedFiles.LIMITS, others::add);

    assertThat(keys.get("17/array").value().rejectionReason()).contains("array");
    assertThat(keys.get("17/ring").value().rejectionReason()).contains("array");
    assertThat(keys.get("17/vectors").value().rejectionReason()).contains("vectorset", "module");
    assertThat(keys.get("17/once").elements()).hasSize(1);
    assertThat(keys.get("17/returned").elements().getLast())
        .isEqualTo(
            new Element.Pending(bytes("workers"), new TreeStream.Id(1, 0), ByteString.EMPTY, 0, 1));
    assertThat(((RdbFileReader.Library) others.getFirst()).source().toStringUtf8())
        .startsWith("#!lua name=billing");
  }

  @Test
  void aValueBeyondTheLimitsIsReportedAndTheNextKeysAreRead() {
    Map<String, RecordedFiles.Found> keys =
        RecordedFiles.read(FILE, new RdbLimits(100, 100), _ -> {});

    assertThat(keys.keySet()).isEqualTo(RecordedFiles.read(FILE).keySet());
    assertThat(
            keys.keySet().stream().filter(key -> keys.get(key).value().rejectionReason() != null))
        .containsExactly("0/jobs", "0/wide", "0/zeros", "17/returned");
    assertThat(keys.get("0/jobs").value().rejectionReason())
        .contains("more than 2 pending entries");
    assertThat(keys.get("0/wide").elements()).hasSize(3);
  }

  /** Hand-written, because no available server produces these encodings. */
  @ParameterizedTest
  @CsvSource({
    "zipmap,           09016b 09 0101610102 31 7878 ff",
    "template,         f2 05 01 0161 20016b 05 0131",
    "packed template,  f2 05 01 0161 1e016b 0b 0b000000 0200 0501 0101 ff",
    "inline names,     1f016b 01 01 0161 0131",
    "packed names,     1f016b 00 0a 0a000000 0100 816102 ff 0131",
    "packed values,    1d016b 01 01 0161 0b 0b000000 0200 0501 0101 ff",
    "metadata,         f3 01 6b6d6574 0205 00 04016b 01 0161 0131",
    "hints,            f4 010100 fb 0100 f8 05 fd 00000070 04016b 01 0161 c001"
  })
  void rareHashEncodingsAreRead(String form, String hex) {
    assertThat(RecordedFiles.read(file("REDIS0015", hex.replace(" ", ""))).get("0/k").elements())
        .as(form)
        .containsExactly(field("a", "1"));
  }

  @Test
  void legacyListAndSortedSetEncodingsAreRead() {
    Map<String, RecordedFiles.Found> keys =
        RecordedFiles.read(
            file("REDIS0006", "03017a020161fe016203312e35" + "0a016c0d0d0000000a000000010000f8ff"));

    assertThat(keys.get("0/z").elements())
        .containsExactly(
            new Element.Scored(bytes("a"), Double.POSITIVE_INFINITY),
            new Element.Scored(bytes("b"), 1.5));
    assertThat(keys.get("0/l").elements()).containsExactly(new Element.Value(bytes("7")));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          REDIS0O11 |                              | it does not begin with a version of Redis or Valkey, at byte 9
          REDIS0017 | 21016b                       | the type 33 is not known to this release, at byte 10
          REDIS0012 | 16016b                       | the type 22 is not known to this release, at byte 10
          VALKEY080 | 18016b                       | the type 24 is not known to this release, at byte 10
          VALKEY080 | f3                           | it was saved while slots moved to its node, so keys may be missing, at byte 10
          REDIS0010 | 01016b81ffffffffffffffff     | a length of 18446744073709551615 passes the end, at byte 21
          REDIS0010 | 00016b80ffffffff             | it is cut off, at byte 26
          REDIS0010 | 05016b010161000000000000f87f | a score is no number, at byte 23
          REDIS0010 | 0b016b0c020000000200000005000500 | the numbers of a set do not ascend, at byte 25
          REDIS0010 | 10016b090900000001000101ff   | a packed element is missing, at byte 22
          REDIS0015 | 1f016b02                     | the names of a hash have an unknown form, at byte 13
          REDIS0015 | 20016b05                     | a hash names a template that is missing, at byte 13
          """)
  void aMalformedFileIsRejectedWithTheErrorPosition(
      String version, @Nullable String hex, String message) {
    assertThatThrownBy(() -> RecordedFiles.read(file(version, hex == null ? "" : hex)))
        .isInstanceOf(RdbException.class)
        .hasMessage(message);
  }

  @Test
  void filesMayFollowEachOtherButCommandsMayNot() {
    ByteString one = ByteString.copyFrom(FILE);
    ByteString other = ByteString.copyFrom(RecordedFiles.bytes("redis-8.8.rdb"));
    Set<String> keys = RecordedFiles.read(FILE).keySet();

    assertThat(RecordedFiles.read(one.concat(other).toByteArray())).containsKey("17/array");
    for (String end : List.of("\r\n", "0123456789abcdef".repeat(3).substring(8))) {
      assertThat(RecordedFiles.read(one.concat(bytes(end)).toByteArray()).keySet()).isEqualTo(keys);
    }
    assertThatThrownBy(
            () -> RecordedFiles.read(one.concat(bytes("*1\r\n$5\r\nMULTI\r\n")).toByteArray()))
        .hasMessageContaining("append-only file");
  }

  @ParameterizedTest
  @CsvSource({"REDIS, 3, 3", "REDIS, -1, -1", "VALKEY, 3, 3", "REDIS_7, 3, 5"})
  void aConsumerKeepsItsActiveTimeExceptForRedis7(RdbDialect dialect, long active, long expected) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    RdbFileWriter file = new RdbFileWriter(out, dialect);
    try (RdbValueWriter value =
        new RdbValueWriter(KeyType.STREAM, dialect, RecordedFiles.LIMITS, null)) {
      value.add(new Element.Group(bytes("g"), TreeStream.Id.MIN, 0));
      value.add(new Element.Consumer(bytes("g"), bytes("c"), 5, active));
      file.writeKey(
          0, bytes("k"), 0, value, new StreamHeader(TreeStream.Id.MIN, 0, TreeStream.Id.MIN));
    }
    file.finish();

    assertThat(RecordedFiles.read(out.toByteArray()).get("0/k").elements().getLast())
        .isEqualTo(new Element.Consumer(bytes("g"), bytes("c"), 5, expected));
  }

  @Test
  void theDumpOfAStreamWithConsumersHasTheTypeOfRedis7() {
    RedisFixture redis = new RedisFixture();
    redis.run("XGROUP CREATE s g 0 MKSTREAM");
    redis.run("XGROUP CREATECONSUMER s g c");

    assertThat((int) ((Reply.Bulk) redis.call("DUMP", "s")).value().byteAt(0)).isEqualTo(19);
  }

  /** A value of more than 4 MiB spills to a temporary file, and so do a group's pending entries. */
  @Test
  void whatIsWrittenIsRead(@TempDir Path temp) {
    List<Element> elements = new ArrayList<>();
    for (int i = 1; i <= 6; i++) {
      Element.Field wide = new Element.Field(bytes("f"), ByteString.copyFrom(new byte[1 << 20]));
      elements.add(new Element.Entry(new TreeStream.Id(i, 0), List.of(wide)));
    }
    elements.add(new Element.Group(bytes("g"), new TreeStream.Id(3, 0), -1));
    elements.add(new Element.Consumer(bytes("g"), bytes("c"), 5, 5));
    for (int i = 1; i <= 200_000; i++) {
      elements.add(new Element.Pending(bytes("g"), new TreeStream.Id(0, i), bytes("c"), i, 1));
    }
    StreamHeader header = new StreamHeader(new TreeStream.Id(9, 9), 77, new TreeStream.Id(8, 0));
    RdbLimits limits = new RdbLimits(1 << 20, 16 << 20);
    List<SeekableByteChannel> opened = new ArrayList<>();
    Supplier<SeekableByteChannel> files =
        () -> {
          try {
            Path path = Files.createTempFile(temp, "", "");
            opened.add(
                Files.newByteChannel(path, StandardOpenOption.READ, StandardOpenOption.WRITE));
            return opened.getLast();
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        };
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    RdbFileWriter file = new RdbFileWriter(out);
    try (RdbValueWriter value =
        new RdbValueWriter(KeyType.STREAM, RdbDialect.REDIS, limits, files)) {
      elements.forEach(value::add);
      file.writeKey(3, bytes("k"), 1234, value, header);
    }
    file.finish();

    RecordedFiles.Found found = RecordedFiles.read(out.toByteArray(), limits, _ -> {}).get("3/k");
    assertThat(found.elements().equals(elements)).isTrue();
    assertThat(found.value().header()).isEqualTo(header);
    assertThat(found.expiry()).hasValue(1234);
    assertThat(opened).hasSize(3).noneMatch(SeekableByteChannel::isOpen);
  }
}
