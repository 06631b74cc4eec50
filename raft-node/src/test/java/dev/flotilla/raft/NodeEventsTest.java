package dev.flotilla.raft;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.admin.v1.EventKind;
import dev.flotilla.proto.admin.v1.MassDeletion;
import dev.flotilla.proto.admin.v1.NodeEvent;
import dev.flotilla.raft.env.Clock;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class NodeEventsTest {
  private long wallMillis = 1_000;
  private final NodeEvents events =
      new NodeEvents(
          new Clock() {
            @Override
            public long nanoTime() {
              return 0;
            }

            @Override
            public long wallMillis() {
              return wallMillis;
            }
          });

  private void publish(String text) {
    events.publish(EventKind.EVENT_KIND_STARTED, text);
  }

  @Test
  void eventsAreNumberedAndOnlyThoseAfterAGivenNumberAreReturned() {
    publish("one");
    wallMillis = 2_000;
    publish("two");
    List<NodeEvent> all = events.after(0);
    assertThat(all).extracting(NodeEvent::getText).containsExactly("one", "two");
    assertThat(all).extracting(NodeEvent::getAtMillis).containsExactly(1_000L, 2_000L);
    assertThat(events.after(all.getFirst().getNumber()))
        .extracting(NodeEvent::getText)
        .containsExactly("two");
    assertThat(events.after(all.getLast().getNumber())).isEmpty();
  }

  @Test
  void eventNumbersKeepRisingAfterARestart() {
    publish("before");
    long last = events.after(0).getLast().getNumber();
    NodeEvents later =
        new NodeEvents(
            new Clock() {
              @Override
              public long nanoTime() {
                return 0;
              }

              @Override
              public long wallMillis() {
                return 1_001;
              }
            });
    later.publish(EventKind.EVENT_KIND_STARTED, "after");
    assertThat(later.after(last)).hasSize(1);
  }

  @Test
  void theOldestEventsAreEvictedBeyondTheLimit() {
    for (int i = 0; i < NodeEvents.MAX_EVENTS + 10; i++) {
      publish("event " + i);
    }
    assertThat(events.after(0)).hasSize(NodeEvents.MAX_EVENTS);
    assertThat(events.after(0).getFirst().getText()).isEqualTo("event 10");
  }

  @Test
  void aListenerReceivesPastAndFutureEvents() {
    publish("before");
    List<String> heard = new ArrayList<>();
    events.follow(event -> heard.add(event.getText()));
    publish("after");
    assertThat(heard).containsExactly("before", "after");
  }

  @Test
  void routineDeletionsEvictNothingElseAndOnlyTheListenerLearnsTheirKeys() {
    List<String> logged = new ArrayList<>();
    events.follow(event -> logged.add(event.getText()));
    publish("started");
    MassDeletion.Builder deletion = MassDeletion.newBuilder().setCaller("ann").setAtMillis(5);
    events.addDeletion(deletion.setOperation("FLUSHALL").build());
    deletion.setOperation("a delete").setKey(ByteString.copyFromUtf8("secret"));
    for (int i = 0; i < NodeEvents.MAX_EVENTS; i++) {
      events.addDeletion(deletion.build());
    }

    assertThat(events.after(0))
        .extracting(NodeEvent::getText)
        .hasSize(2 + NodeEvents.MAX_DELETION_EVENTS)
        .startsWith("started", "ann began FLUSHALL", "ann began a delete");
    assertThat(events.after(0).getLast().getAtMillis()).isEqualTo(5);
    assertThat(logged.getLast()).contains("secret");
  }
}
