package dev.flotilla.kv;

import static dev.flotilla.kv.Commands.put;
import static dev.flotilla.kv.Commands.putFor;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.flotilla.common.operation.ValueLimits;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.kv.record.DataRecord;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.ValueType;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.proto.mvcc.v1.EventPage;
import dev.flotilla.proto.mvcc.v1.QueryResult;
import dev.flotilla.proto.mvcc.v1.ReadEvents;
import dev.flotilla.proto.mvcc.v1.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ChangeHistoryTest {
  private final KvReplica replica = KvReplica.owningAll();

  @AfterEach
  void close() {
    replica.close();
  }

  private QueryResult read(ReadEvents.Builder query) {
    byte[] bytes = Query.newBuilder().setEvents(query).build().toByteArray();
    try {
      return QueryResult.parseFrom(replica.machine.query(bytes, 0));
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError(e);
    }
  }

  private List<String> all(long from, String prefix) {
    List<String> events = new ArrayList<>();
    ReadEvents.Builder query =
        ReadEvents.newBuilder()
            .setRevision(from)
            .setKey(KeyInterval.firstOf(ByteString.copyFromUtf8(prefix)))
            .setRangeEnd(KeyInterval.afterPrefix(ByteString.copyFromUtf8(prefix)));
    while (true) {
      QueryResult result = read(query);
      assertThat(result.getStatus()).isEqualTo(Status.STATUS_OK);
      EventPage page = result.getEvents();
      for (Event event : page.getEventsList()) {
        events.add(
            event.getKv().getKey().toStringUtf8()
                + (event.getType() == Event.EventType.DELETE ? "-" : "+")
                + event.getKv().getVersion());
      }
      query.setRevision(page.getNextRevision()).setOffset(page.getNextOffset());
      if (page.getNextRevision() > result.getRevision()) {
        return events;
      }
    }
  }

  @Test
  void everyChangeIsThereOnceWithTheKeysRevision() {
    long from = replica.machine.applied().index() + 1;
    replica.apply(put("{t}a", "1"));
    replica.applyEntry(
        putFor("{t}b", "1", 100), Commands.delete("{t}a"), Commands.delete("{t}none"));
    replica.apply(Commands.touch("{t}b", 200, Commands.ALWAYS, true));
    replica.waitMillis(300);
    replica.apply(put("{t}b", "2"));
    replica.apply(putFor("{t}c", "1", 100));
    replica.tickAfter(100);
    assertThat(all(from, "{t}"))
        .containsExactly("{t}a+1", "{t}b+2", "{t}a-3", "{t}b-2", "{t}b+5", "{t}c+6", "{t}c-6");
    assertThat(all(from, "{t}a")).containsExactly("{t}a+1", "{t}a-3");
    assertThat(all(from + 1, "{t}a")).containsExactly("{t}a-3");
  }

  @Test
  void putEventsCarryTheExpiry() {
    long from = replica.machine.applied().index() + 1;
    String large = "x".repeat(3 << 20);
    replica.apply(put("lasting", "1"));
    replica.apply(putFor("small", "2", 60_000));
    long expiresAt = replica.machine.stats().clockMillis() + 60_000;
    ReadEvents.Builder query = ReadEvents.newBuilder().setKnowsTypes(true).setRevision(from);

    assertThat(read(query).getEvents().getEventsList())
        .extracting(
            event -> event.getKv().getValue().toStringUtf8(),
            Event::getExpiresAtMillis,
            Event::getExpiresInMillis,
            Event::getEvicted)
        .containsExactly(tuple("1", 0L, 0L, false), tuple("2", expiresAt, 60_000L, false));

    ChangeHistory history = new ChangeHistory(1_024, new LargeValues(0), _ -> null);
    history.begin(1);
    history.put(
        KeyCodec.dataKey(0, ByteString.copyFromUtf8("large")),
        DataRecord.of(
            1, 1, 1, 500, ValueType.VALUE_TYPE_STRING, null, ByteString.copyFromUtf8(large)),
        200);
    Event event = history.read(query.setRevision(1).build()).getEvents().getEvents(0);
    assertThat(event.getKv().getValue().size()).isEqualTo(large.length());
    assertThat(event.toBuilder().clearKv().build())
        .isEqualTo(Event.newBuilder().setExpiresAtMillis(500).setExpiresInMillis(300).build());
  }

  @Test
  void anEntryLargerThanAPageIsReadInParts() {
    long from = replica.machine.applied().index() + 1;
    replica.apply(put("first", "v"));
    replica.applyEntry(
        IntStream.range(0, 2_500).mapToObj(i -> put("{t}" + i, "v")).toArray(Command[]::new));
    EventPage page = read(ReadEvents.newBuilder().setRevision(from)).getEvents();
    assertThat(page.getEventsCount()).as("only whole entries").isEqualTo(1);
    assertThat(page.getNextOffset()).isZero();
    EventPage part = read(ReadEvents.newBuilder().setRevision(from + 1)).getEvents();
    assertThat(part.getEventsCount()).isEqualTo(1_000);
    assertThat(part.getNextOffset()).isEqualTo(1_000);
    assertThat(all(from, "{t}"))
        .containsExactlyElementsOf(
            IntStream.range(0, 2_500).mapToObj(i -> "{t}" + i + "+" + (i + 1)).toList());
  }

  @Test
  void aChangeLargerThanTheHistoryIsReportedAsMissed() {
    ChangeHistory small = new ChangeHistory(1_024, new LargeValues(0), _ -> null);
    byte[] key = KeyCodec.dataKey(0, ByteString.copyFromUtf8("k"));
    small.begin(1);
    small.put(key, 1, ByteString.copyFrom(new byte[1_024]));
    small.begin(2);
    small.remove(key, 2, ValueType.VALUE_TYPE_STRING);

    assertThat(small.read(ReadEvents.newBuilder().setRevision(1).build()).getStatus())
        .isEqualTo(Status.STATUS_COMPACTED);
    assertThat(
            small.read(ReadEvents.newBuilder().setRevision(2).build()).getEvents().getEventsList())
        .hasSize(1);
  }

  @Test
  void aLargeValueIsReadableFromAHistorySmallerThanTheValue() {
    ChangeHistory small = new ChangeHistory(256 << 10, new LargeValues(0), _ -> null);
    ByteString value = ByteString.copyFrom(new byte[1_000_000]);
    small.begin(1);
    small.put(KeyCodec.dataKey(0, ByteString.copyFromUtf8("k")), 1, value);

    assertThat(
            small.read(ReadEvents.newBuilder().setRevision(1).build()).getEvents().getEventsList())
        .singleElement()
        .matches(event -> event.getKv().getValue().equals(value));
  }

  @Test
  void theSmallestHistoryKeepsAnEntryWithSeveralMediumValues() {
    ChangeHistory smallest = new ChangeHistory(32 << 10, new LargeValues(0), _ -> null);
    smallest.begin(1);
    for (String key : List.of("a", "b", "c")) {
      ByteString value = ByteString.copyFrom(new byte[12_000]);
      smallest.put(KeyCodec.dataKey(0, ByteString.copyFromUtf8(key)), 1, value);
    }

    ReadEvents fromStart = ReadEvents.newBuilder().setRevision(1).build();
    assertThat(smallest.read(fromStart).getEvents().getEventsCount()).isEqualTo(3);
  }

  @Test
  void theWatchersOfALargeValueShareOneResultUntilTheNextEntry() {
    ReadEvents.Builder events =
        ReadEvents.newBuilder().setRevision(replica.machine.applied().index() + 1);
    byte[] query = Query.newBuilder().setEvents(events).build().toByteArray();
    replica.apply(put("large", "x".repeat(100_000)));

    byte[] first = replica.machine.query(query, 0);
    assertThat(replica.machine.query(query.clone(), 1) == first).isTrue();
    assertThat(read(events.clone().setOmitValues(true)).getSerializedSize()).isLessThan(100);

    replica.apply(put("small", "y"));
    assertThat(read(events).getEvents().getEventsCount()).isEqualTo(2);
  }

  @Test
  void largeValuesDisplaceOnlyEachOtherAndOnlyTheirReadersMissThem() {
    ChangeHistory small = new ChangeHistory(1_024, new LargeValues(0), _ -> null);
    ByteString largest = ByteString.copyFrom(new byte[ValueLimits.MAX_BYTES]);
    for (int index = 1; index <= 5; index++) {
      small.begin(index);
      ByteString key = ByteString.copyFromUtf8(index == 1 ? "small" : "large");
      small.put(KeyCodec.dataKey(0, key), index, index == 1 ? key : largest);
    }
    ReadEvents.Builder all = ReadEvents.newBuilder().setKnowsTypes(true);

    assertThat(small.read(all.setRevision(1).build()).getEvents().getNextRevision()).isEqualTo(2);
    QueryResult.Builder missed = small.read(all.setRevision(2).build());
    assertThat(missed.getStatus()).isEqualTo(Status.STATUS_COMPACTED);
    assertThat(missed.getCompactRevision()).isEqualTo(3);
    Event kept = small.read(all.setRevision(3).build()).getEvents().getEvents(0);
    assertThat(kept.getKv().getValue()).isEqualTo(largest);
    assertThat(kept.getExpired()).isFalse();

    all.setRevision(1);
    assertThat(small.read(all.clone().setOmitValues(true).build()).getEvents().getEventsCount())
        .isEqualTo(5);
    EventPage ofSmall =
        small.read(all.setKey(ByteString.copyFromUtf8("small")).build()).getEvents();
    assertThat(ofSmall.getNextRevision()).isEqualTo(6);
  }

  @Test
  void aResetClearsTheCompactionCausedByAnOversizedChange() {
    ChangeHistory small = new ChangeHistory(1_024, new LargeValues(0), _ -> null);
    small.begin(1);
    small.put(
        KeyCodec.dataKey(0, ByteString.copyFromUtf8("k")), 1, ByteString.copyFrom(new byte[1_024]));

    small.reset(0);

    assertThat(small.resultWithBounds().getCompactRevision()).isOne();
  }

  @Test
  void theHistoryIsBoundedAndReportsOlderRevisionsAsCompacted() {
    long from = replica.machine.applied().index() + 1;
    for (int i = 0; i < 10; i++) {
      replica.apply(put("large", "x".repeat(1 << 20)));
    }
    QueryResult lost = read(ReadEvents.newBuilder().setRevision(from));
    assertThat(lost.getStatus()).isEqualTo(Status.STATUS_COMPACTED);
    assertThat(all(lost.getCompactRevision(), "large")).hasSizeBetween(5, 8);
  }
}
