package dev.flotilla.redis.engine;

import com.google.protobuf.ByteString;
import dev.flotilla.client.history.TaskLoop;
import dev.flotilla.client.routing.cache.RollCalls;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.redis.batch.BatchContext;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.job.Invocation;
import dev.flotilla.redis.job.Job;
import dev.flotilla.redis.job.JobResult;
import dev.flotilla.redis.job.JobSource;
import dev.flotilla.redis.lane.DirectSets;
import dev.flotilla.redis.lane.FieldReclaimer;
import dev.flotilla.redis.lane.LaneScheduler;
import dev.flotilla.redis.lane.LargeMessages;
import dev.flotilla.redis.lane.WatchMarks;
import dev.flotilla.redis.listing.DatabaseListing;
import dev.flotilla.redis.pubsub.Broker;
import dev.flotilla.redis.pubsub.NotificationSetting;
import dev.flotilla.redis.pubsub.StoredSetting;
import dev.flotilla.redis.read.ReadPath;
import dev.flotilla.redis.resp.InputLimits;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.runtime.ClusterTimeouts;
import dev.flotilla.redis.runtime.EngineEnvironment;
import dev.flotilla.redis.runtime.EngineEvents;
import dev.flotilla.redis.runtime.IoLoop;
import dev.flotilla.redis.runtime.LargeJobOptions;
import dev.flotilla.redis.runtime.LoopLink;
import dev.flotilla.redis.runtime.OrderedRouter;
import dev.flotilla.redis.runtime.TimedOutWrites;
import dev.flotilla.redis.session.IdlePops;
import dev.flotilla.redis.session.SessionContext;
import dev.flotilla.redis.tracking.TrackedKeys;
import dev.flotilla.redis.view.Channels;
import dev.flotilla.redis.view.KeyPermissions;
import dev.flotilla.redis.view.RedisKeys;
import dev.flotilla.redis.view.ValueSizes;
import dev.flotilla.redis.waiting.Waiters;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Creates and owns the components that all Redis sessions of a balancer share, such as the lanes,
 * the blocked clients and the Pub/Sub broker. Confined to the engine loop.
 */
public final class RedisEngine {
  private final CommandTable table;
  private final EngineEnvironment environment;

  private final InputLimits inputLimits;

  private final EngineEvents events;

  private final DatabaseListing listing;

  private final Waiters blockedClients;
  private final Broker broker;

  private final TrackedKeys trackedKeys;
  private final StoredSetting trackingLimit;

  private final BatchContext batchContext;

  private final LaneScheduler lanes;

  private final IdlePops idlePops;

  private final FieldReclaimer fieldReclaimer;

  /**
   * Creates the engine.
   *
   * @param cache the engine loop's read cache
   * @param maxValueBytes supplies the cluster's value size limit, which may increase; called from
   *     any thread
   */
  public RedisEngine(
      KvService cluster,
      RollCalls cache,
      CommandTable table,
      EngineEnvironment environment,
      IntSupplier maxValueBytes,
      LargeJobOptions largeJobs,
      EngineEvents events) {
    this.table = table;
    this.environment = environment;
    this.inputLimits = InputLimits.forJobMemory(environment.memory().plan().commandBytes());
    this.events = events;
    OrderedRouter router =
        new OrderedRouter(cluster, new TimedOutWrites(cluster, environment), environment);
    TaskLoop tasks = new TaskLoop(environment.loop(), environment.router());
    listing = new DatabaseListing(router, environment);
    blockedClients = new Waiters(environment.watches(), tasks, RedisKeys.ALL_DATABASES);
    broker =
        new Broker(
            router,
            environment.watches(),
            tasks,
            RedisKeys.ALL_DATABASES,
            environment.memory(),
            this::readMessage,
            this::runInternal);
    trackedKeys =
        new TrackedKeys(
            environment.watches(),
            tasks,
            environment.memory(),
            () -> ClusterTimeouts.latencyAllowanceNanos(router));
    trackingLimit =
        new StoredSetting(router, tasks, TrackedKeys.MAX_KEYS_SETTING, trackedKeys::setMaxKeys);
    batchContext =
        new BatchContext(
            router,
            cache,
            table,
            maxValueBytes,
            largeJobs,
            environment,
            events,
            listing,
            blockedClients,
            broker,
            this::onUpcomingFieldExpiry,
            newRandom());
    lanes = new LaneScheduler(batchContext);
    fieldReclaimer = new FieldReclaimer(batchContext, lanes);
    idlePops = new IdlePops(environment, lanes);
  }

  private void onUpcomingFieldExpiry(ByteString key, long delayMillis) {
    fieldReclaimer.expectExpiry(key, delayMillis);
  }

  /** Drives the background removal of expired hash fields. Call this method once per second. */
  public void removeExpiredHashFields() {
    fieldReclaimer.tick();
  }

  private void readMessage(ByteString key, Consumer<@Nullable ByteString> callback) {
    LargeMessages.read(lanes, key, callback);
  }

  private void runInternal(
      CommandSpec spec, List<ByteString> arguments, Consumer<@Nullable Reply> callback) {
    Invocation command =
        new Invocation(spec, arguments, KeyPermissions.ALL, List.of(), /* local= */ false, null);
    Consumer<JobResult> onResult =
        result -> {
          boolean isFinal = Reply.OK.equals(result.reply()) || result.exceededLimit != null;
          callback.accept(isFinal ? result.reply() : null);
        };
    lanes.add(new Job(new JobSource(), List.of(command), 0, null, onResult), null);
  }

  private RandomGenerator newRandom() {
    return new SplittableRandom(environment.router().random().nextLong());
  }

  /** Connects a connection loop, with its read cache, to the engine before either is in use. */
  public SessionContext attach(IoLoop loop, RollCalls cache) {
    LoopLink link = new LoopLink(loop, environment.loop());
    return new SessionContext(
        table,
        () -> valueSizes().inlineBytes(),
        inputLimits,
        events,
        environment,
        link,
        new ReadPath(cache, batchContext, events, newRandom()),
        new DirectSets(batchContext, lanes, link, cache),
        new WatchMarks(batchContext.router, loop),
        lanes,
        listing,
        blockedClients,
        idlePops,
        broker,
        trackedKeys);
  }

  public ValueSizes valueSizes() {
    return batchContext.valueSizes();
  }

  public Broker broker() {
    return broker;
  }

  public Channels channels() {
    return broker.channels();
  }

  public Set<ByteString> blockingKeys() {
    return blockedClients.awaitedKeys();
  }

  public TrackedKeys trackedKeys() {
    return trackedKeys;
  }

  /** Returns the setting {@code tracking-table-max-keys}, which is stored from level 9 on. */
  public StoredSetting trackingLimit() {
    return trackingLimit;
  }

  public NotificationSetting notifications() {
    return broker.notifications();
  }

  /** Returns whether no command is in a lane or holds memory. */
  public boolean isIdle() {
    return lanes.isIdle();
  }
}
