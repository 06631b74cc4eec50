package dev.flotilla.simulation.redis;

import com.google.protobuf.ByteString;
import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.common.operation.ValueLimits;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.raft.fsm.StateMachine;
import dev.flotilla.redis.view.RedisKeys;
import dev.flotilla.redis.view.ValueSizes;
import dev.flotilla.simulation.check.StateAudits;
import dev.flotilla.simulation.check.TxnChecker;
import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.Host;
import dev.flotilla.simulation.world.RouterProcess;
import dev.flotilla.simulation.world.World;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The Redis clients of a simulation run. Sends steps (commands, MULTIs and scripts) in pipelines
 * through all balancers, and checks the replies and the stored data. A large job is a command that
 * runs as a multi-step transaction with two-phase locking, and a part is a sub-record of a key,
 * such as a page of a collection's B+tree.
 *
 * <p>The main clients work on a key set: a few keys with the history of all steps on them. They
 * switch to a new set when the history is full, before it becomes too expensive to check. A port is
 * one balancer's Redis server.
 */
public final class RedisWorkload {
  /** The maximum size of a stored value. The root page of a hash holds up to half this size. */
  private static final int MAX_VALUE_BYTES = 16 << 10;

  /**
   * The limit on concurrent pipelines. New pipelines do not wait for earlier ones, because a few
   * faults would otherwise stall the whole workload.
   */
  private static final int MAX_CONNECTIONS = 40;

  private static final int MAX_PIPELINE = 4;
  private static final int MAX_RETURNED_COMMITS = 4;

  private final World world;
  private final SplittableRandom random;
  private final RedisStepGenerator generator;
  private final List<SimulatedRedisPort> ports = new ArrayList<>();
  private final List<RedisKeySet> keySets = new ArrayList<>();
  private final CounterSessions counters;
  private final ListeningSessions listeners;

  /** Checks that a pipelined write never overtakes an earlier one that is being retried. */
  private final StalledPipelines stalledPipelines;

  private final DatabaseSizeClient databaseSizeClient;
  private final FlushClients flushClients;
  private final LargeJobClients largeJobs;
  private final HotKeyClients hotKeys;
  private final FieldExpiryClients fieldExpiryClients;
  private final BurstClients bursts;
  private final OverlappingWriters overlappingWriters;
  private final DatabaseClients databaseClients;
  private final WatchClients watchClients;
  private SimulatedRedisPort.JobMode jobMode = SimulatedRedisPort.JobMode.ORDINARY;
  private Supplier<List<TxnChecker.DecidedCommit>> decidedCommits = List::of;
  private int connections;
  private boolean bypassesCache;
  private boolean usesLargeValues;
  private boolean usesPagedStrings;
  private boolean sendsOnlyBursts;

  public RedisWorkload(World world, SplittableRandom random) {
    this.world = world;
    this.random = random;
    this.generator = new RedisStepGenerator(random.split());
    // The arbitrary ids select independent random generators. With "stale", a connection accepts
    // stale reads.
    this.counters =
        new CounterSessions(
            world,
            world.randomStream(26_101, /* sequence= */ 0),
            stale -> ports.get(random.nextInt(ports.size())).connectLongLived(stale));
    this.listeners =
        new ListeningSessions(world, world.randomStream(26_102, /* sequence= */ 0), ports);
    this.stalledPipelines =
        new StalledPipelines(world, world.randomStream(26_103, /* sequence= */ 0));
    this.databaseSizeClient =
        new DatabaseSizeClient(world, world.randomStream(26_104, /* sequence= */ 0), ports);
    this.flushClients =
        new FlushClients(world, world.randomStream(26_187, /* sequence= */ 0), ports);
    this.largeJobs =
        new LargeJobClients(
            world,
            world.randomStream(26_105, /* sequence= */ 0),
            () -> ports.get(random.nextInt(ports.size())));
    this.hotKeys = new HotKeyClients(world, world.randomStream(26_106, /* sequence= */ 0), ports);
    this.fieldExpiryClients =
        new FieldExpiryClients(world, world.randomStream(26_107, /* sequence= */ 0), ports);
    this.databaseClients =
        new DatabaseClients(world, world.randomStream(26_109, /* sequence= */ 0), ports);
    this.watchClients =
        new WatchClients(world, world.randomStream(26_110, /* sequence= */ 0), ports);
    this.overlappingWriters =
        new OverlappingWriters(world, world.randomStream(26_171, /* sequence= */ 0), ports);
    this.bursts = new BurstClients(world, world.randomStream(26_108, /* sequence= */ 0), ports);
  }

