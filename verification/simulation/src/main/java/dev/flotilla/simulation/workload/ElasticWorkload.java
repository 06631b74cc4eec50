package dev.flotilla.simulation.workload;

import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.Writes;
import dev.flotilla.common.operation.Conditions;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.proto.control.v1.Move;
import dev.flotilla.proto.kv.v1.Quota;
import dev.flotilla.simulation.check.CommandChecker;
import dev.flotilla.simulation.check.MetadataChecker;
import dev.flotilla.simulation.check.MvccCommandChecker;
import dev.flotilla.simulation.redis.CommandMix;
import dev.flotilla.simulation.redis.RedisWorkload;
import dev.flotilla.simulation.world.Balancer;
import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.RouterProcess;
import dev.flotilla.simulation.world.Topology;
import dev.flotilla.simulation.world.World;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The simulated clients of an elastic cluster, meaning one with moves (slot migrations). Combines
 * the workloads of the sharded store, whose keys are spread over groups by slot, and of an
 * etcd-compatible keyspace, whose separate keys are all in one MVCC group. Further clients list and
 * watch keys across groups, and resend old commands whose slots may have moved.
 */
public final class ElasticWorkload extends Workload {

  private static final WorkloadPlan PERIODIC_CLIENT_PLAN =
      new WorkloadPlan(
          /* clients= */ 1,
          /* operations= */ 400,
          /* keys= */ 1,
          /* thinkMillis= */ 30,
          /* readPercent= */ 0,
          /* conditionalWritePercent= */ 0,
          /* ownSequenceNumbersPercent= */ 0,
          /* leaseReadPercent= */ 0,
          /* expiringPercent= */ 0,
          /* sessionWindow= */ 1);
  private static final int EXTRA_REDIS_CLIENTS = 2;
  private static final int SATURATING_WRITERS = 12;
  private static final int MAX_SATURATING_WRITES = 900;

  /**
   * Rebuilds the cluster state, including the moves, from the metadata group's log, and checks each
   * change.
   */
  private final MetadataChecker metaChecker;

  private final KvWorkload kvWorkload;
  private final MvccWorkload mvccWorkload;
  private final List<SequentialClient> clients = new ArrayList<>();
  private final KeyWatchClient watch;
  private @Nullable TxnWorkload transactions;
  private @Nullable RedisWorkload redis;
  private @Nullable QuotaClient quotas;
  private int saturatingWrites;

  /**
   * Creates the basic clients.
   *
   * @param usesKeyspace whether to add a client of {@link Topology#KEYSPACE}, which may delete any
   *     key there
   */
  public ElasticWorkload(
      World world, WorkloadPlan plan, MetadataChecker metaChecker, boolean usesKeyspace) {
    super(world);
    this.metaChecker = metaChecker;
    kvWorkload = new KvWorkload(world, plan, metaChecker);
    boolean hasKeyspace = world.groups().contains(Topology.KEYSPACE);
    mvccWorkload =
        new MvccWorkload(
            world,
            plan.resized(hasKeyspace && usesKeyspace ? 1 : 0, plan.operations()),
            hasKeyspace ? List.of(Topology.KEYSPACE) : List.of());
    // Here and below, an arbitrary id selects an independent random generator.
    SplittableRandom random = world.randomStream(9_900, /* sequence= */ 0);
    clients.addAll(kvWorkload.clients());
    clients.addAll(mvccWorkload.clients());
    clients.add(new ListClient(world, plan, kvWorkload, random.split()));
    // Reads from either side of a move, to check that no group exposes slots that it does not
    // serve.
    clients.add(new MisroutedReader(world, plan, metaChecker, random.split()));
    clients.add(new LateRetryClient(world, plan, random.split()));
    watchers.addAll(mvccWorkload.watchers);
    watch = new KeyWatchClient(world, kvWorkload.keyHistory, random.split());
  }

  /** Makes the clients of the sharded store send their writes in batches. */
  public void sendBatches() {
    BatchingSender batches = new BatchingSender(world, kvWorkload.keyHistory);
    kvWorkload.setSender(batches::send);
  }

  @Override
  public void addCacheReaders() {
    // These clients check the balancers' read caches.
    clients.addAll(kvWorkload.newCacheReaders());
  }

  public TxnWorkload addTransactions(WorkloadPlan plan) {
    transactions = new TxnWorkload(world, plan, kvWorkload.txnChecker, kvWorkload.keyHistory);
    clients.addAll(transactions.clients());
    return transactions;
  }

