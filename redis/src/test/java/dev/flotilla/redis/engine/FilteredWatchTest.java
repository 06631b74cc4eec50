package dev.flotilla.redis.engine;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.client.history.DirectFeeds;
import dev.flotilla.client.history.EventFilter;
import dev.flotilla.client.history.KeyWatch;
import dev.flotilla.client.history.KeyWatches;
import dev.flotilla.client.history.TaskLoop;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.WatchPosition;
import dev.flotilla.client.routing.call.Router;
import dev.flotilla.common.operation.ValueTypes;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.proto.kv.v1.ValueType;
import dev.flotilla.proto.mvcc.v1.Event;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Tests which changes made by Redis commands pass a watch's event filter. */
class FilteredWatchTest {
  private final RedisFixture redis = new RedisFixture();

  private List<String> watch(EventFilter filter) {
    List<String> seen = new ArrayList<>();
    Router router = redis.balancer().router;
    TaskLoop loop =
        new TaskLoop(redis.loop, new RouterEnvironment(redis.loop, redis.loop, new Random(1)));
    new KeyWatches(
            router,
            router,
            new DirectFeeds(router, loop, CallOptions.DEFAULT),
            loop,
            CallOptions.DEFAULT)
        .watch(
            KeyInterval.ofPrefix(ByteString.copyFromUtf8("redis/")),
            Optional.empty(),
            filter,
            new Recorder(seen))
        .start();
    redis.advance(Duration.ZERO);
    return seen;
  }

  private record Recorder(List<String> seen) implements KeyWatch.Listener {
    @Override
    public boolean isReady() {
      return true;
    }

    @Override
    public void onChanges(List<Event> changes, WatchPosition position) {
      for (Event change : changes) {
        String type = ValueTypes.name(ValueTypes.of(change.getValueType()));
        String verb = change.getExpired() ? "EXPIRE" : change.getType().name();
        seen.add((verb + " " + type + " " + change.getKv().getValue().toStringUtf8()).strip());
      }
    }

    @Override
    public void onProgress(WatchPosition position) {}

    @Override
    public void onResumedAfterLoss(WatchPosition position) {
      seen.add("missed");
    }

    @Override
    public void onEnded() {
      seen.add("ended");
    }
  }

  @Test
  void eachFilterGetsOnlyItsEvents() {
    List<String> all = watch(EventFilter.NONE);
    List<String> lists = watch(EventFilter.ofTypes(ValueType.VALUE_TYPE_LIST));
    List<String> removals = watch(EventFilter.REMOVALS);

    List.of("SET {a}s v PX 10", "HSET {a}h f v", "RPUSH {a}l e", "DEL {a}l").forEach(redis::run);
    redis.advance(Duration.ofSeconds(1));
    redis.advance(Duration.ofSeconds(1));

    assertThat(all)
        .containsExactly("PUT string v", "PUT hash", "PUT list", "DELETE list", "EXPIRE string");
    assertThat(lists).containsExactly("PUT list", "DELETE list");
    assertThat(removals).containsExactly("DELETE list", "EXPIRE string");
  }
}