  /**
   * Sends all reads to the leaders instead of the balancers' read caches. Must be called before the
   * first read.
   */
  public void bypassCache() {
    bypassesCache = true;
  }

  /** Returns the groups' limit on a value, which a string of several pages needs to be higher. */
  public static int maxValueBytes(boolean hasPagedStrings) {
    return hasPagedStrings ? 4 * ValueLimits.STRING_PAGE_BYTES : MAX_VALUE_BYTES;
  }

  public void usePagedStrings() {
    usesPagedStrings = true;
  }

  public void useLargeValues() {
    usesLargeValues = true;
  }

  /**
   * Lowers the size threshold, so that even commands on a few records run as large jobs. Must be
   * called before the first command.
   *
   * @param onlyHotKeys whether to replace the main clients with the {@link HotKeyClients}, and
   *     inject no faults into the Redis servers
   */
  public void useLargeJobs(TxnChecker checker, boolean onlyHotKeys) {
    jobMode =
        onlyHotKeys
            ? SimulatedRedisPort.JobMode.LARGE_WITHOUT_FAULTS
            : SimulatedRedisPort.JobMode.LARGE;
    decidedCommits = checker::decidedCommits;
  }

  /**
   * Starts a round of the {@link HotKeyClients}, which check that large jobs do not starve, or of
   * the {@link LargeJobClients}, which check their atomicity.
   */
  public void runLargeJobRound() {
    refreshPorts();
    if (jobMode == SimulatedRedisPort.JobMode.LARGE_WITHOUT_FAULTS) {
      hotKeys.begin();
    } else {
      largeJobs.begin();
    }
  }

  /** Returns the first few Commit commands of large jobs that were applied after the given time. */
  public List<Command> largeCommitsAfter(long nanos) {
    return decidedCommits.get().stream()
        .filter(it -> it.atNanos() > nanos && it.commit().getCommit().getLarge())
        .limit(MAX_RETURNED_COMMITS)
        .map(TxnChecker.DecidedCommit::commit)
        .toList();
  }

  /**
   * Makes one of the {@link CounterSessions}, which check the staleness of reads, read or increment
   * a counter.
   */
  public void runCounterOperation() {
    refreshPorts();
    counters.begin();
  }

  /**
   * Makes the {@link ListeningSessions}, which check Pub/Sub, keyspace notifications and CLIENT
   * TRACKING, subscribe, read or publish.
   */
  public void runListenerOperation() {
    refreshPorts();
    listeners.begin();
  }

  /** Makes the {@link DatabaseSizeClient} change or count its keys. */
  public void countKeys() {
    refreshPorts();
    databaseSizeClient.begin();
  }

  /** Makes one of the {@link FlushClients} send a command. */
  public void runFlushOperation() {
    refreshPorts();
    flushClients.begin();
  }

  /** Makes the {@link DatabaseClients} send steps of the given mix. */
  public void runDatabaseOperation(CommandMix mix) {
    refreshPorts();
    databaseClients.begin(mix);
    if (mix == CommandMix.WATCHES) {
      watchClients.begin();
    }
  }

  /** Returns the stored names of keys that may have a mark. */
  public List<ByteString> watchedKeys() {
    return watchClients.watchedKeys().stream()
        .map(key -> RedisKeys.of(0, ByteString.copyFromUtf8(key)))
        .toList();
  }

  /** Makes one of the {@link FieldExpiryClients} send a command. */
  public void runFieldExpiryOperation() {
    refreshPorts();
    fieldExpiryClients.begin();
  }

  /**
   * Stops the main clients, whose conflicts would prevent the balancer from combining writes into
   * shared transactions.
   */
  public void sendOnlyBursts() {
    sendsOnlyBursts = true;
  }

