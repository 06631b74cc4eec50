package dev.flotilla.redis.engine;

import com.google.protobuf.ByteString;
import dev.flotilla.client.coordinator.Coordinator;
import dev.flotilla.client.history.DirectFeeds;
import dev.flotilla.client.history.KeyWatches;
import dev.flotilla.client.history.TaskLoop;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.RouterOptions;
import dev.flotilla.client.routing.cache.CacheEvents;
import dev.flotilla.client.routing.cache.RollCalls;
import dev.flotilla.client.routing.call.Router;
import dev.flotilla.client.routing.call.RouterEvents;
import dev.flotilla.common.admission.AdmissionQueue;
import dev.flotilla.common.level.Levels;
import dev.flotilla.common.operation.ValueLimits;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.memory.MemoryPlan;
import dev.flotilla.memory.MemoryPool;
import dev.flotilla.redis.RedisCommands;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.pubsub.Subscriber;
import dev.flotilla.redis.resp.InlineCommand;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.resp.RespVersion;
import dev.flotilla.redis.runtime.EngineEnvironment;
import dev.flotilla.redis.runtime.EngineEvents;
import dev.flotilla.redis.runtime.LargeJobOptions;
import dev.flotilla.redis.runtime.Workers;
import dev.flotilla.redis.session.PendingCommand;
import dev.flotilla.redis.session.RedisSession;
import dev.flotilla.redis.session.SessionConnection;
import dev.flotilla.redis.session.SessionContext;
import dev.flotilla.redis.view.KeyPermissions;
import dev.flotilla.redis.view.RedisLimit;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The real engine, router and state machines on one thread. Requests take no time, so the clock
 * moves only by {@link #advance} and when something waits.
 */
public final class RedisFixture {
  public static final int MAX_VALUE_BYTES = 1 << 20;

  private static final int HISTORY_BYTES = 8 << 20;
  private static final int CACHE_BYTES = 4 << 20;

  public final TestLoop loop = new TestLoop();
  public final MemoryGroups groups = new MemoryGroups(loop);

  /** Applies to the balancers that are added afterwards. */
  public LargeJobOptions largeJobs = LargeJobOptions.DEFAULT;

  public long heapBytes = 384 << 20;
  public int level = Levels.NEWEST;

  private int maxValueBytes = MAX_VALUE_BYTES;
  private final CommandTable table;
  private final Random random = new Random(1);
  private int balancers;
  private Balancer first;
  private Client client;

  /** Creates a fixture with all commands of the module. */
  public RedisFixture() {
    this(RedisCommands.builder().build());
  }

  public RedisFixture(CommandTable table) {
    this.table = table;
    this.first = addBalancer();
    this.client = connect();
  }

  /** Replaces the first balancer with one that gives a command, MULTI or script so much memory. */
  public void limitCommandMemory(long bytes) {
    heapBytes = 2 * bytes;
    first = addBalancer();
    client = connect();
  }

  /** Raises the value size limit of the groups and all balancers to that of a new cluster. */
  public void raiseValueLimit() {
    groups.raiseValueLimit();
    maxValueBytes = ValueLimits.MAX_BYTES;
  }

  /** Adds an engine with a separate router on the same groups. */
  public Balancer addBalancer() {
    return addBalancer(table);
  }

  /** Adds a balancer with a separate command table, so that it shares no compiled scripts. */
  public Balancer addBalancer(CommandTable commands) {
    balancers++;
    return new Balancer(commands);
  }

  /** Returns the balancer that {@link #run} and {@link #connect} use. */
  public Balancer balancer() {
    return first;
  }

  public Client connect() {
    return first.connect();
  }

  /** Runs a command that is quoted as for redis-cli. */
  public Reply run(String line) {
    return client.run(line);
  }

  public Reply run(List<ByteString> command) {
    return client.run(command);
  }

  public Reply call(String... words) {
    return client.call(words);
  }

  public List<Reply> pipeline(String... lines) {
    return client.pipeline(lines);
  }

  public void advance(Duration duration) {
    loop.advance(duration);
    groups.sweep();
    loop.advance(Duration.ZERO);
  }

  /** Writes so much to a key that its group forgets all earlier changes. */
  public void overflowHistory(String key) {
    String value = "x".repeat(MAX_VALUE_BYTES);
    for (int i = 0; i <= HISTORY_BYTES / MAX_VALUE_BYTES; i++) {
      call("SET", key, value);
    }
  }

  public long now() {
    return loop.millis();
  }

  /**
   * Sweeps the garbage, audits the groups, and returns the number of stored parts (sub-records of
   * keys).
   */
  public long storedParts() {
    return groups.storedParts();
  }

  /** Returns the permissions of a user who may read all keys but write none. */
  public static KeyPermissions reader(String name) {
    return new KeyPermissions() {
      @Override
      public String user() {
        return name;
      }

      @Override
      public boolean mayRead(ByteString key) {
        return true;
      }

      @Override
      public boolean mayRead(KeyInterval keys) {
        return true;
      }

      @Override
      public boolean mayWrite(ByteString key) {
        return false;
      }

      @Override
      public boolean mayWrite(KeyInterval keys) {
        return false;
      }
    };
  }

  /** An engine, with the counts of its events. */
  public final class Balancer {
    public final Router router;
    public final RedisEngine engine;
    public final MemoryPool memory;
    public final RollCalls cache;
    private final SessionContext sessions;
    public int batches;
    public int runs;
    public int conflicts;
    public int yields;
    public int splits;
    public int hits;
    public int misses;
    public int refusedForQuota;
    public final List<String> limitEvents = new ArrayList<>();

    /** Runs the batches that have scripts. */
    public Executor scripts = loop;

    /** The executor for long-running commands and scripts. */
    public Executor lengthy = loop;

    /** The executor for large jobs. */
    public Executor locking = task -> lengthy.execute(task);

    private Balancer(CommandTable table) {
      RouterEnvironment environment = new RouterEnvironment(loop, loop, random);
      router =
          new Router(
              groups.layout(level),
              groups,
              environment,
              RouterOptions.defaults(),
              RouterEvents.NONE,
              Coordinator::new);
      TaskLoop tasks = new TaskLoop(loop, environment);
      memory = new MemoryPool(MemoryPlan.forHeap(heapBytes));
      KeyWatches watches =
          new KeyWatches(
              router,
              router,
              new DirectFeeds(router, tasks, CallOptions.DEFAULT),
              tasks,
              CallOptions.DEFAULT);
      cache =
          new RollCalls(
              router,
              router::leaderOf,
              router.liveness(),
              groups,
              environment,
              CACHE_BYTES,
              CacheEvents.NONE);
      engine =
          new RedisEngine(
              router,
              cache,
              table,
              new EngineEnvironment(
                  environment,
                  loop::millis,
                  loop,
                  new Threads(),
                  watches::watch,
                  memory,
                  new AdmissionQueue(
                      router.liveness(), environment.timer()::after, router::wanRttNanos)),
              () -> maxValueBytes,
              largeJobs,
              new Counts());
      sessions = engine.attach(loop, cache);
      router.warmUp();
      loop.advance(Duration.ZERO);
    }

    public Client connect() {
      return new Client(this, false);
    }

    /** Connects as a client of the port for stale reads. */
    public Client connectForStaleReads() {
      return new Client(this, true);
    }

    private final class Threads implements Workers {
      @Override
      public Executor shortTasks() {
        return scripts;
      }

      @Override
      public Executor longTasks() {
        return lengthy;
      }

      @Override
      public Executor lockingTasks() {
        return locking;
      }

      @Override
      public void await(CompletableFuture<?> future) {
        loop.runUntil(future::isDone);
      }
    }

    private final class Counts implements EngineEvents {
      @Override
      public void batchEnded(int commands, int ofBatch) {
        batches++;
        runs += ofBatch;
      }

      @Override
      public void conflict() {
        conflicts++;
      }

      @Override
      public void batchYielded() {
        yields++;
      }

      @Override
      public void refusedForQuota(ByteString prefix, int commands) {
        refusedForQuota += commands;
      }

      @Override
      public void limitExceeded(RedisLimit limit, String command, ByteString key, String error) {
        limitEvents.add(limit + " " + command + " " + key.toStringUtf8());
      }

      @Override
      public void batchSplit() {
        splits++;
      }

      @Override
      public void recordLookups(int found, int absent) {
        hits += found;
        misses += absent;
      }
    }
  }

  /** One connection. */
  public final class Client {
    public final RedisSession session;
    public KeyPermissions rights = KeyPermissions.ALL;

    public RespVersion version = RespVersion.RESP2;
    public boolean blocked;
    public long unreadBytes;

    /** The reason why the engine closed this connection, or null if it has not. */
    public Subscriber.@Nullable DisconnectReason disconnected;

    /** The stored keys to which this client was denied access. */
    public final List<String> denied = new ArrayList<>();

    /** Gives the error for a command that the connection refuses, or null. */
    public Function<List<ByteString>, @Nullable Reply> admission = command -> null;

    /** The commands that the connection runs itself, by their name in lower case. */
    public final Map<String, Supplier<CompletableFuture<Reply>>> local = new HashMap<>();

    private final CommandTable commands;
    private final List<Reply> received = new ArrayList<>();

    private Client(Balancer balancer, boolean readsStale) {
      commands = balancer.sessions.table();
      session = new RedisSession(balancer.sessions, new Peer(), () -> rights, readsStale);
    }

    public Reply run(String line) {
      return pipeline(line).getLast();
    }

    public Reply run(List<ByteString> command) {
      submit(command);
      session.advance();
      return await().getLast();
    }

    public Reply call(String... words) {
      return run(Stream.of(words).map(ByteString::copyFromUtf8).toList());
    }

    public List<Reply> pipeline(String... lines) {
      send(lines);
      return await();
    }

    /** Sends commands without letting the loop run. */
    public void send(String... lines) {
      for (String line : lines) {
        submit(Objects.requireNonNull(InlineCommand.split(ByteString.copyFromUtf8(line))));
      }
      session.advance();
    }

    private void submit(List<ByteString> words) {
      session.submit(new PendingCommand(commands.find(words), words));
    }

    /** Runs the loop until all its commands are answered, and takes their replies. */
    public List<Reply> await() {
      loop.runUntil(() -> session.pendingCount() == 0);
      return take();
    }

    /** Runs what is due now, and takes the replies that have arrived. */
    public List<Reply> take() {
      loop.advance(Duration.ZERO);
      List<Reply> replies = List.copyOf(received);
      received.clear();
      return replies;
    }

    private final class Peer implements SessionConnection {
      @Override
      public @Nullable Reply admit(CommandSpec spec, PendingCommand command) {
        return admission.apply(command.arguments);
      }

      @Override
      public boolean isLocal(CommandSpec spec) {
        return local.containsKey(spec.name());
      }

      @Override
      public CompletableFuture<Reply> runLocal(CommandSpec spec, List<ByteString> command) {
        return Objects.requireNonNull(local.get(spec.name())).get();
      }

      @Override
      public void reply(PendingCommand answered) {
        received.add(answered.reply());
      }

      @Override
      public boolean mayHaveOtherBalancers() {
        return balancers > 1;
      }

      @Override
      public boolean continuesPipeline() {
        return false;
      }

      @Override
      public void push(Reply reply) {
        received.add(reply);
      }

      @Override
      public RespVersion version() {
        return version;
      }

      @Override
      public void beginWaiting() {
        blocked = true;
      }

      @Override
      public void endWaiting() {
        blocked = false;
      }

      @Override
      public long unreadBytes() {
        return unreadBytes;
      }

      @Override
      public void disconnect(Subscriber.DisconnectReason fault) {
        disconnected = fault;
        session.close();
      }

      @Override
      public void onDenied(ByteString key, boolean write) {
        denied.add(key.toStringUtf8());
      }
    }
  }
}
