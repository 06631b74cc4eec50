package dev.flotilla.redis.pubsub;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.redis.pubsub.MessageLog.Message;
import dev.flotilla.redis.syntax.PackedStrings;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class MessageLogTest {
  private static final ByteString CHANNEL = ByteString.copyFromUtf8("c");

  /** Each letter is a message, and a capital one is large. */
  @ParameterizedTest
  @CsvSource({
    "aBcDE, false, 9000",
    "aBcDE, false, 5",
    "A, false, 9000",
    "ab, false, 9000",
    "AbCd, true, 9000",
    "A, true, 9000"
  })
  void earlierBalancersGetTheSmallMessagesBesideALargeOne(
      String letters, boolean isSharded, int maxValueBytes) {
    List<Message> messages = new ArrayList<>();
    List<ByteString> small = new ArrayList<>();
    for (char letter : letters.toCharArray()) {
      ByteString text = ByteString.copyFromUtf8("" + letter);
      messages.add(new Message(CHANNEL, text, isSharded, Character.isUpperCase(letter)));
      small.addAll(Character.isUpperCase(letter) ? List.of() : List.of(CHANNEL, text));
    }

    List<Event> events =
        MessageLog.writes(messages, maxValueBytes).stream().map(MessageLogTest::event).toList();

    assertThat(MessageLog.read(events)).map(MessageLog.Entry::messages).containsExactly(messages);
    assertThat(deliveredByEarlierRelease(events, isSharded)).isEqualTo(small);
  }

  private static Event event(Command write) {
    Event.Builder event = Event.newBuilder().setType(Event.EventType.PUT);
    event.getKvBuilder().setKey(write.getPut().getKey()).setValue(write.getPut().getValue());
    return event.build();
  }

  /** Returns the channels and texts that a balancer of 0.6.0 could pass to a subscriber. */
  private static List<ByteString> deliveredByEarlierRelease(List<Event> events, boolean isSharded) {
    ByteString packed = ByteString.EMPTY;
    for (int i = 0; i < events.size(); i++) {
      if (events.get(i).getKv().getKey().toStringUtf8().endsWith("#" + i)) {
        packed = packed.concat(events.get(i).getKv().getValue());
      }
    }
    List<ByteString> strings = PackedStrings.unpack(packed);
    List<ByteString> delivered = new ArrayList<>();
    for (int i = 0; strings.size() % 2 == 0 && i < strings.size(); i += 2) {
      // A pattern can match a channel of any length, but sharded channels have no patterns.
      if (!isSharded || strings.get(i).size() <= Topic.MAX_NAME_BYTES) {
        delivered.addAll(strings.subList(i, i + 2));
      }
    }
    return delivered;
  }
}