  /** Makes many clients write through one balancer at the same instant. */
  public void sendBurst() {
    refreshPorts();
    bursts.begin();
  }

  /** Makes clients write the same keys through all balancers. */
  public void sendOverlappingWrites() {
    refreshPorts();
    overlappingWriters.begin();
  }

  /**
   * Describes the messages and invalidations that clients have yet to receive, and the expired hash
   * fields that balancers have yet to delete.
   */
  public List<String> pendingBackgroundWork() {
    return Stream.concat(
            listeners.missingNotifications().stream(), fieldExpiryClients.unreclaimed(leaders()))
        .toList();
  }

  /** Opens a connection, and sends either a pipeline or a WATCH followed by a MULTI. */
  public void begin() {
    refreshPorts();
    if (connections == MAX_CONNECTIONS
        || sendsOnlyBursts
        || jobMode == SimulatedRedisPort.JobMode.LARGE_WITHOUT_FAULTS) {
      return;
    }
    SimulatedRedisPort.Connection connection = ports.get(random.nextInt(ports.size())).connect();
    if (keySets.isEmpty() || keySets.getLast().history.isFull()) {
      keySets.add(new RedisKeySet(keySets.size(), new RedisHistory(world)));
      // The first step fills the key set's collections with several pages of elements.
      send(connection, keySets.getLast(), List.of(generator.fill(keySets.getLast())));
      return;
    }
    RedisKeySet keySet = keySets.getLast();
    int kind = random.nextInt(20);
    if (kind == 0) {
      // Create a multi-page list with a short TTL, which no step of the history accesses.
      exchange(connection, generator.expiringList(keySet), _ -> {});
      stalledPipelines.begin(ports.get(random.nextInt(ports.size())));
    } else if (kind < 4 && ports.stream().allMatch(SimulatedRedisPort::marksAbsentKeys)) {
      watchAndWrite(connection, keySet);
    } else {
      int length = kind < 12 ? 1 : 2 + random.nextInt(MAX_PIPELINE - 1);
      send(connection, keySet, Stream.generate(() -> generateStep(keySet)).limit(length).toList());
    }
  }

  private RedisStep generateStep(RedisKeySet keySet) {
    if (usesLargeValues && random.nextInt(5) == 0) {
      return generator.generateRanges(keySet.ranges, RedisText.LARGE_VALUES.chunkBytes());
    }
    if (usesPagedStrings && random.nextInt(3) == 0) {
      return generator.generatePatches(keySet.ranges);
    }
    return jobMode == SimulatedRedisPort.JobMode.LARGE && random.nextInt(5) == 0
        ? generator.generateLarge(keySet)
        : generator.generate(keySet);
  }

  /** Creates a simulated Redis server for each balancer whose process is new or has restarted. */
  private void refreshPorts() {
    for (int i = 0; i < world.balancers().size(); i++) {
      RouterProcess process = world.balancers().get(i).process();
      if (i < ports.size() && ports.get(i).process.hasEnded()) {
        ports.remove(i).breakConnections();
      } else if (i < ports.size()) {
        continue;
      }
      ports.add(
          i,
          new SimulatedRedisPort(
              world,
              process,
              maxValueBytes(usesPagedStrings),
              usesLargeValues ? RedisText.LARGE_VALUES : ValueSizes.INLINE,
              bypassesCache,
              jobMode,
              random.split()));
    }
  }

  private void exchange(
      SimulatedRedisPort.Connection connection, List<String> lines, Consumer<List<String>> done) {
    connections++;
    connection.send(
        lines,
        replies -> {
          connections--;
          List<String> texts = replies.stream().map(RedisText::of).toList();
          world.trace().event(0, "redis", lines.size(), replies.size(), texts.hashCode());
          done.accept(texts);
        });
  }

  private void send(
      SimulatedRedisPort.Connection connection, RedisKeySet keySet, List<RedisStep> pipeline) {
    connections++;
    keySet.history.send(connection, pipeline, _ -> connections--);
  }

