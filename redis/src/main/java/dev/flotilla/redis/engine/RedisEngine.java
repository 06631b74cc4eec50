package dev.flotilla.redis.engine;

import dev.flotilla.client.history.TaskLoop;
import dev.flotilla.client.routing.cache.RollCalls;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.lane.LaneContext;
import dev.flotilla.redis.lane.Lanes;
import dev.flotilla.redis.lane.ReadMemory;
import dev.flotilla.redis.listing.DatabaseListing;
import dev.flotilla.redis.pubsub.Broker;
import dev.flotilla.redis.pubsub.NotificationSetting;
import dev.flotilla.redis.pubsub.SubscriberCensus;
import dev.flotilla.redis.read.ReadLoop;
import dev.flotilla.redis.read.ReadPath;
import dev.flotilla.redis.runtime.EngineEnvironment;
import dev.flotilla.redis.runtime.EngineEvents;
import dev.flotilla.redis.session.RedisSession;
import dev.flotilla.redis.session.SessionContext;
import dev.flotilla.redis.session.SessionHome;
import dev.flotilla.redis.session.SessionPeer;
import dev.flotilla.redis.tracking.TrackedKeys;
import dev.flotilla.redis.view.Channels;
import dev.flotilla.redis.view.RedisKeys;
import dev.flotilla.redis.waiting.Waiters;
import java.util.SplittableRandom;
import java.util.function.IntSupplier;
import java.util.random.RandomGenerator;

/**
 * Runs the Redis commands of one balancer. Only the environment's loop may use it, or a session
 * that has {@linkplain EngineAccess joined} it.
 */
public final class RedisEngine {
  private final SessionContext parts;
  private final LaneContext laneContext;
  private final EngineEvents events;

  /**
   * @param cache that of the environment's loop
   * @param maxValueBytes the groups' limit of a value, which may rise; any thread may ask
   */
  public RedisEngine(
      KvService router,
      RollCalls cache,
      CommandTable table,
      EngineEnvironment environment,
      IntSupplier maxValueBytes,
      EngineEvents events) {
    RandomGenerator random = new SplittableRandom(environment.router().random().nextLong());
    DatabaseListing listing = new DatabaseListing(router, environment.router(), environment.loop());
    TaskLoop tasks = new TaskLoop(environment.loop(), environment.router());
    Waiters waiters = new Waiters(environment.watches(), tasks, RedisKeys.ALL_DATABASES);
    Broker broker = new Broker(router, environment.watches(), tasks, RedisKeys.ALL_DATABASES);
    this.events = events;
    laneContext =
        new LaneContext(
            router,
            cache,
            table,
            maxValueBytes,
            environment,
            events,
            listing,
            waiters,
            broker,
            random);
    Lanes lanes = new Lanes(laneContext);
    parts =
        new SessionContext(
            table,
            maxValueBytes,
            environment,
            lanes,
            listing,
            waiters,
            broker,
            new TrackedKeys(environment.watches(), tasks),
            random);
  }

  /** The way of the reads of one event loop's sessions. */
  public ReadPath readPath(ReadLoop loop) {
    return new ReadPath(
        loop,
        laneContext,
        events,
        new SplittableRandom(parts.environment().router().random().nextLong()));
  }

  /** A session for a new connection. Any loop may call it. */
  public RedisSession open(SessionHome home, SessionPeer peer) {
    return new RedisSession(parts, home, peer);
  }

  public SubscriberCensus census() {
    return parts.broker().census();
  }

  public Channels channels() {
    return parts.broker().channels();
  }

  /** For how many keys any blocked command waits. */
  public int awaitedKeys() {
    return parts.waiters().awaitedKeys();
  }

  public TrackedKeys trackedKeys() {
    return parts.trackedKeys();
  }

  public NotificationSetting notifications() {
    return parts.broker().notifications();
  }

  ReadMemory memory() {
    return parts.lanes().memory();
  }

  /** Whether no command is in a lane or holds memory. */
  public boolean isIdle() {
    return parts.lanes().isIdle();
  }
}
