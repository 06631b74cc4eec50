package dev.flotilla.control.move;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.kv.KvOptions;
import dev.flotilla.kv.KvStateMachine;
import dev.flotilla.kv.StateAudit;
import dev.flotilla.kv.engine.InMemoryEngine;
import dev.flotilla.raft.env.SimulatedDisk;
import dev.flotilla.raft.fsm.CommittedEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.LongSupplier;

/** A group as a log and two real state machines: the leader's, and one that applies in batches. */
final class LoggedGroup {
  private static final long START_MILLIS = 1_000_000;

  private final List<CommittedEntry> log = new ArrayList<>();
  private final LongSupplier millis;
  private final Random random;
  private KvStateMachine follower;

  KvStateMachine leader;
  long skewMillis;
  boolean down;

  LoggedGroup(KvOptions options, LongSupplier millis, Random random) {
    this.millis = millis;
    this.random = random;
    leader = open(options);
    follower = open(options);
    wake();
  }

  private static KvStateMachine open(KvOptions options) {
    return new KvStateMachine(new InMemoryEngine(new SimulatedDisk(), "state"), options);
  }

  long nowMillis() {
    return START_MILLIS + millis.getAsLong() + skewMillis;
  }

  byte[] apply(byte[] command, boolean fromClient) {
    log.add(new CommittedEntry(log.size() + 1, 1, nowMillis(), fromClient, List.of(command)));
    return leader.apply(List.of(log.getLast())).getFirst().getFirst();
  }

  /** Applies the state machine's scheduled command, if it is due. */
  void wake() {
    leader
        .wake()
        .filter(wake -> wake.atMillis() <= nowMillis())
        .ifPresent(wake -> apply(wake.command(), false));
  }

  /** The follower catches up, must agree with the leader, and takes over. */
  void failOver() {
    for (int from = (int) follower.applied().index(); from < log.size(); ) {
      int to = Math.min(log.size(), from + 1 + random.nextInt(200));
      follower.apply(log.subList(from, to));
      from = to;
    }
    StateAudit audit = follower.audit();
    assertThat(audit).isEqualTo(leader.audit());
    assertThat(audit.indexesMatch()).isTrue();
    assertThat(audit.stateHash()).isEqualTo(follower.stateHash()).isEqualTo(leader.stateHash());
    assertThat(audit.keys()).isEqualTo(follower.stats().keys());
    KvStateMachine former = leader;
    leader = follower;
    follower = former;
  }
}
