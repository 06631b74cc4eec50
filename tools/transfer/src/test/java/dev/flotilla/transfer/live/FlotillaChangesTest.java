package dev.flotilla.transfer.live;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.client.history.KeyWatch;
import dev.flotilla.client.routing.WatchPosition;
import dev.flotilla.proto.mvcc.v1.Event;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class FlotillaChangesTest {
  @Test
  void aFlushRequiresAFullComparison() throws InterruptedException {
    ChangeBatch batch = batchAfter(Event.newBuilder().setNote(ByteString.EMPTY), "redis/0/");
    assertThat(batch.lossReason).isEqualTo("The source was flushed");
    assertThat(batch.hasWrites).isTrue();
    assertThat(batch.keys).isEmpty();
  }

  @Test
  void aLateDeletionOfAFlushedKeyIsNoWrite() throws InterruptedException {
    ChangeBatch batch = batchAfter(Event.newBuilder().setType(Event.EventType.DELETE), "redis/0/a");
    assertThat(batch.lossReason).isNull();
    assertThat(batch.hasWrites).isFalse();
    assertThat(batch.keys).hasSize(1);
  }

  private static ChangeBatch batchAfter(Event.Builder event, String key)
      throws InterruptedException {
    WatchPosition position = WatchPosition.parse("1:1").orElseThrow();
    List<KeyWatch.Listener> watches = new ArrayList<>();
    FlotillaChanges changes =
        new FlotillaChanges(
            _ -> position,
            (_, _, _, listener) -> {
              watches.add(listener);
              return () -> {};
            },
            new RedisScope(null, "", null));
    changes.subscribe(1 << 20);
    event.setFlushed(true).getKvBuilder().setKey(ByteString.copyFromUtf8(key));
    watches.getFirst().onChanges(List.of(event.build()), position);
    return changes.take(/* upToNow= */ false);
  }
}
