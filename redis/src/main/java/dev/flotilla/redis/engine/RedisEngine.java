package dev.flotilla.redis.engine;

import dev.flotilla.client.history.TaskLoop;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.lane.LaneContext;
import dev.flotilla.redis.lane.Lanes;
import dev.flotilla.redis.lane.ReadMemory;
import dev.flotilla.redis.listing.DatabaseListing;
import dev.flotilla.redis.pubsub.Broker;
import dev.flotilla.redis.runtime.EngineEnvironment;
import dev.flotilla.redis.runtime.EngineEvents;
import dev.flotilla.redis.session.RedisSession;
import dev.flotilla.redis.session.SessionContext;
import dev.flotilla.redis.session.SessionPeer;
import dev.flotilla.redis.view.Channels;
import dev.flotilla.redis.view.RedisKeys;
import dev.flotilla.redis.waiting.Waiters;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;

/**
 * Runs the Redis commands of one balancer. Only the environment's loop may use it and its sessions.
 */
public final class RedisEngine {
  private final SessionContext parts;

  /**
   * @param maxValueBytes the groups' limit of a value
   */
  public RedisEngine(
      KvService router,
      CommandTable table,
      EngineEnvironment environment,
      int maxValueBytes,
      EngineEvents events) {
    RandomGenerator random = new SplittableRandom(environment.router().random().nextLong());
    DatabaseListing listing = new DatabaseListing(router, environment.router(), environment.loop());
    TaskLoop tasks = new TaskLoop(environment.loop(), environment.router());
    Waiters waiters = new Waiters(environment.watches(), tasks, RedisKeys.ALL_DATABASES);
    Broker broker = new Broker(router, environment.watches(), tasks, RedisKeys.ALL_DATABASES);
    Lanes lanes =
        new Lanes(
            new LaneContext(
                router,
                table,
                maxValueBytes,
                environment,
                events,
                listing,
                waiters,
                broker.channels(),
                random));
    parts =
        new SessionContext(
            table, maxValueBytes, environment, lanes, listing, waiters, broker, random);
  }

  /** A session for a new connection. */
  public RedisSession open(SessionPeer peer) {
    return new RedisSession(parts, peer);
  }

  public Channels channels() {
    return parts.broker().channels();
  }

  ReadMemory memory() {
    return parts.lanes().memory();
  }

  /** Whether no command is in a lane or holds memory. */
  public boolean isIdle() {
    return parts.lanes().isIdle();
  }
}