  /** Adds a job queue with its workers. Must be called after {@link #addTransactions}. */
  public void addJobs() {
    clients.add(Objects.requireNonNull(transactions).addJobs());
  }

  /**
   * Adds a client that tests storage quotas.
   *
   * @param operator sets a quota, or removes it if its byte limit is 0
   */
  public void addQuotas(WorkloadPlan plan, Consumer<Quota> operator) {
    quotas = new QuotaClient(world, plan, metaChecker, operator);
    clients.add(quotas);
  }

  /**
   * Adds Redis clients.
   *
   * @param withListeners whether to test Pub/Sub, keyspace notifications and CLIENT TRACKING too
   * @param withKeyCounts whether to test DBSIZE too
   */
  public RedisWorkload addRedis(WorkloadPlan plan, boolean withListeners, boolean withKeyCounts) {
    SplittableRandom random = world.randomStream(25_001, /* sequence= */ 0);
    RedisWorkload workload = new RedisWorkload(world, random.split());
    for (int i = 0; i < plan.clients() + EXTRA_REDIS_CLIENTS; i++) {
      addRepeatingClient(workload::begin, plan, random.split());
    }
    // If the balancers cache records, these clients increment and read counters to detect stale
    // reads.
    for (int i = 0; i < EXTRA_REDIS_CLIENTS && world.hasReadCaches(); i++) {
      addRepeatingClient(
          workload::runCounterOperation, KvWorkload.FAST_CLIENT_PLAN, random.split());
    }
    if (withListeners) {
      addRepeatingClient(workload::runListenerOperation, plan, random.split());
    }
    if (withKeyCounts) {
      addRepeatingClient(workload::countKeys, KvWorkload.FAST_CLIENT_PLAN, random.split());
    }
    redis = workload;
    return workload;
  }

  /**
   * Adds clients that test large jobs (Redis commands that run as multi-step transactions). Must be
   * called after {@link #addRedis}.
   *
   * @param onlyHotKeys whether to test only that large jobs do not starve on contended keys
   */
  public void addLargeTransactions(boolean onlyHotKeys) {
    RedisWorkload workload = Objects.requireNonNull(redis);
    workload.useLargeJobs(kvWorkload.txnChecker, onlyHotKeys);
    addRepeatingClient(
        workload::runLargeJobRound,
        PERIODIC_CLIENT_PLAN,
        world.randomStream(25_002, /* sequence= */ 0));
  }

  /** Adds clients that test FLUSHDB. Must be called after {@link #addRedis}. */
  public void addFlushes() {
    addRepeatingClient(
        Objects.requireNonNull(redis)::runFlushOperation,
        KvWorkload.FAST_CLIENT_PLAN,
        world.randomStream(25_087, /* sequence= */ 0));
  }

  /** Adds clients that compete for a small database. Must be called after {@link #addRedis}. */
  public void addDatabaseClients(CommandMix mix) {
    RedisWorkload workload = Objects.requireNonNull(redis);
    addRepeatingClient(
        () -> workload.runDatabaseOperation(mix),
        KvWorkload.FAST_CLIENT_PLAN,
        world.randomStream(25_005, /* sequence= */ mix.ordinal()));
  }

  /** Adds clients that test the expiry of hash fields. Must be called after {@link #addRedis}. */
  public void addFieldExpiry() {
    addRepeatingClient(
        Objects.requireNonNull(redis)::runFieldExpiryOperation,
        KvWorkload.FAST_CLIENT_PLAN,
        world.randomStream(25_003, /* sequence= */ 0));
  }

  /**
   * Replaces the commands of the clients that {@link #addRedis} has added with bursts of concurrent
   * writes.
   */
  public void addRedisBursts() {
    RedisWorkload workload = Objects.requireNonNull(redis);
    workload.sendOnlyBursts();
    addRepeatingClient(
        workload::sendBurst, PERIODIC_CLIENT_PLAN, world.randomStream(25_004, /* sequence= */ 0));
  }

  /** Like {@link #addRedisBursts}, with long pipelines on the same keys through all balancers. */
  public void addOverlappingWriters() {
    RedisWorkload workload = Objects.requireNonNull(redis);
    workload.sendOnlyBursts();
    addRepeatingClient(
        workload::sendOverlappingWrites,
        PERIODIC_CLIENT_PLAN,
        world.randomStream(25_071, /* sequence= */ 0));
  }

