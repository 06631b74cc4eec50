package dev.flotilla.balancer.watch;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.etcd.LocalKeyspace;
import dev.flotilla.balancer.etcd.ManualEnvironment;
import dev.flotilla.client.history.KeyWatch;
import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.WatchPosition;
import dev.flotilla.client.routing.request.MvccRequest;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.slot.SlotRange;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.kv.KvOptions;
import dev.flotilla.kv.KvStateMachine;
import dev.flotilla.kv.engine.InMemoryEngine;
import dev.flotilla.memory.MemoryPlan;
import dev.flotilla.memory.MemoryPool;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Delete;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.raft.env.SimulatedDisk;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class KeyWatchTest {
  private static final long SECOND = 1_000_000_000L;

  private final Map<Integer, LocalKeyspace> groups = Map.of(1, group(0), 2, group(1));
  private final ManualEnvironment world = new ManualEnvironment();
  private Consumer<MvccRequest> afterRequest = _ -> {};
  private final KeyFeeds feeds =
      new KeyFeeds(
          (request, options) -> {
            var answer = requireNonNull(groups.get(request.group())).execute(request, options);
            afterRequest.accept(request);
            return answer;
          },
          new FixedLayout(
              new Layout(
                  "test",
                  SlotTable.ofOwners(
                      IntStream.range(0, Slots.COUNT)
                          .mapToObj(slot -> 1 + 2 * slot / Slots.COUNT)
                          .toList(),
                      1),
                  Stream.of(1, 2)
                      .map(id ->
                          new GroupView(id, "g" + id, GroupKind.KV, null, 0, 8_192, List.of()))
                      .toList())),
          world.environment(1),
          world::execute,
          new MemoryPool(MemoryPlan.SMALLEST));

  private static LocalKeyspace group(int half) {
    int middle = Slots.COUNT / 2;
    return new LocalKeyspace(
        new KvStateMachine(
            new InMemoryEngine(new SimulatedDisk(), "state"),
            new KvOptions(1, List.of(new SlotRange(half * middle, half * middle + middle)))));
  }

  @AfterEach
  void close() {
    groups.values().forEach(LocalKeyspace::close);
  }

  private void send(String key, Command command) {
    int slot = Slots.of(ByteString.copyFromUtf8(key).toByteArray());
    requireNonNull(groups.get(1 + slot / (Slots.COUNT / 2))).command(command.toByteArray());
  }

  private void put(String key, String value, long ttlMillis) {
    send(
        key,
        Command.newBuilder()
            .setPut(
                Put.newBuilder()
                    .setKey(ByteString.copyFromUtf8(key))
                    .setValue(ByteString.copyFromUtf8(value))
                    .setTtlMillis(ttlMillis))
            .build());
  }

  private void delete(String key) {
    send(
        key,
        Command.newBuilder()
            .setDelete(Delete.newBuilder().setKey(ByteString.copyFromUtf8(key)))
            .build());
  }

  /** Records the state of a watch client that either receives each message whole or loses it. */
  private static final class Client implements KeyWatch.Listener {
    final List<String> seen = new ArrayList<>();
    Optional<WatchPosition> last = Optional.empty();
    boolean ready = true;
    boolean permitted = true;
    int missed;
    boolean ended;

    @Override
    public boolean isReady() {
      return ready;
    }

    @Override
    public boolean mayContinue() {
      return permitted;
    }

    @Override
    public void onChanges(List<Event> changes, WatchPosition position) {
      for (Event change : changes) {
        seen.add(
            change.getKv().getKey().toStringUtf8()
                + (change.getType() == Event.EventType.DELETE
                    ? " gone"
                    : "=" + change.getKv().getValue().toStringUtf8()));
      }
      last = Optional.of(position);
    }

    @Override
    public void onProgress(WatchPosition position) {
      last = Optional.of(position);
    }

    @Override
    public void onResumedAfterLoss(WatchPosition position) {
      missed++;
      last = Optional.of(position);
    }

    @Override
    public void onEnded() {
      ended = true;
    }

    List<String> of(String key) {
      return seen.stream().filter(change -> change.startsWith(key)).toList();
    }
  }

  private KeyWatch watch(String prefix, Client client) {
    KeyWatch watch =
        feeds.watch(
            KeyInterval.ofPrefix(ByteString.copyFromUtf8(prefix)),
            client.last.flatMap(position -> WatchPosition.parse(position.toString())),
            client);
    watch.start();
    world.run();
    return watch;
  }

  @Test
  void putsDeletesAndExpiryArriveInTheOrderOfEachKey() {
    Client client = new Client();
    put("a1", "before", 0);
    watch("a", client);
    put("a1", "x", 0);
    put("b1", "another", 0);
    delete("a1");
    put("a1", "short", 100);
    put("a2", "other", 0);
    world.run();
    groups.values().forEach(group -> group.pass(1_000));
    world.run();
    assertThat(client.of("a1")).containsExactly("a1=x", "a1 gone", "a1=short", "a1 gone");
    assertThat(client.of("a2")).containsExactly("a2=other");
    assertThat(client.of("b")).isEmpty();
  }

  @Test
  void aQuietWatchReportsAnAwaitedPositionAsSoonAsItHasReachedIt() {
    Client client = new Client();
    KeyWatch watch = watch("a", client);
    put("b1", "another", 0);
    Client later = new Client();
    watch("a", later);
    WatchPosition awaited = later.last.orElseThrow();
    world.pass(SECOND);
    assertThat(client.last.orElseThrow().hasReached(awaited)).isFalse();

    watch.reportAt(awaited);
    world.pass(SECOND);
    assertThat(client.last).contains(awaited);
  }

  @Test
  void aClientThatReconnectsAtAnyTimeMissesNothingAndGetsNothingTwice() {
    SplittableRandom random = new SplittableRandom(7);
    Client client = new Client();
    KeyWatch watch = watch("", client);
    List<String> written = new ArrayList<>();
    for (int i = 0; i < 2_000; i++) {
      String key = "k" + random.nextInt(10) + " ";
      put(key, "" + i, 0);
      written.add(key + "=" + i);
      switch (random.nextInt(40)) {
        case 0 -> {
          watch.close();
          world.run();
        }
        case 1 -> {
          watch.close();
          world.run();
          watch = watch("", client);
        }
        case 2 -> {
          client.ready = !client.ready;
          watch.resume();
        }
        case 3 -> world.pass(SECOND);
        default -> {}
      }
      if (random.nextBoolean()) {
        world.run();
      }
    }
    watch.close();
    client.ready = true;
    watch("", client);
    world.pass(SECOND);
    for (int i = 0; i < 10; i++) {
      String key = "k" + i + " ";
      assertThat(client.of(key))
          .isEqualTo(written.stream().filter(change -> change.startsWith(key)).toList());
    }
    assertThat(client.missed).isZero();
  }

  @Test
  void aClientThatReconnectsTooLateIsNotifiedOfMissedEvents() {
    Client client = new Client();
    watch("a", client).close();
    world.run();
    for (int i = 0; i < 9_000; i++) {
      put("a1", "x".repeat(1_000), 0);
    }
    watch("a", client);
    assertThat(client.missed).isEqualTo(1);
    assertThat(client.seen).isEmpty();
    put("a1", "new", 0);
    world.run();
    assertThat(client.seen).containsExactly("a1=new");
  }

  @Test
  void anUndeliveredMissedEventsNoticeIsSentAfterTheNextReconnect() {
    String inFirst = "{b}";
    String inSecond = "{a}";
    Client client = new Client();
    watch("", client).close();
    world.run();
    for (int i = 0; i < 9_000; i++) {
      put(inSecond, "x".repeat(1_000), 0);
    }
    LocalKeyspace second = requireNonNull(groups.get(2));
    afterRequest =
        request -> {
          if (request.group() == 2) {
            second.trouble(LocalKeyspace.Trouble.NO_LEADER);
          }
        };
    KeyWatch watch = watch("", client);
    put(inFirst, "new", 0);
    world.run();
    assertThat(client.seen).containsExactly(inFirst + "=new");
    assertThat(client.missed).isZero();
    watch.close();

    afterRequest = _ -> {};
    second.trouble(LocalKeyspace.Trouble.NONE);
    watch("", client);
    world.pass(SECOND);
    assertThat(client.missed).isEqualTo(1);
  }

  @Test
  void aWatchWithoutEventsStillAdvancesItsPosition() {
    Client client = new Client();
    watch("a", client);
    String first = client.last.orElseThrow().toString();
    put("b", "1", 0);
    put("c", "1", 0);
    world.pass(20 * SECOND);
    assertThat(client.seen).isEmpty();
    assertThat(client.last.orElseThrow().toString()).isNotEqualTo(first);
  }

  @Test
  void anIdleWatchEndsWithItsPermission() {
    Client client = new Client();
    watch("a", client);
    client.permitted = false;
    world.pass(10 * SECOND);
    assertThat(client.ended).isTrue();
  }

  @Test
  void allWatchesEndWithTheBalancer() {
    Client client = new Client();
    watch("a", client);
    feeds.close();
    world.run();
    assertThat(client.ended).isTrue();
    Client late = new Client();
    watch("a", late);
    assertThat(late.ended).isTrue();
  }

  @Test
  void onlyWellFormedPositionsAreParsed() {
    assertThat(WatchPosition.parse("1:5,20:77").orElseThrow()).hasToString("1:5,20:77");
    for (String text : List.of("", "1", "1:", "1:2,", "-1:2", "1:9999999999999999999", "a:b")) {
      assertThat(WatchPosition.parse(text)).as(text).isEmpty();
    }
  }
}
