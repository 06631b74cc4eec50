package dev.flotilla.kv;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.proto.mvcc.v1.EventPage;
import dev.flotilla.proto.mvcc.v1.ReadEvents;
import org.junit.jupiter.api.Test;

class RecentWatchesTest {
  private final RecentWatches watches = new RecentWatches();

  private void send(Event.EventType type, String from, String to) {
    watches.recordDeliveredEvents(
        ReadEvents.newBuilder().setKey(Commands.utf8(from)).setRangeEnd(Commands.utf8(to)).build(),
        EventPage.newBuilder().addEvents(Event.newBuilder().setType(type)).build(),
        0);
  }

  private int messages(String prefix, long nowMillis) {
    return watches.watchMessagesPerDelete(KeyInterval.ofPrefix(Commands.utf8(prefix)), nowMillis);
  }

  @Test
  void aWatchCountsInItsRangeUntilItFallsSilent() {
    send(Event.EventType.DELETE, "a", "b");

    assertThat(messages("b", 0)).isZero();
    assertThat(messages("a/", 30_000)).isEqualTo(1);
    assertThat(messages("a/", 30_001)).isZero();
  }

  @Test
  void watchesOfOneKeyOrWithoutDeletesDoNotCount() {
    send(Event.EventType.DELETE, "a", "");
    send(Event.EventType.PUT, "a", "b");

    assertThat(messages("a", 0)).isZero();
  }
}
