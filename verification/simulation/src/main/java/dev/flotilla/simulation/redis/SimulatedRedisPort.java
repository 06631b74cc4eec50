package dev.flotilla.simulation.redis;

import com.google.protobuf.ByteString;
import dev.flotilla.client.history.DirectFeeds;
import dev.flotilla.client.history.KeyWatches;
import dev.flotilla.client.history.TaskLoop;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.cache.RollCalls;
import dev.flotilla.client.routing.call.Router;
import dev.flotilla.client.routing.request.StepRequest;
import dev.flotilla.common.admission.AdmissionQueue;
import dev.flotilla.common.admission.Presence;
import dev.flotilla.common.level.Levels;
import dev.flotilla.memory.MemoryPlan;
import dev.flotilla.memory.MemoryPool;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.ReadJournal;
import dev.flotilla.redis.RedisCommands;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.engine.RedisEngine;
import dev.flotilla.redis.pubsub.EventFlags;
import dev.flotilla.redis.pubsub.Roster;
import dev.flotilla.redis.pubsub.Subscriber;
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
import dev.flotilla.redis.tracking.TrackingMode;
import dev.flotilla.redis.view.KeyPermissions;
import dev.flotilla.redis.view.RedisKeys;
import dev.flotilla.redis.view.ValueSizes;
import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.HostClock;
import dev.flotilla.simulation.world.Protobufs;
import dev.flotilla.simulation.world.RouterProcess;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The Redis server of one simulated balancer: the production engine that executes Redis commands,
 * with up to four event loops and in-memory connections that skip RESP encoding. Ordinarily,
 * commands run in batches as optimistic transactions. A large job is a command that instead runs in
 * several steps (requests) with two-phase locking, and keeps its locks by renewing a lease.
 * Coverage marks count the situations that a simulation run has reached.
 */
final class SimulatedRedisPort {
  private static final int MAX_SCRIPT_NANOS = 2_000_000;

  private static final int MAX_GAP_NANOS = 3_000_000;
  private static final int MAX_HALF_CLOSE_DELAY_NANOS = 1_500_000_000;
  private static final Reply RATE_LIMITED = Reply.error("TRYAGAIN beyond the rate");

  /**
   * Selects whether commands on just a few records run as large jobs, and whether this server
   * injects faults.
   */
  enum JobMode {
    ORDINARY,
    /** Ordinary transactions, without injected timeouts or rate-limit errors. */
    ORDINARY_WITHOUT_FAULTS,
    LARGE,
    /** Large jobs, without injected timeouts, shortened leases or rate-limit errors. */
    LARGE_WITHOUT_FAULTS
  }

  /** The balancer's simulated process, with its connections and timers. */
  final RouterProcess process;

  final AdmissionQueue admission;

  /** The round trip to other sites that the engine is told of. */
  long wanRttNanos;

  /** How long a script waits for a worker thread. */
  long workerQueueNanos;

  long endedBatches;

  /** How often the mark of a watched key may not have been stored. */
  long failedMarks;

  /** Whether even small commands may run as large jobs. */
  final boolean prefersLargeJobs;

  private final boolean hasFaults;
  private final boolean usesLargeValues;
  private final World world;
  private final RedisEngine engine;
  private final SimulatedLoops loops;

  /** The services that the connections of one event loop share, for each loop. */
  private final List<SessionContext> sessions = new ArrayList<>();

  private final SplittableRandom clientRandom;
  private final Set<Connection> awaitingReplies = new LinkedHashSet<>();
  private final Set<ByteString> unwritableKeys = new LinkedHashSet<>();
  private final Set<ByteString> hurriedKeys = new LinkedHashSet<>();
  private final List<Runnable> largeStepTasks = new ArrayList<>();
  private boolean isEnablingNotifications;
  private boolean isReclaiming;
  private final LockConfirmations confirmations = new LockConfirmations();
  private long batchRuns;

