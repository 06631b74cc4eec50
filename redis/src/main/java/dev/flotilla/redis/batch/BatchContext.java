package dev.flotilla.redis.batch;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.cache.RollCalls;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.common.expiry.FieldExpiry;
import dev.flotilla.common.level.Levels;
import dev.flotilla.common.liveness.GroupLiveness;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.job.Job;
import dev.flotilla.redis.listing.DatabaseListing;
import dev.flotilla.redis.pubsub.Broker;
import dev.flotilla.redis.pubsub.NotificationSetting;
import dev.flotilla.redis.runtime.EngineEnvironment;
import dev.flotilla.redis.runtime.EngineEvents;
import dev.flotilla.redis.runtime.LargeJobOptions;
import dev.flotilla.redis.runtime.OrderedRouter;
import dev.flotilla.redis.runtime.TimedOutWrites;
import dev.flotilla.redis.tree.PageCache;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.ValueSizes;
import dev.flotilla.redis.waiting.Waiters;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntSupplier;
import java.util.function.ObjLongConsumer;
import java.util.random.RandomGenerator;

/** The services and caches shared by all {@linkplain JobBatch batches} of one balancer. */
public final class BatchContext {

  public final KvService router;
  public final TimedOutWrites timedOutWrites;

  final CommandTable table;
  final IntSupplier maxValueBytes;
  final LargeJobOptions largeJobOptions;

  public final EngineEnvironment environment;

  public final EngineEvents events;

  final DatabaseListing listing;

  public final Waiters blockedClients;

  final Broker broker;

  public final NotificationSetting notifications;

  public final RandomGenerator random;

  /** Receives a key and the milliseconds until it has expired hash fields. Thread-safe. */
  final ObjLongConsumer<ByteString> fieldExpiryListener;

  final PageCache pageCache;

  public final RollCalls recordCache;

  public final SpeculativeReads speculativeReads;
  public final CommitSizing commitSizing;

  final FullQuotas fullQuotas = new FullQuotas(this::nanoTime);

  public BatchContext(
      OrderedRouter router,
      RollCalls recordCache,
      CommandTable table,
      IntSupplier maxValueBytes,
      LargeJobOptions largeJobOptions,
      EngineEnvironment environment,
      EngineEvents events,
      DatabaseListing listing,
      Waiters blockedClients,
      Broker broker,
      ObjLongConsumer<ByteString> fieldExpiryListener,
      RandomGenerator random) {
    this.router = router;
    this.timedOutWrites = router.timedOut();
    this.table = table;
    this.largeJobOptions = largeJobOptions;
    this.pageCache = new PageCache(environment.memory(), environment.loop());
    this.maxValueBytes = maxValueBytes;
    this.environment = environment;
    this.events = events;
    this.listing = listing;
    this.blockedClients = blockedClients;
    this.broker = broker;
    this.notifications = broker.notifications();
    this.random = random;
    this.fieldExpiryListener = fieldExpiryListener;
    this.recordCache = recordCache;
    this.commitSizing = new CommitSizing(environment.nanoTime());
    this.speculativeReads = new SpeculativeReads(recordCache);
  }

  public int commandsPerCommit() {
    return commitSizing.maxCommands(router.slots().groupCount(), nanoTime());
  }

  /** Returns the sizes of values that the cluster allows now. Called on any thread. */
  public ValueSizes valueSizes() {
    return largeJobOptions.valueSizes().inCluster(maxValueBytes.getAsInt());
  }

  public boolean isDown(int group) {
    return router.liveness().of(group).state() == GroupLiveness.State.DOWN;
  }

  public boolean hasDownGroup() {
    return router.liveness().lateGroups().stream().anyMatch(this::isDown);
  }

  public boolean needsDownGroup(List<ByteString> keys) {
    return hasDownGroup() && keys.stream().anyMatch(key -> isDown(groupOf(key)));
  }

  /**
   * Returns whether the job is a blocked command that later commands on its keys must wait for,
   * while it is delayed. Only an outage ends that, and a lock may be waiting for any group.
   */
  public boolean keepsTurn(Job job, boolean awaitsLock) {
    return job.waiter != null && !(awaitsLock ? hasDownGroup() : needsDownGroup(job.keys));
  }

  /** Returns whether the cluster's level lets WATCH mark absent keys. Called on any thread. */
  boolean hasMarks() {
    return isAtLevel9();
  }

  /** Returns whether the groups accept the operations of release 0.8. Called on any thread. */
  public boolean isAtLevel9() {
    return router.layout().level() >= Levels.V0_8;
  }

  public long nanoTime() {
    return environment.nanoTime();
  }

  long wallMillis() {
    return environment.wallMillis().getAsLong();
  }

  public void schedule(long delayNanos, Runnable task) {
    environment.after(delayNanos, environment.loop(), task);
  }

  /** Notifies the blocked commands and the field reclaimer that a commit has written the key. */
  void notifyKeyWritten(BatchKey key) {
    Item item = key.current();
    blockedClients.changed(key.name, item == null ? null : item.type());
    // The estimate of the group's clock is 0 if unknown.
    FieldExpiry fields = item == null ? null : item.fieldExpiry();
    if (fields != null && fields.dueAt() != 0) {
      fieldExpiryListener.accept(
          key.name,
          key.approximateClockMillis() == 0 ? 0 : fields.dueAt() - key.approximateClockMillis());
    }
  }

  /** Sends a read that only shows whether the key's group answers. */
  CompletableFuture<KvAnswer> ping(ByteString key, CallOptions options) {
    return router.execute(
        KvRequest.Read.withoutValue(key, KvRequest.Consistency.LINEARIZABLE), options);
  }

  public int groupOf(ByteString key) {
    return router.slots().groupOf(Slots.of(key));
  }
}
