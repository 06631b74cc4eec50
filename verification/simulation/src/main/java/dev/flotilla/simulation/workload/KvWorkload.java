package dev.flotilla.simulation.workload;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.KvRequest.Consistency;
import dev.flotilla.client.routing.request.Writes;
import dev.flotilla.common.operation.Conditions;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.history.History;
import dev.flotilla.history.LinearizabilityChecker;
import dev.flotilla.history.Recorder;
import dev.flotilla.history.Verdict;
import dev.flotilla.simulation.check.KeyHistory;
import dev.flotilla.simulation.check.KvCommandChecker;
import dev.flotilla.simulation.check.MetadataChecker;
import dev.flotilla.simulation.check.SlotOwnership;
import dev.flotilla.simulation.check.TxnChecker;
import dev.flotilla.simulation.world.Balancer;
import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The simulated clients of the keys that are spread over groups by slot, as opposed to those of an
 * etcd-style group. Records their history and checks it for linearizability. A run ends with a
 * final read of all keys. Checkers also verify each command as a group applies it.
 */
public final class KvWorkload extends Workload {
  private static final int FINAL_READERS = 1;

  private static final int CACHE_READERS = 2;

  /**
   * The parameters of clients that barely pause, so that they hit the short windows in which a
   * balancer's read cache could be wrong. Sequence numbers and the session window serve to
   * deduplicate retried writes.
   */
  static final WorkloadPlan FAST_CLIENT_PLAN =
      new WorkloadPlan(
          /* clients= */ 1,
          /* operations= */ 2_000,
          /* keys= */ 1,
          /* thinkMillis= */ 10,
          /* readPercent= */ 100,
          /* conditionalWritePercent= */ 0,
          /* ownSequenceNumbersPercent= */ 0,
          /* leaseReadPercent= */ 0,
          /* expiringPercent= */ 0,
          /* sessionWindow= */ 1);

  /** The prefix of the keys whose changes are recorded. These keys never expire. */
  private static final ByteString WATCHED_PREFIX = KeyHistory.CHECKED_PREFIX;

  final KeyHistory keyHistory = new KeyHistory();

  /** Checks that each group serves only its own slots. */
  final SlotOwnership slotOwnership;

  final TxnChecker txnChecker;
  private final WorkloadPlan plan;
  private final Recorder recorder;
  private final List<SimulatedClient> clients = new ArrayList<>();
  private final List<SequentialClient> cacheReaders = new ArrayList<>();
  private final Map<Integer, KvCommandChecker> checkers = new TreeMap<>();
  private final Recorder.Worker finalReader;
  private int finalReadsLeft;
  private String progress = "at nothing";

  public KvWorkload(World world, WorkloadPlan plan, MetadataChecker metaChecker) {
    super(world);
    this.slotOwnership = new SlotOwnership(world.coverage(), metaChecker);
    this.txnChecker = new TxnChecker(world, slotOwnership, keyHistory);
    this.plan = plan;
    // The bounds are the number of concurrent clients (workers) and of operations per key.
    this.recorder =
        new Recorder(
            () -> world.timeline().nowNanos(),
            new Recorder.Bounds(plan.clients() + FINAL_READERS, 400));
    Operations operations = new Operations(plan, recorder, world.plan().raft().leaseReads());
    // Reports immediately if a read misses a write that was acknowledged before the read began.
    ReadFreshnessCheck freshnessCheck = new ReadFreshnessCheck(world::report);
    for (int i = 0; i < plan.clients(); i++) {
      clients.add(
          new SimulatedClient(
              world,
              plan,
              operations,
              recorder.worker(),
              freshnessCheck,
              world.randomStream(9_000 + i, /* sequence= */ 0)));
    }
    // Without a metadata group, slots never migrate, so each group can be watched separately.
    if (!world.topology().hasMetadataGroup()) {
      world.groups().forEach(this::watch);
    }
    this.finalReader = recorder.worker();
  }

  private void watch(int group) {
    SplittableRandom random = world.randomStream(9_500 + group, /* sequence= */ 0);
    watchers.add(
        new GroupWatcher(
            world,
            group,
            expectation(checker(group)),
            random,
            WATCHED_PREFIX,
            KeyInterval.afterPrefix(WATCHED_PREFIX)));
  }

