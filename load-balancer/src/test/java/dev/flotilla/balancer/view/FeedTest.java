package dev.flotilla.balancer.view;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.control.cluster.ClusterEvent;
import dev.flotilla.control.cluster.ClusterEvent.Kind;
import dev.flotilla.control.cluster.ClusterEvent.Severity;
import org.junit.jupiter.api.Test;

final class FeedTest {
  private final Feed feed = new Feed();

  private static ClusterEvent event(Kind kind, String node, long atMillis, String text) {
    return new ClusterEvent(atMillis, kind, Severity.INFO, "g1", node, 3, text);
  }

  @Test
  void itemsAreNumberedAndOnlyThoseAfterAGivenIdAreReturned() {
    feed.add(event(Kind.LEADER, "n1", 1, "n1 leads"));
    feed.add(event(Kind.LEADER, "n2", 2, "n2 leads"));
    assertThat(feed.after(0)).extracting(Feed.Item::id).containsExactly(1L, 2L);
    assertThat(feed.after(1)).extracting(item -> item.event().text()).containsExactly("n2 leads");
    assertThat(feed.after(2)).isEmpty();
  }

  @Test
  void anIdFromBeforeARestartReturnsAllItems() {
    feed.add(event(Kind.LEADER, "n1", 1, "n1 leads"));
    assertThat(feed.after(77)).hasSize(1);
  }

  @Test
  void theSameMembershipEventFromSeveralNodesIsDeduplicated() {
    assertThat(feed.add(event(Kind.MEMBERS, "n1", 1, "the members are n1 n2"))).isTrue();
    assertThat(feed.add(event(Kind.MEMBERS, "n2", 5, "the members are n1 n2"))).isFalse();
    assertThat(feed.add(event(Kind.MEMBERS, "n2", 6, "the members are n1"))).isTrue();
  }

  @Test
  void theOldestItemsAreEvictedBeyondTheLimit() {
    for (int i = 0; i < Feed.MAX_ITEMS + 50; i++) {
      feed.add(event(Kind.ELECTION, "n1", i, "n1 asks"));
    }
    assertThat(feed.after(0)).hasSize(Feed.MAX_ITEMS);
    assertThat(feed.after(0).getFirst().id()).isEqualTo(51);
    // An evicted event no longer counts as a duplicate.
    assertThat(feed.add(event(Kind.ELECTION, "n1", 0, "n1 asks"))).isTrue();
  }

  @Test
  void routineDeletionsEvictNeitherAFlushNorOtherEvents() {
    feed.add(event(Kind.LEADER, "n1", 1, "n1 leads"));
    feed.add(new ClusterEvent(2, Kind.MASS_DELETION, Severity.WARN, null, null, 0, "flush"));
    for (int i = 0; i < Feed.MAX_ITEMS; i++) {
      feed.add(event(Kind.MASS_DELETION, "n1", i, "prefix"));
    }

    assertThat(feed.after(0))
        .extracting(item -> item.event().text())
        .hasSize(2 + Feed.MAX_DELETIONS)
        .startsWith("n1 leads", "flush");
  }
}
