package dev.flotilla.simulation.redis;

import com.google.protobuf.ByteString;
import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.raft.fsm.StateMachine;
import dev.flotilla.redis.view.RedisKeys;
import dev.flotilla.simulation.check.StateAudits;
import dev.flotilla.simulation.check.TxnChecker;
import dev.flotilla.simulation.redis.Shelf.Sent;
import dev.flotilla.simulation.world.Host;
import dev.flotilla.simulation.world.Mark;
import dev.flotilla.simulation.world.RouterProcess;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import dev.flotilla.slot.Slots;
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
 */
public final class RedisWorkload {
  /** The maximum size of a stored value. The root page of a hash holds up to half this size. */
  public static final int MAX_VALUE_BYTES = 16 << 10;

  /**
   * The limit on concurrent pipelines. New pipelines do not wait for earlier ones, because a few
   * faults would otherwise stall the whole workload.
   */
  private static final int MAX_CONNECTIONS = 40;

  private static final int MAX_PIPELINE = 4;
  private static final int LATE_COMMITS = 4;

  private final World world;
  private final SplittableRandom random;
  private final RedisSteps steps;
  private final List<SimulatedPort> ports = new ArrayList<>();
  private final List<Shelf> shelves = new ArrayList<>();
  private final CounterSessions counters;
  private final ListeningSessions listeners;
  private final StalledPipelines stalled;
  private final DatabaseSizeClient sizes;
  private final LargeJobClients observers;
  private final HotKeyClients hotKeys;
  private final FieldExpiryClients fields;
  private final BurstClients bursts;
  private SimulatedPort.Jobs jobs = SimulatedPort.Jobs.ORDINARY;
  private Supplier<List<TxnChecker.Decided>> decided = List::of;
  private int connections;
  private boolean readsOrdinarily;
  private boolean sendsOnlyBursts;

  public RedisWorkload(World world, SplittableRandom random) {
    this.world = world;
    this.random = random;
    this.steps = new RedisSteps(random.split());
    this.counters =
        new CounterSessions(
            world,
            world.randomStream(26_101, 0),
            stale -> ports.get(random.nextInt(ports.size())).connectForLong(stale));
    this.listeners = new ListeningSessions(world, world.randomStream(26_102, 0), ports);
    this.stalled = new StalledPipelines(world, world.randomStream(26_103, 0));
    this.sizes = new DatabaseSizeClient(world, world.randomStream(26_104, 0), ports);
    this.observers =
        new LargeJobClients(
            world, world.randomStream(26_105, 0), () -> ports.get(random.nextInt(ports.size())));
    this.hotKeys = new HotKeyClients(world, world.randomStream(26_106, 0), ports);
    this.fields = new FieldExpiryClients(world, world.randomStream(26_107, 0), ports);
    this.bursts = new BurstClients(world, world.randomStream(26_108, 0), ports);
  }

  /** Sends all reads to the leaders instead of the cache. Must be called before the first read. */
  public void readOrdinarily() {
    readsOrdinarily = true;
  }

  /**
   * Makes commands on just a few records run as large jobs. Must be called before the first
   * command.
   */
  public void useLargeJobs(TxnChecker checker, boolean onlyHotKeys) {
    jobs = onlyHotKeys ? SimulatedPort.Jobs.LARGE_WITHOUT_FAULTS : SimulatedPort.Jobs.LARGE;
    decided = checker::decided;
  }

  /** Starts a round of the {@link HotKeyClients} or the {@link LargeJobClients}. */
  public void observeLargeJobs() {
    followRestarts();
    if (jobs == SimulatedPort.Jobs.LARGE_WITHOUT_FAULTS) {
      hotKeys.begin();
    } else {
      observers.begin();
    }
  }

  /** Returns the first few Commit commands of large jobs that were applied after the given time. */
  public List<Command> largeCommitsAfter(long nanos) {
    return decided.get().stream()
        .filter(it -> it.atNanos() > nanos && it.commit().getCommit().getLarge())
        .limit(LATE_COMMITS)
        .map(TxnChecker.Decided::commit)
        .toList();
  }

  /** Makes one of the {@link CounterSessions} read or increment a counter. */
  public void count() {
    followRestarts();
    counters.begin();
  }

  /** Makes the {@link ListeningSessions} subscribe, read or publish. */
  public void announce() {
    followRestarts();
    listeners.begin();
  }