  /** Sends WATCH and GET for a key, and then writes in a MULTI. */
  private void watchAndWrite(SimulatedRedisPort.Connection connection, RedisKeySet keySet) {
    String watched = generator.pick(keySet.strings);
    RedisStep write = generator.set(generator.pick(keySet.strings));
    connections++;
    keySet.history.watch(
        connection,
        watched,
        List.of(RedisStepGenerator.get(watched)),
        watch -> {
          if (watch == null || keySet.history.isFull()) {
            connections--;
          } else {
            keySet.history.exec(watch, List.of(write), () -> connections--);
          }
        });
  }

  /**
   * Returns whether every command has received its reply or lost its connection, and no balancer
   * still has a command queued or running.
   */
  public boolean isIdle() {
    refreshPorts();
    return connections == 0
        && counters.isIdle()
        && listeners.isIdle()
        && stalledPipelines.isIdle()
        && databaseSizeClient.isIdle()
        && flushClients.isIdle()
        && largeJobs.isIdle()
        && hotKeys.isIdle()
        && fieldExpiryClients.isIdle()
        && bursts.isIdle()
        && overlappingWriters.isIdle()
        && databaseClients.isIdle()
        && watchClients.isIdle()
        && ports.stream().allMatch(SimulatedRedisPort::isIdle);
  }

  private List<StateMachine> leaders() {
    List<StateMachine> leaders = new ArrayList<>();
    for (int group : world.groups()) {
      Host leader = world.isMvccGroup(group) ? null : world.leader(group);
      StateMachine machine = leader == null ? null : leader.stateMachine(group);
      if (machine != null) {
        leaders.add(machine);
      }
    }
    return leaders;
  }

  /** Checks the final stored data. All groups must have leaders and no locks. */
  public void checkAtEnd() {
    long now = world.timeline().nowNanos();
    SlotTable first = world.topology().slots();
    SlotTable last = world.balancers().getFirst().router().slots();
    for (String key : check(leaders(), "at the end", now, now)) {
      int slot = Slots.of(RedisKeys.of(0, ByteString.copyFromUtf8(key)));
      world
          .coverage()
          .hitIf(first.groupOf(slot) != last.groupOf(slot), CoverageMark.PARTS_IN_MOVED_SLOT);
    }
  }

  /**
   * Checks groups that were restored from a consistent cut (one log position per group) taken
   * between the two times.
   */
  public void checkRestored(Collection<StateMachine> groups, long beganNanos, long endedNanos) {
    List<String> withParts =
        check(groups, "restored from the cut that began at " + beganNanos, beganNanos, endedNanos);
    world.coverage().hitIf(!withParts.isEmpty(), CoverageMark.PARTS_RESTORED);
    flushClients.checkRestored(groups, beganNanos, endedNanos);
    groups.forEach(StateAudits::requireNoRangeLock);
  }

  /**
   * Audits the stored data, adds it as a read to each key set's history of steps, and returns the
   * keys that have parts. {@code checkParts} counts a key's parts, and fails if any is missing or
   * orphaned.
   */
  private List<String> check(
      Collection<StateMachine> groups, String where, long beganNanos, long endedNanos) {
    groups.forEach(group -> StateAudits.requireConsistent(group, where));
    groups.forEach(
        group -> StateAudits.requireNoTransactionState(group, "no lock or intent is left"));
    largeJobs.checkStored(groups, where);
    overlappingWriters.checkStored(groups, where, beganNanos);
    databaseClients.recordStored(groups, where, beganNanos, endedNanos);
    StoredTrees stored = new StoredTrees(groups, 0, where);
    fieldExpiryClients.keys().forEach(stored::checkParts);
    List<String> withParts = new ArrayList<>();
    for (RedisKeySet keySet : keySets) {
      stored.checkParts(keySet.expiring);
      RedisModel contents = new RedisModel();
      for (String key : keySet.keys()) {
        if (stored.checkParts(key) > 0) {
          withParts.add(key);
        }
        contents.store(key, stored.elements(key));
      }
      keySet.history.recordSnapshot(where, contents, beganNanos, endedNanos);
    }
    return withParts;
  }

  /** Checks the histories for linearizability, and returns the number of steps. */
  public int checkHistory() {
    return keySets.stream().mapToInt(keySet -> keySet.history.check()).sum()
        + databaseClients.checkHistories()
        + watchClients.checkHistories();
  }
}