  SimulatedRedisPort(
      World world,
      RouterProcess process,
      int maxValueBytes,
      ValueSizes valueSizes,
      boolean bypassesCache,
      JobMode jobMode,
      SplittableRandom random) {
    this.world = world;
    this.usesLargeValues = valueSizes.allowsLargeValues();
    this.process = process;
    this.prefersLargeJobs = jobMode == JobMode.LARGE || jobMode == JobMode.LARGE_WITHOUT_FAULTS;
    this.hasFaults = jobMode == JobMode.ORDINARY || jobMode == JobMode.LARGE;
    long skewMillis = random.nextInt(-20, 20);
    this.loops = new SimulatedLoops(world, process, random.split());
    Router router = process.router();
    TaskLoop loop = new TaskLoop(process, process.environment());
    // The engine watches keys to learn of other balancers' writes. With DirectFeeds, each watch
    // polls the groups for changes itself, through the router.
    KeyWatches watches =
        new KeyWatches(
            router,
            router,
            new DirectFeeds(router, loop, CallOptions.DEFAULT),
            loop,
            CallOptions.DEFAULT);
    this.admission =
        new AdmissionQueue(
            router.liveness(), process.environment().timer()::after, router::wanRttNanos);
    EngineEnvironment environment =
        new EngineEnvironment(
            process.environment(),
            () -> HostClock.wallMillisAt(world.timeline().nowNanos()) + skewMillis,
            loops.all.getFirst(),
            new SingleThreadWorkers(
                world,
                task -> process.after(workerQueueNanos + random.nextInt(MAX_SCRIPT_NANOS), task)),
            watches::watch,
            new MemoryPool(MemoryPlan.forHeap(384 << 20)),
            admission);
    // The balancer's read cache, named after the requests (roll calls) with which it asks the
    // groups which keys have changed.
    RollCalls cache = process.openCache();
    this.engine =
        new RedisEngine(
            new FaultInjectingRouter(
                router,
                random.split(),
                // The percentage of requests that get a short timeout.
                hasFaults ? 5 * random.nextInt(3) : 0,
                unwritableKeys,
                hurriedKeys,
                this::onLargeStep,
                () -> failedMarks++,
                () -> wanRttNanos),
            cache,
            RedisCommands.builder().build(),
            environment,
            () -> maxValueBytes,
            jobMode == JobMode.ORDINARY || jobMode == JobMode.ORDINARY_WITHOUT_FAULTS
                ? LargeJobOptions.DEFAULT.withValueSizes(valueSizes)
                : new LargeJobOptions(
                        // The records above which a job is large, and the records per step.
                        random.nextInt(2, LargeJobClients.KEYS), random.nextInt(1, 4))
                    .withValueSizes(valueSizes),
            new EngineObserver());
    for (SimulatedLoops.Loop each : loops.all) {
      RollCalls loopCache = sessions.isEmpty() ? cache : process.newCache(each::after);
      sessions.add(
          engine.attach(each, bypassesCache ? process.disabledCache(each::after) : loopCache));
    }
    this.clientRandom = random.split();
  }

  /** Makes this balancer's writes to a key of database 0 fail for a while. */
  void refuseWrites(String key, long nanos) {
    ByteString stored = RedisKeys.of(0, ByteString.copyFromUtf8(key));
    unwritableKeys.add(stored);
    process.after(nanos, () -> unwritableKeys.remove(stored));
  }

  /** Makes this balancer's writes to a key time out at once, for a while. */
  void timeOutWrites(int database, String key, long nanos) {
    ByteString stored = RedisKeys.of(database, ByteString.copyFromUtf8(key));
    hurriedKeys.add(stored);
    process.after(nanos, () -> hurriedKeys.remove(stored));
  }

  /** Runs the task once, when a large job next sends a step. */
  void atNextLargeStep(Runnable task) {
    largeStepTasks.add(task);
  }

  private void onLargeStep(StepRequest step) {
    if (step.isWrite()) {
      confirmations.onCommand(Protobufs.parse(Command.parser(), step.body()));
    } else if (step.isTurn()) {
      boolean ends = Protobufs.parse(ReadJournal.parser(), step.body()).getTurn().getEnds();
      world.coverage().hitIf(ends, CoverageMark.TURN_ENDED);
    } else {
      Query query = Protobufs.parse(Query.parser(), step.body());
      // Only the range lock of a single command has a pause factor.
      if (query.hasProbeRange() && query.getProbeRange().getPauseFactor() == 0) {
        confirmations.onStart(query.getProbeRange().getAttempt());
      }
      var read = query.getSnapshot();
      if (!read.hasOwner()) {
        return; // a probe belongs to no transaction
      }
      confirmations.onRead(read.getOwner());
    }

    largeStepTasks.forEach(process::execute);
    largeStepTasks.clear();
  }

  /** Starts the periodic deletion of expired hash fields, unless it is already running. */
  void startReclaimingExpiredFields() {
    if (!isReclaiming) {
      isReclaiming = true;
      loops.all.getFirst().execute(this::tick);
    }
  }

  private void tick() {
    engine.removeExpiredHashFields();
    loops.all.getFirst().after(1_000_000_000, this::tick);
  }

  Connection connect() {
    return new Connection(/* readsStale= */ false, /* isLongLived= */ false);
  }

