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
    WatchPosition position = WatchPosition.parse("1:1").orElseThrow();
    List<KeyWatch.Listener> watches = new ArrayList<>();
    FlotillaChanges changes =
        new FlotillaChanges(
            _ -> position,
            (_, _, _, listener) -> {
              watches.add(listener);
              return () -> {};
            },
            /* reportsExpiryChanges= */ true,
            new RedisScope(null, "", null));
    changes.subscribe(1 << 20);
    Event.Builder flush = Event.newBuilder().setFlushed(true);
    flush.getKvBuilder().setKey(ByteString.copyFromUtf8("redis/0/"));

    watches.getFirst().onChanges(List.of(flush.build()), position);

    ChangeBatch batch = changes.take(/* upToNow= */ false);
    assertThat(batch.lossReason).isEqualTo("The source was flushed");
    assertThat(batch.hasWrites).isTrue();
    assertThat(batch.keys).isEmpty();
  }
}
