package dev.flotilla.redis.pubsub;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.redis.pubsub.MessageLog.Message;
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
  void smallAndLargeMessagesAreReadInOrder(String letters, boolean isSharded, int maxValueBytes) {
    List<Message> messages = new ArrayList<>();

    for (char letter : letters.toCharArray()) {
      ByteString text = ByteString.copyFromUtf8("" + letter);
      messages.add(new Message(CHANNEL, text, isSharded, Character.isUpperCase(letter)));
    }

    List<Event> events =
        MessageLog.writes(messages, maxValueBytes).stream().map(MessageLogTest::event).toList();

    assertThat(MessageLog.read(events)).map(MessageLog.Entry::messages).containsExactly(messages);
  }

  private static Event event(Command write) {
    Event.Builder event = Event.newBuilder().setType(Event.EventType.PUT);
    event.getKvBuilder().setKey(write.getPut().getKey()).setValue(write.getPut().getValue());
    return event.build();
  }
}
