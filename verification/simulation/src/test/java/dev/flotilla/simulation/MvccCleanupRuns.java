package dev.flotilla.simulation;

import static dev.flotilla.simulation.model.MvccRequests.compact;
import static dev.flotilla.simulation.model.MvccRequests.grant;
import static dev.flotilla.simulation.model.MvccRequests.put;
import static dev.flotilla.simulation.model.MvccRequests.tick;
import static dev.flotilla.simulation.model.MvccRequests.txn;

import dev.flotilla.common.level.Levels;
import dev.flotilla.kv.engine.InMemoryEngine;
import dev.flotilla.mvcc.MvccSettings;
import dev.flotilla.mvcc.MvccStateMachine;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.raft.env.SimulatedDisk;
import dev.flotilla.raft.fsm.CommittedEntry;
import dev.flotilla.simulation.world.Violation;
import java.util.List;

/** Counts how much each log entry of one MVCC replica cleans up. */
public final class MvccCleanupRuns {
  private static final int EVENTS = 1_200;

  private final InMemoryEngine engine = new InMemoryEngine(new SimulatedDisk(), "state");
  private MvccStateMachine machine;
  private long nowMillis;

  private MvccCleanupRuns(boolean paces, long startMillis) {
    nowMillis = startMillis;
    machine = new MvccStateMachine(engine, MvccSettings.DEFAULT, paces);
    runTicks();
  }

  /** Throws a {@link Violation} if an entry removes too much or too little. */
  public static void stepSizes(long seed) {
    MvccCleanupRuns old = new MvccCleanupRuns(false, seed);
    old.send(tick().toBuilder().setLevel(Levels.NEWEST).build());
    old.writeAndCompact(EVENTS, "v");
    old.write(1, "v");
    require("ticks below level 8", old.runTicks(), 1);
    old.expireLeases();
    require("leases left below level 8", old.machine.stats().keys() - 1, 0);

    MvccCleanupRuns run = new MvccCleanupRuns(true, seed);
    run.writeAndCompact(EVENTS, "v");
    run.write(EVENTS, "v");
    require("ticks after clients' entries", run.runTicks(), 10);

    run.writeAndCompact(1, "v");
    run.writeAndCompact(1, "v");
    run.restart();
    run.write(EVENTS / 4, "v");
    require("ticks after clients have removed half of an overdue history", run.runTicks(), 5);

    run.writeAndCompact(1, "v");
    run.runTicks();
    run.writeAndCompact(20, "v".repeat(64 << 10));
    require("ticks for large values", run.runTicks(), 5);

    run.expireLeases();
    require("leases left by one entry", run.machine.stats().keys() - 1, 168);
    run.nowMillis += 10_000;
    run.write(1, "v");
    require("overdue leases left", run.machine.stats().keys() - 1, 0);
  }

  private static void require(String what, long actual, long expected) {
    if (actual != expected) {
      throw new Violation(
          "cleanup comes in short steps and keeps up", what + ": " + actual + ", not " + expected);
    }
  }

  private void restart() {
    long hash = machine.stateHash();
    machine = new MvccStateMachine(engine, MvccSettings.DEFAULT);
    require("the hash after a restart", machine.stateHash(), hash);
  }

  private void expireLeases() {
    for (int id = 1; id <= 200; id++) {
      send(grant(id, /* seconds= */ 2));
      send(txn(put("leased" + id, "v", id)));
    }
    nowMillis += 3_000;
    write(1, "v");
  }

  private void writeAndCompact(int times, String value) {
    write(times, value);
    send(compact(machine.stats().revision()));
  }

  private void write(int times, String value) {
    for (int i = 0; i < times; i++) {
      send(txn(put("key", value)));
    }
  }

  private void send(Command command) {
    apply(command.toByteArray(), /* fromClients= */ true);
  }

  private int runTicks() {
    int ticks = 0;
    for (; machine.wake().isPresent(); ticks++) {
      apply(machine.wake().orElseThrow().command(), /* fromClients= */ false);
    }
    return ticks;
  }

  private void apply(byte[] command, boolean fromClients) {
    long index = machine.applied().index() + 1;
    machine.apply(List.of(new CommittedEntry(index, 1, nowMillis, fromClients, List.of(command))));
  }
}