  /** Opens a long-lived connection, which the client never half-closes. */
  Connection connectLongLived(boolean readsStale) {
    return new Connection(readsStale, /* isLongLived= */ true);
  }

  /** Opens a long-lived RESP3 connection with CLIENT TRACKING ON. */
  Connection connectWithTracking() {
    Connection connection = new Connection(clientRandom.nextBoolean(), /* isLongLived= */ true);
    connection.version = RespVersion.RESP3;
    TrackingMode mode =
        new TrackingMode(
            TrackingMode.Scope.ALL_READS,
            new TreeSet<>(ByteString.unsignedLexicographicalComparator()),
            /* noLoop= */ false);
    connection.loop.execute(() -> {
      var _ = connection.session.tracking().turnOn(mode, null);
    });
    return connection;
  }

  /**
   * Returns whether this balancer has the given keyspace notifications enabled. If not, starts
   * enabling them for the cluster.
   */
  boolean ensureNotifications(EventFlags wanted) {
    boolean isSet = engine.notifications().isSetTo(wanted);
    if (!isSet && !isEnablingNotifications) {
      isEnablingNotifications = true;
      process.execute(() -> {
        var _ =
            engine.notifications().change(wanted).thenRun(() -> isEnablingNotifications = false);
      });
    }
    return isSet;
  }

  /** Tells this balancer which balancers are alive. */
  void setRoster(Roster roster) {
    engine.broker().setRoster(() -> roster);
  }

  /** Fails the pending pipelines after the balancer's process has ended. */
  void breakConnections() {
    List.copyOf(awaitingReplies).forEach(Connection::finish);
  }

  boolean isIdle() {
    return engine.isIdle();
  }

  /** Returns whether the balancer has learnt of the level at which WATCH marks absent keys. */
  boolean marksAbsentKeys() {
    return process.router().knowsLevel() && process.router().layout().level() >= Levels.V0_8;
  }

  /**
   * A client connection that sends one pipeline at a time. A pipeline may arrive in two pieces, hit
   * a rate limit, or be followed by a half-close.
   */
  final class Connection implements SessionConnection {
    private final SimulatedLoops.Loop loop;
    private final RedisSession session;
    private final boolean isLongLived;
    private List<Reply> replies = new ArrayList<>();
    private Consumer<List<Reply>> done = _ -> {};
    private int expected;
    private boolean inPipeline;
    private RespVersion version = RespVersion.RESP2;
    private boolean isClosed;
    String caller = "";

    /** When each command of the pipeline was blocked, by its index. */
    final Map<Integer, Long> blockedNanos = new TreeMap<>();

    /** The out-of-band push messages received so far. */
    final List<Reply> pushes = new ArrayList<>();

    /** The number of pushes that arrived before the most recent reply. */
    int pushesBeforeReply;

    private Connection(boolean readsStale, boolean isLongLived) {
      int index = clientRandom.nextInt(sessions.size());
      this.loop = loops.all.get(index);
      this.session =
          new RedisSession(sessions.get(index), this, () -> KeyPermissions.ALL, readsStale);
      this.isLongLived = isLongLived;
    }

    /**
     * Sends a pipeline.
     *
     * @param onReplies receives the replies, which are fewer than the commands if the connection
     *     breaks
     */
    void send(List<String> lines, Consumer<List<Reply>> onReplies) {
      int splitAt =
          clientRandom.nextInt(4) == 0 ? 1 + clientRandom.nextInt(lines.size()) : lines.size();
      send(lines, splitAt, clientRandom.nextInt(MAX_GAP_NANOS), onReplies);
    }

    /** Sends the first {@code splitAt} commands immediately, and the rest after a delay. */
    void send(List<String> lines, int splitAt, int gapNanos, Consumer<List<Reply>> onReplies) {
      replies = new ArrayList<>();
      done = onReplies;
      blockedNanos.clear();
      if (isBroken()) {
        finish();
        return;
      }
      awaitingReplies.add(this);
      expected = lines.size();

      loop.execute(() -> {
        inPipeline = false;
        submit(lines.subList(0, splitAt));
        if (splitAt < lines.size()) {
          loop.after(gapNanos, () -> submit(lines.subList(splitAt, lines.size())));
        } else if (!isLongLived && clientRandom.nextInt(10) == 0) {
          loop.after(
              clientRandom.nextInt(MAX_HALF_CLOSE_DELAY_NANOS),
              () -> session.endInput(Presence.GAVE_UP));
        }
      });
    }