  private static GroupWatcher.Expectation expectation(KvCommandChecker checker) {
    return new GroupWatcher.Expectation(
        (from, next) -> checker.changes(WATCHED_PREFIX, from, next),
        // Compare events without their version field, which holds the key's revision and is checked
        // separately. The expected events are built from command results, and the result of a
        // delete that returns the old value lacks that revision.
        event -> event.toBuilder().setKv(event.getKv().toBuilder().clearVersion()).build(),
        // Any revision may be reported as compacted, because a replica loses its change history on
        // restart.
        _ -> true,
        // The coverage marks (counters of situations that a run should reach) for a long poll that
        // returned, and for changes that a replica no longer had.
        CoverageMark.CHANGES_AWAITED,
        CoverageMark.CHANGES_FORGOTTEN);
  }

  @Override
  public KvCommandChecker checker(int group) {
    return checkers.computeIfAbsent(
        group,
        _ -> new KvCommandChecker(group, world.coverage(), slotOwnership, keyHistory, txnChecker));
  }

  @Override
  List<SequentialClient> clients() {
    return Stream.concat(clients.stream(), cacheReaders.stream()).toList();
  }

  void setSender(SimulatedClient.Sender sender) {
    clients.forEach(client -> client.setSender(sender));
  }

  @Override
  public void addCacheReaders() {
    cacheReaders.addAll(newCacheReaders());
  }

  List<SequentialClient> newCacheReaders() {
    SplittableRandom random = world.randomStream(26_100, /* sequence= */ 0);
    List<SequentialClient> readers = new ArrayList<>();
    for (int i = 0; i < CACHE_READERS; i++) {
      readers.add(new CacheReader(world, FAST_CLIENT_PLAN, this, random.split()));
    }
    // This client writes short-lived keys, and reads each until it expires.
    readers.add(new ExpiryReader(world, FAST_CLIENT_PLAN, this::latestEntryMillis, random.split()));
    return readers;
  }

  private long latestEntryMillis() {
    return checkers.values().stream().mapToLong(KvCommandChecker::clockMillis).max().orElse(0);
  }

  @Override
  public void beginFinalRead() {
    super.beginFinalRead();
    finalReadsLeft = plan.keys();
    finalReadFrom(0);
  }

  @Override
  public boolean isFinalReadComplete() {
    return finalReadsLeft == 0 && watchers.stream().allMatch(this::hasCaughtUp);
  }

  private boolean hasCaughtUp(GroupWatcher watcher) {
    return watcher.nextRevision() > checker(watcher.group).lastChangeIndex();
  }

  @Override
  public String finalReadProgress() {
    return progress;
  }

  /**
   * Reads the keys from {@code number} on through a balancer's router (its client for the groups).
   * Stops at a key whose recorded history has reached its length limit.
   */
  private void finalReadFrom(int number) {
    if (number >= plan.keys() || recorder.remainingCapacity(Operations.key(number)) <= 0) {
      return;
    }
    Operations.Operation operation =
        Operations.read(Operations.key(number), Consistency.LINEARIZABLE);
    Recorder.Pending pending = finalReader.begin(operation.key(), operation.action());
    progress = "%s since %d ns".formatted(operation.key(), world.timeline().nowNanos());
    world
        .balancers()
        .getFirst()
        .router()
        .execute(operation.request(), CallOptions.DEFAULT)
        .thenAccept(response -> {
          if (response instanceof KvAnswer.Failed) {
            progress = operation.key() + ", after " + response;
            pending.refused();
            world.timeline().after(400_000_000L, () -> finalReadFrom(number));
          } else {
            pending.ok(Operations.toHistoryAnswer(operation.action(), response));
            finalReadsLeft--;
            finalReadFrom(number + 1);
          }
        });
  }

  /** Generates one write of a burst, which only makes a leader's log grow and is not recorded. */
  @Override
  Runnable burstWrite(Balancer balancer, int number, SplittableRandom random) {
    byte[] key = Operations.bytes("crowd-" + random.nextInt(50));
    int ttlMillis = 500 + random.nextInt(4_000);
    KvRequest put = Writes.put(key, Operations.bytes("v " + number), Conditions.NONE, ttlMillis);
    return () -> {
      var _ = balancer.router().execute(put, CallOptions.DEFAULT);
    };
  }

  @Override
  public int checkHistory() {
    History history = recorder.history();
    switch (new LinearizabilityChecker(LinearizabilityChecker.Budget.DEFAULT).check(history)) {
      case Verdict.Linearizable linearizable -> {}
      case Verdict.Violation violation ->
          throw new Violation("histories are linearizable", violation.explanation());
      case Verdict.BudgetExceeded exceeded ->
          throw new Violation("histories can be judged", exceeded.keys().toString());
    }
    return history.size();
  }
}
