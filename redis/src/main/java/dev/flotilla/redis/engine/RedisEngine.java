package dev.flotilla.redis.engine;

import dev.flotilla.client.history.TaskLoop;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.range.KeyInterval;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.pubsub.Broker;
import dev.flotilla.redis.tree.PageCache;
import dev.flotilla.redis.view.Channels;
import dev.flotilla.redis.waiting.Waiters;
import java.util.SplittableRandom;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;

/**
 * Runs the Redis commands of one balancer. Only the environment's loop may use it and its sessions.
 */
public final class RedisEngine {
  /** How long a command waits for a leader, or for other connections' keys in its batch. */
  static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(3);

  static final CallOptions CALL = new CallOptions(PATIENCE_NANOS, null);

  private static final long CACHE_BYTES = 32 << 20;

  /** What all batches together may have read. */
  private static final long MAX_HELD_BYTES = 2 * BatchReads.MAX_BYTES;

  /** A batch that holds less is never refused, so that large reads do not stop small ones. */
  private static final long SMALL_BYTES = 64 << 10;

  final KvService router;
  final CommandTable table;
  final int maxValueBytes;
  final EngineEvents events;
  final Executor loop;
  final Executor scripts;
  final RouterEnvironment.Timer timer;
  final RandomGenerator random;
  final PageCache cache = new PageCache(CACHE_BYTES);
  final RecentKeys recent = new RecentKeys();
  final DatabaseListing listing;
  final Lanes lanes;
  final Waiters waiters;
  final Broker broker;
  private final EngineEnvironment environment;
  private long heldBytes;

  /**
   * @param table must have the commands of {@link SessionCommands} and {@link ListingCommands}
   * @param maxValueBytes the groups' limit of a value
   */
  public RedisEngine(
      KvService router,
      CommandTable table,
      EngineEnvironment environment,
      int maxValueBytes,
      EngineEvents events) {
    this.router = router;
    this.table = table;
    this.environment = environment;
    this.maxValueBytes = maxValueBytes;
    this.events = events;
    this.loop = environment.loop();
    this.scripts = environment.scripts();
    this.timer = environment.router().timer();
    this.random = new SplittableRandom(environment.router().random().nextLong());
    this.listing = new DatabaseListing(router, environment.router(), loop);
    this.lanes = new Lanes(this);
    TaskLoop tasks = new TaskLoop(loop, environment.router());
    KeyInterval keys = RedisKeys.ALL_DATABASES;
    this.waiters = new Waiters(environment.watches(), tasks, keys);
    this.broker = new Broker(router, environment.watches(), tasks, keys);
  }

  /** A session for a new connection. */
  public RedisSession open(SessionPeer peer) {
    return new RedisSession(this, peer);
  }

  public Channels channels() {
    return broker.channels();
  }

  /** Whether no command is in a lane or holds memory. */
  public boolean isIdle() {
    return lanes.keysInUse() == 0 && heldBytes == 0;
  }

  long nanoTime() {
    return environment.router().ticker().nanoTime();
  }

  long wallMillis() {
    return environment.wallMillis().getAsLong();
  }

  /** Changes what a batch holds, and tells whether it may go on with that. */
  boolean hold(long before, long now) {
    heldBytes += now - before;
    return now <= Math.max(before, SMALL_BYTES) || heldBytes <= MAX_HELD_BYTES;
  }
}
