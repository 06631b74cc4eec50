package dev.flotilla.redis.listing;

import com.google.protobuf.ByteString;
import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.request.GroupAnswer;
import dev.flotilla.client.routing.request.KvAnswer.Failed;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.client.routing.request.RetryReason;
import dev.flotilla.client.routing.request.StepAnswer;
import dev.flotilla.client.routing.request.StepRequest;
import dev.flotilla.common.net.Backoff;
import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Commit;
import dev.flotilla.proto.kv.v1.CountKeyspace;
import dev.flotilla.proto.kv.v1.Forget;
import dev.flotilla.proto.kv.v1.Keep;
import dev.flotilla.proto.kv.v1.PrepareFlush;
import dev.flotilla.proto.kv.v1.Resolve;
import dev.flotilla.proto.kv.v1.SlotLock;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.runtime.ClusterTimeouts;
import dev.flotilla.redis.runtime.EngineErrors;
import dev.flotilla.redis.runtime.LoopFutures;
import dev.flotilla.redis.view.RedisKeys;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Coordinates one FLUSHDB or FLUSHALL as a two-phase commit over all groups, whose side {@code
 * dev.flotilla.kv.FlushSteps} describes. If the balancer dies, the nodes finish the flush like any
 * transaction. This class is confined to the event loop.
 */
final class AtomicFlush {
  /** The key whose slot stores the decision. Nothing writes this key. */
  private static final ByteString PRIMARY_KEY =
      RedisKeys.ROOT.concat(ByteString.copyFromUtf8("flush"));

  private static final int PRIMARY_SLOT = Slots.of(PRIMARY_KEY);

  /** How long an attempt keeps its locks, which block all clients, while it waits for key locks. */
  static final long MAX_DRAIN_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  private static final long MIN_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(2);
  private static final long MAX_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final KvService router;
  private final RouterEnvironment environment;
  private final Executor loop;
  private final int databases;
  private final long startNanos;
  private final Backoff backoff;
  private final CompletableFuture<Reply> done = new CompletableFuture<>();

  /** As low as the fence allows, so that transactions yield to the flush. */
  private long ballot = TxnLimits.LARGE_BALLOT + 1;

  private boolean isAnnounced;

  /** Creates a flush of the databases whose bits, {@code 1 << number}, are set. */
  AtomicFlush(KvService router, RouterEnvironment environment, Executor loop, int databases) {
    this.router = router;
    this.environment = environment;
    this.loop = loop;
    this.databases = databases;
    this.startNanos = now();
    this.backoff = new Backoff(MIN_PAUSE_NANOS, MAX_PAUSE_NANOS, environment.random());
  }

  CompletableFuture<Reply> start() {
    probe();
    return done;
  }

  private long now() {
    return environment.ticker().nanoTime();
  }

  /** Waits until every group answers, so that one without a leader keeps no other one locked. */
  private void probe() {
    CallOptions options = ClusterTimeouts.callOptions(router);
    afterAll(
        router.slots().groups().stream()
            .map(group -> new KvRequest.Count(group, CountKeyspace.getDefaultInstance()))
            .map(count -> router.execute(count, options))
            .toList(),
        answers ->
            answers.stream()
                .filter(Failed.class::isInstance)
                .findFirst()
                .ifPresentOrElse(failed -> fail((Failed) failed), () -> new Try().prepare()));
  }

  private <T> void afterAll(List<CompletableFuture<T>> calls, Consumer<List<T>> next) {
    var _ =
        LoopFutures.toLoop(CompletableFuture.allOf(calls.toArray(CompletableFuture[]::new)), loop)
            .thenRun(() -> next.accept(calls.stream().map(CompletableFuture::join).toList()))
            .exceptionally(unexpected -> {
              done.completeExceptionally(unexpected);
              return null;
            });
  }

  private void after(long nanos, Runnable next) {
    CompletableFuture<Boolean> elapsed = new CompletableFuture<>();
    environment.timer().after(nanos, () -> elapsed.complete(true));
    afterAll(List.of(elapsed), _ -> next.run());
  }

  private CompletableFuture<GroupAnswer> send(Command.Builder step, int slot) {
    return router.executeStep(
        StepRequest.of(step, slot, /* largeAnswer= */ false), ClusterTimeouts.callOptions(router));
  }

  /** Ends a flush that has not committed, whatever became of the step that failed. */
  private void fail(Failed cause) {
    done.complete(
        cause.outcome().isUnknown()
            ? EngineErrors.tryAgain("a group did not answer in time")
            : EngineErrors.of(cause));
  }

  private void retry(RetryReason reason) {
    long limitNanos =
        reason == RetryReason.KEY_LOCKED
            ? LockWaitPolicy.MAX_BLOCKED_NANOS
            : ClusterTimeouts.timeoutNanos(router);
    if (now() - startNanos < limitNanos) {
      if (reason == RetryReason.KEY_LOCKED) {
        isAnnounced = true;
        WaitingFlush.announce(router);
      }
      after(backoff.nextNanos(), this::probe);
    } else {
      fail(Failed.notApplied(0, 0, reason.code(), reason.message()));
    }
  }

