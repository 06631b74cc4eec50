package dev.flotilla.simulation.workload;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.client.v1.Request;
import dev.flotilla.simulation.check.MvccCommandChecker;
import dev.flotilla.simulation.model.MvccModel;
import dev.flotilla.simulation.model.MvccRequests;
import dev.flotilla.simulation.model.RandomMvccRequests;
import dev.flotilla.simulation.world.Balancer;
import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.UnaryOperator;

/**
 * The simulated clients and watchers of the etcd-compatible MVCC store. Each uses a single group,
 * and is checked against a reference model of it. A run ends with a final read of all keys.
 */
public final class MvccWorkload extends Workload {
  private static final int WATCHERS = 2;

  private final Map<Integer, MvccCommandChecker> checkers = new TreeMap<>();
  private final List<MvccClient> clients = new ArrayList<>();
  private final Map<Integer, MvccClient> finalReaders = new TreeMap<>();

  /** The revision that each group's watchers must reach by the end of the run. */
  private final Map<Integer, Long> finalRevisions = new TreeMap<>();

  public MvccWorkload(World world, WorkloadPlan plan, List<Integer> groups) {
    super(world);
    groups.forEach(group -> checkers.put(group, new MvccCommandChecker(group, world.coverage())));
    // The highest log index and revision acknowledged to any client, by group.
    Map<Integer, MvccClient.HighWatermark> watermarks = new TreeMap<>();
    for (int i = 0; i < plan.clients() + groups.size(); i++) {
      int group = groups.get(i % groups.size());
      MvccClient client =
          new MvccClient(
              world,
              group,
              plan,
              checker(group).model(),
              watermarks.computeIfAbsent(group, _ -> new MvccClient.HighWatermark()),
              world.randomStream(9_000 + i, /* sequence= */ 1));
      if (i < plan.clients()) {
        clients.add(client);
      } else {
        finalReaders.put(group, client);
      }
    }
    for (int group : groups) {
      SplittableRandom random = world.randomStream(9_500 + group, /* sequence= */ 1);
      RandomMvccRequests generator = new RandomMvccRequests(random);
      for (int i = 0; i < WATCHERS; i++) {
        SplittableRandom watcherRandom = random.split();
        ByteString key = i == 0 ? ByteString.EMPTY : generator.key();
        ByteString rangeEnd = i == 0 ? ByteString.EMPTY : MvccRequests.ALL;
        GroupWatcher.Expectation expected = expectation(checker(group).model(), key, rangeEnd);
        watchers.add(new GroupWatcher(world, group, expected, watcherRandom, key, rangeEnd));
      }
    }
  }

  /**
   * Expects a watcher to receive exactly the model's events, and to find only those revisions
   * compacted that the model has compacted.
   */
  private static GroupWatcher.Expectation expectation(
      MvccModel model, ByteString key, ByteString rangeEnd) {
    return new GroupWatcher.Expectation(
        (from, next) -> model.events(from, next, key, rangeEnd),
        // No field of a received event is removed before the comparison.
        UnaryOperator.identity(),
        revision -> revision < model.compacted(),
        // These marks record that the run covered a long poll for new events, and a watcher whose
        // next revision was compacted.
        CoverageMark.NEWS_AWAITED,
        CoverageMark.WATCH_OUTRUN_BY_COMPACTION);
  }

  @Override
  public MvccCommandChecker checker(int group) {
    return Objects.requireNonNull(checkers.get(group));
  }

  @Override
  List<MvccClient> clients() {
    return clients;
  }

  @Override
  public void beginFinalRead() {
    super.beginFinalRead();
    finalReaders.forEach((group, reader) ->
        reader.read(
            MvccRequests.allKeys().build(),
            () -> finalRevisions.put(group, checker(group).model().revision())));
  }

  @Override
  public boolean isFinalReadComplete() {
    return finalRevisions.size() == finalReaders.size()
        && finalReaders.values().stream().allMatch(reader -> reader.completedCount() == 1)
        && watchers.stream()
            .allMatch(watcher ->
                watcher.nextRevision()
                    > finalRevisions.getOrDefault(watcher.group, Long.MAX_VALUE));
  }

  @Override
  public String finalReadProgress() {
    return "revisions " + finalRevisions;
  }

  /** Generates one of many writes whose only purpose is to make an isolated leader's log grow. */
  @Override
  Runnable burstWrite(Balancer balancer, int number, SplittableRandom random) {
    int group = List.copyOf(checkers.keySet()).get(number % checkers.size());
    Request request =
        Request.newBuilder()
            .setCommand(
                MvccRequests.txn(MvccRequests.put("crowd-" + random.nextInt(20), "v" + number))
                    .toByteString())
            .setGroup(group)
            .setTimeoutMillis(1_000)
            .build();
    // Send to every replica; only a leader accepts the write.
    return () ->
        world.hostsOf(group).forEach(node -> balancer.send(node, request.toBuilder(), _ -> {}));
  }

  @Override
  public int checkHistory() {
    // Operations are checked against the model as they complete, so this only counts them.
    return clients.stream().mapToInt(MvccClient::completedCount).sum();
  }
}