  /** Makes the {@link DatabaseSizeClient} change or count its keys. */
  public void countKeys() {
    followRestarts();
    sizes.begin();
  }

  /** Makes one of the {@link FieldExpiryClients} send a command. */
  public void useExpiringFields() {
    followRestarts();
    fields.begin();
  }

  /**
   * Stops the ordinary clients, whose conflicts would prevent the balancer from combining writes
   * into shared transactions.
   */
  public void sendOnlyBursts() {
    sendsOnlyBursts = true;
  }

  /** Makes the {@link BurstClients} write. */
  public void sendBurst() {
    followRestarts();
    bursts.begin();
  }

  /**
   * Describes the messages and invalidations that clients have yet to receive, and the expired hash
   * fields that balancers have yet to delete.
   */
  public List<String> unheard() {
    return Stream.concat(listeners.unheard().stream(), fields.unreclaimed(leaders())).toList();
  }

  /** Opens a connection, and sends either a pipeline or a WATCH followed by a MULTI. */
  public void begin() {
    followRestarts();
    if (connections == MAX_CONNECTIONS
        || sendsOnlyBursts
        || jobs == SimulatedPort.Jobs.LARGE_WITHOUT_FAULTS) {
      return;
    }
    SimulatedPort.Link link = ports.get(random.nextInt(ports.size())).connect();
    if (shelves.isEmpty() || shelves.getLast().isFull()) {
      shelves.add(new Shelf(shelves.size()));
      send(link, shelves.getLast(), List.of(steps.fill(shelves.getLast())));
      return;
    }
    Shelf shelf = shelves.getLast();
    int kind = random.nextInt(20);
    if (kind == 0) {
      exchange(link, steps.expiringList(shelf), _ -> {});
      stalled.begin(ports.get(random.nextInt(ports.size())));
    } else if (kind < 4) {
      watchAndWrite(link, shelf);
    } else {
      int length = kind < 12 ? 1 : 2 + random.nextInt(MAX_PIPELINE - 1);
      send(link, shelf, Stream.generate(() -> draw(shelf)).limit(length).toList());
    }
  }

  private RedisStep draw(Shelf shelf) {
    return jobs == SimulatedPort.Jobs.LARGE && random.nextInt(5) == 0
        ? steps.drawLarge(shelf)
        : steps.draw(shelf);
  }

  private void followRestarts() {
    for (int i = 0; i < world.balancers().size(); i++) {
      RouterProcess process = world.balancers().get(i).process();
      if (i < ports.size() && ports.get(i).process.hasEnded()) {
        ports.remove(i).breakLinks();
      } else if (i < ports.size()) {
        continue;
      }
      ports.add(
          i,
          new SimulatedPort(
              world, process, MAX_VALUE_BYTES, readsOrdinarily, jobs, random.split()));
    }
  }

  private void exchange(SimulatedPort.Link link, List<String> lines, Consumer<List<String>> done) {
    connections++;
    link.send(
        lines,
        replies -> {
          connections--;
          List<String> texts = replies.stream().map(RedisText::of).toList();
          world.trace().event(0, "redis", lines.size(), replies.size(), texts.hashCode());
          done.accept(texts);
        });
  }

  private void send(SimulatedPort.Link link, Shelf shelf, List<RedisStep> pipeline) {
    List<Sent> sent = new ArrayList<>();
    pipeline.forEach(step -> sent.add(shelf.add(step, world.timeline().nowNanos(), sent)));
    List<String> lines = pipeline.stream().flatMap(step -> step.lines().stream()).toList();
    exchange(
        link,
        lines,
        replies -> {
          int end = 0;
          boolean refused = false;
          for (Sent step : sent) {
            end += step.step.lines().size();
            if (end <= replies.size()) {
              String reply = replies.get(end - 1);
              answered(step, reply);
              if (refused && !step.refused) {
                throw new Violation(
                    "nothing takes effect behind a refused command", lines + " gave " + replies);
              }
              refused |= step.refused && !reply.startsWith("-OOM");
            }
          }
        });
  }

  private void answered(Sent step, String reply) {
    if (reply.startsWith("-TIMEOUT")) {
      world.marks().hit(Mark.REDIS_TIMEOUT);
    } else if (reply.startsWith("-TRYAGAIN")
        || reply.startsWith("-LOADING")
        || reply.startsWith("-EXECABORT")
        || reply.startsWith("-OOM")) {
      world.marks().hit(Mark.REDIS_REFUSED);
      step.refused = true;
    } else {
      step.reply = reply;
      step.endedNanos = world.timeline().nowNanos();
    }
  }

