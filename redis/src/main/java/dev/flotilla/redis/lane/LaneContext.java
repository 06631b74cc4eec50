package dev.flotilla.redis.lane;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.cache.RollCalls;
import dev.flotilla.client.routing.call.GroupCommit;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.proto.expiry.FieldExpiry;
import dev.flotilla.proto.level.Levels;
import dev.flotilla.proto.operation.TxnLimits;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.listing.DatabaseListing;
import dev.flotilla.redis.pubsub.Broker;
import dev.flotilla.redis.pubsub.NotificationSetting;
import dev.flotilla.redis.runtime.EngineEnvironment;
import dev.flotilla.redis.runtime.EngineEvents;
import dev.flotilla.redis.runtime.IoLoop;
import dev.flotilla.redis.runtime.LargeJobOptions;
import dev.flotilla.redis.tree.PageCache;
import dev.flotilla.redis.view.Channels;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.ValueSizes;
import dev.flotilla.redis.waiting.Waiters;
import dev.flotilla.slot.Slots;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.function.ObjLongConsumer;
import java.util.random.RandomGenerator;

/**
 * The services and caches shared by all lanes of one balancer. A lane is a queue of jobs (Redis
 * commands or MULTI blocks) that share keys and run as one optimistic batch. A large job exceeds a
 * batch's limits, and locks its keys instead. Those limits depend on the feature level, the
 * cluster-wide version that enables new formats.
 */
public final class LaneContext {

  /** Sends requests to the groups' leaders, and caches the cluster's metadata (layout). */
  final KvService router;

  final CommandTable table;
  final IntSupplier maxValueBytes;
  final LargeJobOptions largeJobOptions;

  /** The clocks, the event loop and the worker threads. */
  final EngineEnvironment environment;

  /** The metrics listener. */
  final EngineEvents events;

  /** Lists a database's keys for commands such as SCAN and KEYS. */
  final DatabaseListing listing;

  /** The commands, such as BLPOP, that wait for a key to change. */
  final Waiters blockedClients;

  /** This balancer's Pub/Sub subscriptions, which its {@link Broker} manages. */
  final Channels channels;

  /** The setting of Redis's keyspace notifications. */
  final NotificationSetting notifications;

  final RandomGenerator random;

  /**
   * Receives a key and the milliseconds until it has expired hash fields to remove. Any thread may
   * call this listener.
   */
  final ObjLongConsumer<ByteString> fieldExpiryListener;

  final PageCache pageCache;

  /**
   * The read cache, named after the requests (roll calls) with which it asks the groups which keys
   * have changed.
   */
  final RollCalls recordCache;

  /**
   * Possibly stale records that a batch may use instead of reading, because its commit validates
   * them.
   */
  final SpeculativeReads speculativeReads;

  /** The keys that have commands in flight. */
  final KeysInUse keysInUse = new KeysInUse();

  /** The storage quotas that have recently rejected a commit. */
  final FullQuotas fullQuotas = new FullQuotas(this::nanoTime);

  public LaneContext(
      KvService router,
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
    this.table = table;
    this.largeJobOptions = largeJobOptions;
    this.pageCache = new PageCache(environment.memory(), environment.loop());
    this.maxValueBytes = maxValueBytes;
    this.environment = environment;
    this.events = events;
    this.listing = listing;
    this.blockedClients = blockedClients;
    this.channels = broker.channels();
    this.notifications = broker.notifications();
    this.random = random;
    this.fieldExpiryListener = fieldExpiryListener;
    this.recordCache = recordCache;
    this.speculativeReads = new SpeculativeReads(recordCache);
  }

  /**
   * Returns whether the cluster supports the transactions of large jobs, which release 0.6 added.
   */
  boolean hasLargeTransactions() {
    return router.layout().level() >= Levels.V0_6;
  }

  /**
   * Returns how many commands one commit should hold at most. Each group's share costs it two log
   * entries whatever its size, so the limit grows with the number of groups.
   */
  int commandsPerCommit() {
    return Math.clamp(256L * router.slots().groupCount() / 3, 256, Lane.MAX_KEYS);
  }

  int maxTxnBytes() {
    return TxnLimits.maxBytes(router.layout().level());
  }

  /** Returns the sizes of values that the cluster allows now. Called on any thread. */
  public ValueSizes valueSizes() {
    return largeJobOptions
        .valueSizes()
        .inCluster(maxValueBytes.getAsInt(), router.layout().level() >= Levels.V0_7);
  }

  long nanoTime() {
    return environment.nanoTime();
  }

  long wallMillis() {
    return environment.wallMillis().getAsLong();
  }

  void schedule(long delayNanos, Runnable task) {
    environment.after(delayNanos, environment.loop(), task);
  }

  /**
   * Notifies the blocked commands and the background expiry of hash fields that a commit has
   * written the key.
   */
  void notifyKeyWritten(BatchKey key) {
    Item item = key.current();
    blockedClients.changed(key.name, item == null ? null : item.type());
    // dueAt() is when expired hash fields must next be removed, on the clock of the key's Raft
    // group. The estimate of that clock is 0 if unknown.
    FieldExpiry fields = item == null ? null : item.fieldExpiry();
    if (fields != null && fields.dueAt() != 0) {
      fieldExpiryListener.accept(
          key.name,
          key.approximateClockMillis() == 0 ? 0 : fields.dueAt() - key.approximateClockMillis());
    }
  }

  /** Returns a group commit queue that sends its writes on the given event loop. */
  <T> GroupCommit<T> groupCommit(IoLoop loop, Consumer<List<T>> send) {
    return new GroupCommit<>(
        environment.router(),
        router::wanRttNanos,
        flush -> loop.execute(() -> loop.afterPendingInput(flush)),
        send);
  }

  int groupOf(ByteString key) {
    return router.slots().groupOf(Slots.of(key));
  }
}