    /**
     * Sends a pipeline and passes on the text of its last reply, or an empty string if the
     * connection breaks.
     */
    void sendForLastReply(List<String> lines, Consumer<String> onLastReply) {
      send(
          lines,
          all -> {
            String last = all.size() < lines.size() ? "" : RedisText.of(all.getLast());
            world.trace().event(0, "redis", lines.size(), all.size(), last.hashCode());
            onLastReply.accept(last);
          });
    }

    /** Ends the client's input. The replies still arrive. */
    void hangUp(Presence how) {
      loop.execute(() -> session.endInput(how));
    }

    @Override
    public String callerName() {
      return caller;
    }

    SimulatedRedisPort port() {
      return SimulatedRedisPort.this;
    }

    boolean isBroken() {
      return isClosed || process.hasEnded();
    }

    void close() {
      isClosed = true;
      loop.execute(session::close);
      if (awaitingReplies.contains(this)) {
        finish();
      }
    }

    private void submit(List<String> lines) {
      for (String line : lines) {
        List<ByteString> arguments =
            usesLargeValues ? RedisText.commandWithLargeValues(line) : RedisText.command(line);
        session.submit(new PendingCommand(sessions.getFirst().table().find(arguments), arguments));
        inPipeline = true;
      }
      session.advance();
    }

    private void finish() {
      awaitingReplies.remove(this);
      // Run the callback as a separate event, because the engine would swallow a violation that it
      // throws.
      world.timeline().after(0, () -> done.accept(replies));
    }

    @Override
    public void reply(PendingCommand command) {
      loop.requireCurrent();
      replies.add(command.reply());
      pushesBeforeReply = pushes.size();
      if (replies.size() == expected && awaitingReplies.contains(this)) {
        finish();
      }
    }

    @Override
    public boolean continuesPipeline() {
      return inPipeline;
    }

    @Override
    public @Nullable Reply admit(CommandSpec spec, PendingCommand command) {
      loop.requireCurrent();
      return hasFaults && spec.needsCluster() && clientRandom.nextInt(100) == 0
          ? RATE_LIMITED
          : null;
    }

    @Override
    public RespVersion version() {
      return version;
    }

    @Override
    public void beginWaiting() {
      loop.requireCurrent();
      world.coverage().hit(CoverageMark.REDIS_POP_WAITED);
      blockedNanos.put(replies.size(), world.timeline().nowNanos());
    }

    @Override
    public void endWaiting() {}

    @Override
    public void onDenied(ByteString key, boolean write) {}

    @Override
    public void push(Reply reply) {
      loop.requireCurrent();
      pushes.add(reply);
    }

    @Override
    public long unreadBytes() {
      return 0;
    }

    @Override
    public void disconnect(Subscriber.DisconnectReason fault) {
      loop.requireCurrent();
      close();
    }

    @Override
    public boolean isLocal(CommandSpec spec) {
      return false;
    }

    @Override
    public CompletableFuture<Reply> runLocal(CommandSpec spec, List<ByteString> command) {
      throw new UnsupportedOperationException();
    }
  }

  private record SingleThreadWorkers(World world, Executor shortTasks) implements Workers {
    @Override
    public Executor longTasks() {
      return shortTasks;
    }

    @Override
    public void await(CompletableFuture<?> future) {
      // There is only one thread, so the simulation continues within this call.
      long deadlineNanos = world.timeline().nowNanos() + TimeUnit.MINUTES.toNanos(1);
      while (!future.isDone()) {
        if (!world.timeline().step(deadlineNanos)) {
          throw new IllegalStateException("a worker's read got no answer");
        }
      }
    }
  }

  /** Returns how often the batches that have ended were executed. */
  long batchRuns() {
    return batchRuns;
  }

  private final class EngineObserver implements EngineEvents {
    @Override
    public void largeTransactionEnded(boolean succeeded, long nanos) {
      if (!confirmations.end() && succeeded) {
        world.report(
            new Violation(
                "a large job confirms its locks", "no Commit or Renew followed its reads"));
      }
    }

    @Override
    public void conflict() {
      world.coverage().hit(CoverageMark.REDIS_CONFLICT);
    }

    /**
     * Records that a batch of commands waited, because another batch had claimed (reserved) a key
     * that it intends to write.
     */
    @Override
    public void batchYielded() {
      world.coverage().hit(CoverageMark.REDIS_YIELDED_TO_CLAIM);
    }

    @Override
    public void batchEnded(int jobs, int runs) {
      batchRuns += runs;
      endedBatches++;
    }

    @Override
    public void batchSplit() {
      world.coverage().hit(CoverageMark.REDIS_BATCH_SPLIT);
    }
  }
}
