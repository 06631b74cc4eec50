package dev.flotilla.simulation.check;

import com.google.protobuf.ByteString;
import dev.flotilla.kv.KvStateMachine;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Unfinished;
import dev.flotilla.raft.fsm.AppliedPosition;
import dev.flotilla.raft.fsm.CommittedEntry;
import dev.flotilla.raft.fsm.NoSpaceException;
import dev.flotilla.raft.fsm.QueryTime;
import dev.flotilla.raft.fsm.StateMachine;
import dev.flotilla.raft.fsm.Wake;
import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.Protobufs;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;

/**
 * A decorator that checks the simulator's invariants on the calls to a replica's state machine.
 *
 * @param checker compares the results and states of the group's replicas
 * @param maxClockMillis supplies an upper bound for the group's clock, the replicated time with
 *     which the leader timestamps log entries
 * @param world the simulation run, which records violations and counts the noteworthy situations
 *     reached (coverage marks)
 */
record CheckedStateMachine(
    int node, StateMachine machine, ApplyChecker checker, LongSupplier maxClockMillis, World world)
    implements StateMachine {
  private static final int ENTRIES_PER_KEY_COUNT_AUDIT = 64;

  private record State(AppliedPosition applied, long clockMillis, long hash) {}

  private State state() {
    return new State(machine.applied(), machine.clockMillis(), machine.stateHash());
  }

  @Override
  public AppliedPosition applied() {
    return machine.applied();
  }

  @Override
  public List<List<byte[]>> apply(List<CommittedEntry> entries) {
    State before = state();
    List<List<byte[]>> results;
    try {
      results = machine.apply(entries);
    } catch (NoSpaceException e) {
      world.coverage().hit(CoverageMark.NO_ROOM_TO_APPLY);
      world.check(() -> checkUnchanged(before));
      throw e;
    }
    world.check(() -> {
      if (machine.clockMillis() < before.clockMillis) {
        throw new Violation(
            "a group's time never goes back",
            "n" + node + " from " + before.clockMillis + " to " + machine.clockMillis());
      }
      checkTime(machine.clockMillis());
      if (!entries.isEmpty() && entries.getFirst().index() != before.applied.index() + 1) {
        throw new Violation(
            "entries are applied in order", "n" + node + " after " + before.applied);
      }
      for (int i = 0; i < entries.size(); i++) {
        checker.onApplied(node, entries.get(i), results.get(i));
      }
      // Checking the storage quotas' usage counters takes a full scan, which would be too slow
      // after every client write. So scan only after the rarer internal entries: a wrong count
      // persists until then.
      if (entries.stream().anyMatch(entry -> !entry.fromClients())) {
        QuotaChecks.requireCorrectUsage(machine, "n" + node + " at " + machine.applied());
      }
      if (entries.stream().anyMatch(entry -> entry.index() % ENTRIES_PER_KEY_COUNT_AUDIT == 0)) {
        StateAudits.requireCorrectKeyCounts(machine, "n" + node + " at " + machine.applied());
        // A transaction that spans several log entries stages (stores in advance) a Redis
        // collection's B+tree pages before it commits. Those pages are gone by the end of a run, so
        // the audit for orphaned pages must also happen during the run.
        if (machine instanceof KvStateMachine
            && world.coverage().count(CoverageMark.NEW_PAGES_STAGED) > 0) {
          StateAudits.requireConsistent(machine, "n" + node + " at " + machine.applied());
        }
      }
      checker.checkState(node, machine.applied(), machine.stateHash());
    });
    return results;
  }

  private void checkTime(long groupMillis) {
    long upperBound = maxClockMillis.getAsLong();
    if (groupMillis > upperBound) {
      throw new Violation(
          "no single wall clock moves a group's time ahead",
          "n" + node + " is at " + groupMillis + ", a quorum's clocks at most at " + upperBound);
    }
  }

  /** Checks that an operation that failed for lack of disk space had no effect. */
  private void checkUnchanged(State before) {
    if (!state().equals(before)) {
      throw new Violation(
          "what found no room has no effect", "n" + node + " from " + before + " to " + state());
    }
  }

  @Override
  public byte[] query(byte[] query, long groupMillis) {
    return query(query, QueryTime.at(groupMillis));
  }

  @Override
  public ByteString withTimeAhead(ByteString command, long aheadMillis) {
    return machine.withTimeAhead(command, aheadMillis);
  }

  @Override
  public byte[] query(byte[] query, QueryTime time) {
    byte[] result = machine.query(query, time);
    world.check(() -> {
      checkTime(time.nowMillis());
      checker.onQueried(node, machine.applied().index(), query, result);
    });
    return result;
  }

  /** Answers an internal query, which comes from a node instead of a client. */
  @Override
  public byte[] queryOwn(byte[] query, long groupMillis) {
    world.check(() -> checkTime(groupMillis));
    return machine.queryOwn(query, groupMillis);
  }

  /**
   * Answers a roll call, in which a balancer asks which keys have changed, to keep its read cache
   * current.
   */
  @Override
  public byte[] rollCall(byte[] request) {
    return machine.rollCall(request);
  }

  @Override
  public Optional<byte[]> tryRollCall(byte[] request, long minIndex, long groupMillis) {
    return machine.tryRollCall(request, minIndex, groupMillis);
  }

  /** Returns why the state machine cannot serve clients, or empty if it can. */
  @Override
  public Optional<String> outOfService() {
    return machine.outOfService();
  }

  @Override
  public Size size() {
    return machine.size();
  }

  /** Returns statistics on the unfinished two-phase commits. */
  @Override
  public Unfinished unfinished() {
    return machine.unfinished();
  }

  @Override
  public AppliedPosition flushAsync() {
    return machine.flushAsync();
  }

  @Override
  public AppliedPosition flush() {
    return machine.flush();
  }

  @Override
  public AppliedPosition checkpoint(String directory) {
    return machine.checkpoint(directory);
  }

  @Override
  public PendingCheckpoint startCheckpoint(String directory) {
    return machine.startCheckpoint(directory);
  }

  @Override
  public boolean readsAreSlow() {
    return machine.readsAreSlow();
  }

  @Override
  public void prefetch(List<CommittedEntry> entries) {
    machine.prefetch(entries);
  }

  @Override
  public CompletableFuture<?> prefetchQuery(byte[] query, boolean isRollCall) {
    return machine.prefetchQuery(query, isRollCall);
  }

  @Override
  public boolean hasDeferredWrite() {
    return machine.hasDeferredWrite();
  }

  @Override
  public void finishDeferredWrite() {
    machine.finishDeferredWrite();
  }

  @Override
  public void install(String directory) {
    State before = state();
    try {
      machine.install(directory);
    } catch (NoSpaceException e) {
      world.check(() -> checkUnchanged(before));
      throw e;
    }
    world.check(() -> {
      if (machine.applied().index() < before.applied.index()) {
        throw new Violation(
            "snapshots never move a state back",
            "n" + node + " from " + before.applied + " to " + machine.applied());
      }
      StateAudits.requireCorrectKeyCounts(machine, "n" + node + " by a snapshot");
      boolean hasQuota = QuotaChecks.requireCorrectUsage(machine, "n" + node + " by a snapshot");
      world.coverage().hitIf(hasQuota, CoverageMark.QUOTA_IN_SNAPSHOT);
      checker.checkState(node, machine.applied(), machine.stateHash());
    });
  }

  /**
   * Returns whether the command only shrinks the state, and so is accepted on a nearly full disk.
   */
  @Override
  public boolean freesSpace(byte[] command) {
    return machine.freesSpace(command);
  }

  /** Returns whether the command eventually shrinks the state, as setting a TTL does. */
  @Override
  public boolean leadsToSpace(byte[] command) {
    return machine.leadsToSpace(command);
  }

  /**
   * Returns whether the request is accepted although it exceeds the group's limit on request size.
   */
  @Override
  public boolean acceptsLarge(byte[] request, boolean isCommand) {
    return machine.acceptsLarge(request, isCommand);
  }

  @Override
  public boolean screensCommands() {
    return machine.screensCommands();
  }

  /** Returns a result with which the leader rejects the command instead of proposing it, if any. */
  @Override
  public Optional<byte[]> screen(byte[] command, long groupMillis) {
    return machine.screen(command, groupMillis);
  }

  @Override
  public long clockMillis() {
    return machine.clockMillis();
  }

  @Override
  public long stateHash() {
    return machine.stateHash();
  }

  /** Returns the next command that the state machine has scheduled for the leader to propose. */
  @Override
  public Optional<Wake> wake() {
    return machine.wake().map(wake -> isFlushSweep(wake) ? postpone(wake) : wake);
  }

  private boolean isFlushSweep(Wake wake) {
    return machine instanceof KvStateMachine
        && Protobufs.parse(Command.parser(), wake.command()).getTick().getSweepFlushed();
  }

  /** Pauses for most of each second, because so few flushed keys would be gone before any fault. */
  private Wake postpone(Wake sweep) {
    long resumeMillis = machine.clockMillis() / 1_000 * 1_000 + 900;
    return new Wake(Math.max(sweep.atMillis(), resumeMillis), sweep.command(), sweep.background());
  }

  @Override
  public void close() {
    machine.close();
  }
}