  private void addRepeatingClient(Runnable operation, WorkloadPlan plan, SplittableRandom random) {
    clients.add(
        new SequentialClient(world, plan, random) {
          @Override
          void begin() {
            operation.run();
            scheduleNext();
          }
        });
  }

  @Override
  public List<String> pendingWork() {
    if (redis != null) {
      return redis.isIdle()
          ? Stream.concat(
                  redis.pendingBackgroundWork().stream(),
                  kvWorkload.txnChecker.unfinished().stream())
              .toList()
          : List.of("Redis commands are still under way");
    }
    return transactions == null ? List.of() : transactions.unfinished();
  }

  @Override
  List<SequentialClient> clients() {
    return clients;
  }

  @Override
  public CommandChecker checker(int group) {
    if (group == Topology.METADATA_GROUP) {
      return metaChecker;
    }
    if (group == Topology.KEYSPACE) {
      return mvccWorkload.checker(group);
    }
    return world.isMvccGroup(group)
        ? new MvccCommandChecker(group, world.coverage())
        : kvWorkload.checker(group);
  }

  @Override
  public void start() {
    super.start();
    watch.connect();
  }

  /** Writes continuously to one slot of a move. The writes are not checked for linearizability. */
  public void saturateMigratingSlot(Move move, int millis) {
    BitSet slots = new BitSet();
    move.getSlotsList().forEach(slots::set);
    String tag =
        IntStream.iterate(0, i -> i + 1)
            .mapToObj(i -> "{" + i + "}")
            .filter(text -> slots.get(Slots.of(Operations.bytes(text))))
            .findFirst()
            .orElseThrow();
    long untilNanos = world.timeline().nowNanos() + TimeUnit.MILLISECONDS.toNanos(millis);
    for (int i = 0; i < SATURATING_WRITERS; i++) {
      saturateMigratingSlot(tag, move.getSource(), untilNanos);
    }
  }

  private void saturateMigratingSlot(String tag, int source, long untilNanos) {
    if (world.timeline().nowNanos() > untilNanos || ++saturatingWrites > MAX_SATURATING_WRITES) {
      return;
    }
    byte[] key = Operations.bytes("hot" + tag + saturatingWrites % 16);
    RouterProcess process = world.balancers().getLast().process();
    // Some keys expire while the slot is being copied, or is blocked for the handover.
    int ttlMillis = saturatingWrites % 3 == 1 ? 0 : 1 + saturatingWrites % 100;
    KvRequest write =
        saturatingWrites % 3 == 0
            ? Writes.delete(key, Conditions.NONE, /* returnValue= */ false)
            : Writes.put(key, new byte[100], Conditions.NONE, ttlMillis);
    var _ =
        process
            .router()
            .execute(write, CallOptions.DEFAULT)
            .thenAccept(response -> {
              world
                  .coverage()
                  .hitIf(
                      response instanceof KvAnswer.Written && response.group() != source,
                      CoverageMark.SATURATED_SLOT_MOVED);
              process.execute(() -> saturateMigratingSlot(tag, source, untilNanos));
            });
  }

  @Override
  Runnable burstWrite(Balancer balancer, int number, SplittableRandom random) {
    return kvWorkload.burstWrite(balancer, number, random);
  }

  @Override
  public void beginFinalRead() {
    // At the end of a run, all keys are read once more, and the watch client stops its random
    // disconnects.
    kvWorkload.beginFinalRead();
    mvccWorkload.beginFinalRead();
    watch.stayConnected();
    if (transactions != null) {
      transactions.beginFinalRead();
    }
    if (redis != null) {
      redis.checkAtEnd();
    }
  }

  @Override
  public boolean isFinalReadComplete() {
    return kvWorkload.isFinalReadComplete()
        && mvccWorkload.isFinalReadComplete()
        && watch.hasCaughtUp()
        && (transactions == null || transactions.isFinalReadComplete());
  }

  @Override
  public String finalReadProgress() {
    return kvWorkload.finalReadProgress() + "; " + mvccWorkload.finalReadProgress() + "; " + watch;
  }

  @Override
  public int checkHistory() {
    if (quotas != null) {
      quotas.checkAtEnd();
    }
    return kvWorkload.checkHistory()
        + mvccWorkload.checkHistory()
        + (transactions == null ? 0 : transactions.checkHistory())
        + (redis == null ? 0 : redis.checkHistory());
  }
}
