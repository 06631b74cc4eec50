package dev.flotilla.balancer.etcd;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvAnswer.OutcomeCode;
import dev.flotilla.client.routing.request.KvRequest.Consistency;
import dev.flotilla.client.routing.request.MvccAnswer;
import dev.flotilla.client.routing.request.MvccRequest;
import dev.flotilla.client.routing.request.MvccService;
import dev.flotilla.common.level.Levels;
import dev.flotilla.kv.engine.InMemoryEngine;
import dev.flotilla.mvcc.MvccSettings;
import dev.flotilla.mvcc.MvccStateMachine;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.CommandResult;
import dev.flotilla.proto.mvcc.v1.QueryResult;
import dev.flotilla.raft.env.SimulatedDisk;
import dev.flotilla.raft.fsm.CommittedEntry;
import dev.flotilla.raft.fsm.StateMachine;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * An in-memory group with one replica: a real state machine with no log and a manual clock.
 * Thread-safe.
 */
public final class LocalKeyspace implements MvccService, AutoCloseable {
  public static final int GROUP = 9;

  /** A fault to inject into the group. */
  public enum Trouble {
    NONE,
    /** Stale reads still work. */
    NO_LEADER,
    /** Commands take effect, but callers get a timeout with an unknown outcome. */
    ANSWERS_LOST,
    /** Refuses everything. */
    OVERLOADED,
    /** Requests get no response until the fault is cleared. */
    SILENT
  }

  private record Waiting(
      MvccRequest request, CallOptions options, CompletableFuture<MvccAnswer> answer) {}

  // Guarded by this.
  private final StateMachine machine;
  private final List<Waiting> waiting = new ArrayList<>();
  private final List<MvccRequest> requests = new ArrayList<>();
  private long nowMillis = 1_000_000;
  private long term = 1;
  private Trouble trouble = Trouble.NONE;

  public LocalKeyspace() {
    this(
        new MvccStateMachine(
            new InMemoryEngine(new SimulatedDisk(), "state"), MvccSettings.DEFAULT));
  }

  public LocalKeyspace(StateMachine machine) {
    this.machine = machine;
    applyEntry(machine.wake().orElseThrow().command());
  }

  /** Applies a command that is already encoded in the state machine's format. */
  public void command(byte[] command) {
    synchronized (this) {
      applyEntry(command);
    }
    answerAll();
  }

  @Override
  public CompletableFuture<MvccAnswer> execute(MvccRequest request, CallOptions options) {
    CompletableFuture<MvccAnswer> answer = new CompletableFuture<>();
    synchronized (this) {
      requests.add(request);
      waiting.add(new Waiting(request, options, answer));
    }
    answerAll();
    return answer;
  }

  /** Returns the requests received so far, in order. */
  public synchronized List<MvccRequest> requests() {
    return List.copyOf(requests);
  }

  public void trouble(Trouble now) {
    synchronized (this) {
      trouble = now;
    }
    answerAll();
  }

  /** Begins a new term, which restarts the TTL of every lease. */
  public synchronized void elect() {
    term++;
  }

  /** Advances the clock and expires the leases that are due. */
  public void pass(long millis) {
    synchronized (this) {
      nowMillis += millis;
      while (machine.wake().isPresent() && machine.wake().get().atMillis() <= nowMillis) {
        applyEntry(machine.wake().get().command());
      }
    }
    answerAll();
  }

  /** Times out all reads that are waiting for changes. */
  public void timeOutReads() {
    List<Waiting> over = new ArrayList<>();
    synchronized (this) {
      over.addAll(waiting);
      waiting.clear();
    }
    over.forEach(
        each -> each.answer.complete(failed(FailureCode.TIMEOUT, OutcomeCode.NOT_APPLIED)));
  }

  /** Completes every pending request that is ready. Futures complete outside the monitor. */
  private void answerAll() {
    List<Runnable> answers = new ArrayList<>();
    synchronized (this) {
      // A command may unblock an earlier read.
      for (boolean again = true; again; ) {
        again = false;
        for (Iterator<Waiting> all = waiting.iterator(); all.hasNext(); ) {
          Waiting next = all.next();
          MvccAnswer answer = answer(next.request, next.options);
          if (answer != null) {
            all.remove();
            answers.add(() -> next.answer.complete(answer));
            again |= next.request instanceof MvccRequest.Execute;
          }
        }
      }
    }
    answers.forEach(Runnable::run);
  }

  private MvccAnswer answer(MvccRequest request, CallOptions options) {
    if (trouble == Trouble.SILENT) {
      return null;
    }
    if (trouble == Trouble.OVERLOADED) {
      return failed(FailureCode.OVERLOADED, OutcomeCode.NOT_APPLIED);
    }
    return switch (request) {
      case MvccRequest.Execute execute -> execute(numbered(execute.command(), options));
      case MvccRequest.Read read
          when read.consistency() != Consistency.STALE && trouble == Trouble.NO_LEADER ->
          failed(FailureCode.NO_LEADER, OutcomeCode.NOT_APPLIED);
      case MvccRequest.Read read when read.minIndex() > machine.applied().index() -> null;
      case MvccRequest.Read read -> read(read);
    };
  }

  private static Command numbered(Command command, CallOptions options) {
    CallOptions.CallerIdentity identity = options.identity();
    return identity == null
        ? command
        : command.toBuilder()
            .setClientIdHigh(identity.clientHigh())
            .setClientIdLow(identity.clientLow())
            .setSeq(identity.seq())
            .setAckedBelow(identity.ackedBelow())
            .build();
  }

  private MvccAnswer execute(Command command) {
    if (trouble == Trouble.NO_LEADER) {
      return failed(FailureCode.NO_LEADER, OutcomeCode.NOT_APPLIED);
    }
    CommandResult result = apply(command.toBuilder().setLevel(Levels.NEWEST).build().toByteArray());
    // A real leader removes compacted history automatically.
    while (command.hasCompact()
        && machine.wake().filter(wake -> wake.atMillis() == 0).isPresent()) {
      applyEntry(machine.wake().orElseThrow().command());
    }
    return trouble == Trouble.ANSWERS_LOST
        ? failed(FailureCode.TIMEOUT, OutcomeCode.UNKNOWN)
        : new MvccAnswer.Executed(GROUP, 1, machine.applied().index(), result);
  }

  private MvccAnswer read(MvccRequest.Read read) {
    try {
      return new MvccAnswer.Read(
          GROUP,
          1,
          machine.applied().index(),
          QueryResult.parseFrom(machine.query(read.query().toByteArray(), nowMillis)));
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError(e);
    }
  }

  private CommandResult apply(byte[] command) {
    try {
      return CommandResult.parseFrom(applyEntry(command));
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError(e);
    }
  }

  private byte[] applyEntry(byte[] command) {
    CommittedEntry entry =
        new CommittedEntry(machine.applied().index() + 1, term, nowMillis, List.of(command));
    return machine.apply(List.of(entry)).getFirst().getFirst();
  }

  private static KvAnswer.Failed failed(FailureCode code, OutcomeCode outcome) {
    return new KvAnswer.Failed(GROUP, 1, code, outcome, "as the test wants it");
  }

  @Override
  public synchronized void close() {
    machine.close();
  }
}