  /** One attempt of the two-phase commit. */
  private final class Try {
    final Attempt attempt =
        Attempt.newBuilder()
            .setBallot(ballot)
            .setRandom(environment.random().nextLong())
            .setAnchorSlot(PRIMARY_SLOT)
            .build();
    final long drainUntilNanos =
        now() + MAX_DRAIN_NANOS + ClusterTimeouts.latencyAllowanceNanos(router);
    final Backoff polls = new Backoff(MIN_PAUSE_NANOS, MAX_DRAIN_NANOS / 10, environment.random());

    /** The lowest slot of each group, which stores the group's lock. */
    final List<Integer> slots;

    Try() {
      SlotTable table = router.slots();
      slots =
          table.groups().stream()
              .flatMap(group -> table.ranges(group).stream().limit(1))
              .map(range -> range.from())
              .toList();
    }

    void prepare() {
      PrepareFlush.Builder step =
          PrepareFlush.newBuilder().setAttempt(attempt).setDatabases(databases);
      afterAll(
          slots.stream()
              .map(slot -> send(Command.newBuilder().setPrepareFlush(step.setSlot(slot)), slot))
              .toList(),
          this::onPrepared);
    }

    void onPrepared(List<GroupAnswer> answers) {
      List<SlotLock> locks = new ArrayList<>();
      BitSet covered = new BitSet();
      boolean hasKeyLocks = false;
      for (GroupAnswer answer : answers) {
        if (!(answer instanceof StepAnswer step) || step.result().getLocksCount() == 0) {
          abandon(answer);
          return;
        }
        locks.add(step.result().getLocks(0));
        covered.or(BitSet.valueOf(step.result().getValue().toByteArray()));
        hasKeyLocks |= !step.isOk();
      }
      if (covered.cardinality() < Slots.COUNT) {
        rollBack(() -> retry(RetryReason.SLOT_MOVING));
      } else if (!hasKeyLocks) {
        commit(locks);
      } else if (now() - drainUntilNanos < 0) {
        after(polls.nextNanos(), this::prepare);
      } else {
        rollBack(() -> retry(RetryReason.KEY_LOCKED));
      }
    }

    void commit(List<SlotLock> locks) {
      // The session answers a repeated Commit after the decision has been deleted.
      Command.Builder step =
          Command.newBuilder()
              .setClientIdHigh(environment.random().nextLong() | 1)
              .setClientIdLow(attempt.getRandom())
              .setSeq(1);
      Commit.Builder commit = step.getCommitBuilder().setAttempt(attempt).addAllLocks(locks);
      // A Commit needs an operation, and this one cannot fail.
      commit
          .setKeep(Keep.KEEP_OUTCOME)
          .getPartBuilder()
          .addOpsBuilder()
          .getCheckBuilder()
          .setKey(PRIMARY_KEY);
      afterAll(List.of(send(step, PRIMARY_SLOT)), answers -> onCommit(answers.getFirst(), locks));
    }

    void onCommit(GroupAnswer answer, List<SlotLock> locks) {
      if (answer instanceof StepAnswer step && step.isOk()) {
        resolve(locks, this::onResolved);
      } else if (answer instanceof StepAnswer step
          && step.result().getStatus() == Status.STATUS_FENCED) {
        ballot = Math.max(ballot, step.result().getFence()) + 1;
        rollBack(() -> retry(RetryReason.KEY_LOCKED));
      } else if (answer instanceof Failed failed && failed.outcome().isUnknown()) {
        done.complete(EngineErrors.of(failed)); // The resolver learns the outcome.
      } else if (answer instanceof StepAnswer step && step.inDoubt()) {
        done.complete(EngineErrors.timeout("the flush's commit was not confirmed"));
      } else {
        abandon(answer);
      }
    }

    /** Replies only now, so that the counters of INFO, which wait for no lock, are current. */
    void onResolved(boolean everywhere) {
      done.complete(Reply.OK);
      if (isAnnounced) {
        WaitingFlush.withdraw(router);
      }
      if (everywhere) {
        var _ =
            send(
                Command.newBuilder().setForget(Forget.newBuilder().addAttempts(attempt)),
                PRIMARY_SLOT);
      }
    }

    void abandon(GroupAnswer refusal) {
      rollBack(() -> {
        if (refusal instanceof Failed failed) {
          fail(failed);
        } else if (((StepAnswer) refusal).retryReason() instanceof RetryReason reason) {
          retry(reason);
        } else {
          done.complete(Reply.error("ERR " + ((StepAnswer) refusal).result().getMessage()));
        }
      });
    }

    void rollBack(Runnable next) {
      resolve(
          slots.stream().map(slot -> SlotLock.newBuilder().setSlot(slot).build()).toList(),
          _ -> next.run());
    }

    /** Ends the locks, and reports whether all groups confirmed. The resolver ends the others. */
    void resolve(List<SlotLock> locks, Consumer<Boolean> next) {
      List<CompletableFuture<GroupAnswer>> calls = new ArrayList<>();
      for (SlotLock lock : locks) {
        Resolve.Builder step = Resolve.newBuilder().setAttempt(attempt).addLocks(lock);
        calls.add(send(Command.newBuilder().setResolve(step), lock.getSlot()));
      }
      afterAll(
          calls,
          answers ->
              next.accept(
                  answers.stream()
                      .allMatch(each -> each instanceof StepAnswer step && step.isOk())));
    }
  }
}