  /**
   * Reads a key under WATCH, and then writes in a MULTI. If the EXEC succeeds, the watched key must
   * still have had the value that was read. However, WATCH does not detect an absent key that is
   * created and deleted again, so the key may also be absent, unless it already had that value
   * before the WATCH.
   */
  private void watchAndWrite(SimulatedPort.Link link, Shelf shelf) {
    String watched = steps.pick(shelf.strings);
    RedisStep write = RedisSteps.multi(List.of(steps.set(steps.pick(shelf.strings))));
    exchange(
        link,
        List.of("GET " + watched, "WATCH " + watched, "GET " + watched),
        read -> {
          if (read.size() < 3
              || read.stream().anyMatch(it -> it.startsWith("-"))
              || shelf.isFull()) {
            return;
          }
          boolean wasThere = read.getFirst().equals(read.getLast());
          RedisStep exec =
              new RedisStep(
                  RedisStep.Kind.WRITE,
                  write.lines(),
                  model ->
                      read.getLast().equals(String.valueOf(model.get(watched)))
                              || (!wasThere && model.get(watched) == null)
                          ? write.effect().apply(model)
                          : "the watched key " + watched + " is no longer " + read.getLast(),
                  List.of());
          Sent sent = shelf.add(exec, world.timeline().nowNanos(), List.of());
          exchange(
              link,
              exec.lines(),
              replies -> {
                if (replies.size() < exec.lines().size()) {
                  return;
                }
                if (replies.getLast().equals("null")) {
                  world.marks().hit(Mark.REDIS_WATCH_BROKEN);
                  sent.refused = true;
                } else {
                  answered(sent, replies.getLast());
                }
              });
        });
  }

  /**
   * Returns whether every command has received its reply or lost its connection, and no balancer
   * still has a command queued or running.
   */
  public boolean isIdle() {
    followRestarts();
    return connections == 0
        && counters.isIdle()
        && listeners.isIdle()
        && stalled.isIdle()
        && sizes.isIdle()
        && observers.isIdle()
        && hotKeys.isIdle()
        && fields.isIdle()
        && bursts.isIdle()
        && ports.stream().allMatch(SimulatedPort::isIdle);
  }

  private List<StateMachine> leaders() {
    List<StateMachine> leaders = new ArrayList<>();
    for (int group : world.groups()) {
      Host leader = world.isKeyspace(group) ? null : world.leader(group);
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
      world.marks().hitIf(first.groupOf(slot) != last.groupOf(slot), Mark.PARTS_IN_MOVED_SLOT);
    }
  }

  /**
   * Checks groups that were restored from a consistent cut (one log position per group) taken
   * between the two times.
   */
  public void checkRestored(Collection<StateMachine> groups, long beganNanos, long endedNanos) {
    List<String> withParts =
        check(groups, "restored from the cut that began at " + beganNanos, beganNanos, endedNanos);
    world.marks().hitIf(!withParts.isEmpty(), Mark.PARTS_RESTORED);
  }

  /**
   * Audits the stored data, adds it to the histories as a read, and returns the keys that have
   * parts.
   */
  private List<String> check(
      Collection<StateMachine> groups, String where, long beganNanos, long endedNanos) {
    groups.forEach(group -> StateAudits.requireSound(group, where));
    groups.forEach(group -> StateAudits.requireNothingLeft(group, "no lock or intent is left"));
    observers.checkStored(groups, where);
    StoredTrees stored = new StoredTrees(groups, 0, where);
    fields.keys().forEach(stored::checkParts);
    List<String> withParts = new ArrayList<>();
    for (Shelf shelf : shelves) {
      stored.checkParts(shelf.expiring);
      RedisModel contents = new RedisModel();
      for (String key : shelf.keys()) {
        if (stored.checkParts(key) > 0) {
          withParts.add(key);
        }
        contents.store(key, stored.elements(key));
      }
      shelf.found(where, contents, beganNanos, endedNanos);
    }
    return withParts;
  }

  /** Checks the histories for linearizability, and returns the number of steps. */
  public int checkHistory() {
    return shelves.stream().mapToInt(Shelf::checkHistory).sum();
  }
}
