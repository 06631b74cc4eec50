package dev.flotilla.redis.large;

import com.google.protobuf.ByteString;
import dev.flotilla.client.coordinator.RangeLock;
import dev.flotilla.client.routing.CallOptions.CallerIdentity;
import dev.flotilla.client.routing.request.KvAnswer.Cause.Unanswered;
import dev.flotilla.client.routing.request.KvAnswer.Failed;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.client.routing.request.StepRequest;
import dev.flotilla.common.operation.CommandOperation;
import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.common.range.KeyPatterns;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.common.task.BackgroundKind;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.Check;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Commit;
import dev.flotilla.proto.kv.v1.Forget;
import dev.flotilla.proto.kv.v1.Keep;
import dev.flotilla.proto.kv.v1.KeyPattern;
import dev.flotilla.proto.kv.v1.LargeStep;
import dev.flotilla.proto.kv.v1.Part;
import dev.flotilla.proto.kv.v1.PartEdit;
import dev.flotilla.proto.kv.v1.Resolve;
import dev.flotilla.proto.kv.v1.ScanParts;
import dev.flotilla.proto.kv.v1.SlotLock;
import dev.flotilla.proto.kv.v1.Snapshot;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.proto.kv.v1.StoredPart;
import dev.flotilla.redis.listing.RangeLocks;
import dev.flotilla.redis.runtime.EngineEnvironment;
import dev.flotilla.redis.runtime.LoopFutures;
import dev.flotilla.redis.runtime.TimedOutWrites;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The coordinator of one attempt of a transaction that is too large for one Raft log entry, using
 * two-phase locking and two-phase commit. The package {@code dev.flotilla.kv.intent} defines
 * intents, headers and steps. The header in the primary slot ("anchor") holds the commit decision
 * and a lease, which the coordinator must keep renewing to retain its locks.
 *
 * <p>Call {@link #lockRanges} first if at all, and {@link #release} last. Call each method only
 * after the previous one has completed. The futures complete on the engine loop, and fail with
 * {@link AttemptFailure}.
 */
public final class LargeAttempt {

  private static final long RENEWAL_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

  /**
   * The maximum time to wait for a lock. A waiting transaction keeps its other locks, and delays
   * the balancer's other large transactions.
   */
  public static final long MAX_LOCK_WAIT_NANOS = TimeUnit.MINUTES.toNanos(1);

  /** The maximum time that an attempt may compute without progress before it gives up its locks. */
  public static final long MAX_NANOS_WITHOUT_PROGRESS = TimeUnit.MINUTES.toNanos(5);

  /** A write whose operation is built only when it is sent, because there may be a million. */
  public record Write(ByteString key, long bytes, Supplier<Command> op) {}

  /**
   * A new version of one page of a collection's B+tree. Empty content deletes the page. The
   * template is a Put that identifies the key.
   */
  public record StagedPage(Command template, long number, ByteString content) {}

  private final KvService router;
  private final EngineEnvironment environment;
  private final int stepRecords;
  private final Attempt id;
  private final long startMillis;
  private final int leaseMillis;

  /** The header number, or 0 if unknown, for each slot in which this attempt may have one. */
  private final Map<Integer, Long> headers = new TreeMap<>();

  /** The next answer of each group for which a step waits, however often that is sent. */
  private final Map<Integer, CompletableFuture<Void>> awaitedGroups = new TreeMap<>();

  private @Nullable CompletableFuture<?> begun;

  /** Null unless the attempt holds a range lock. */
  private @Nullable RangeLock ranges;

  private @Nullable AttemptFailure lockFailure;
  private long progressNanos;
  private boolean isEnding;
  private boolean mayHaveCommitted;
  private boolean hasCommitted;

  /**
   * Creates an attempt.
   *
   * @param stepRecords the maximum number of records in one request
   * @param startMillis the start time of the transaction's first attempt; of two conflicting large
   *     transactions, the younger aborts
   */
  public LargeAttempt(
      KvService router,
      EngineEnvironment environment,
      int stepRecords,
      int primarySlot,
      long startMillis,
      int leaseMillis) {
    this.router = router;
    this.environment = environment;
    this.stepRecords = stepRecords;
    this.startMillis = startMillis;
    this.leaseMillis = leaseMillis;
    // Large transactions share the lowest ballot, which wins lock conflicts, so any conflicting
    // smaller transaction releases its locks.
    this.id =
        Attempt.newBuilder()
            .setBallot(TxnLimits.LARGE_BALLOT)
            .setRandom(environment.router().random().nextLong())
            .setAnchorSlot(primarySlot)
            .build();
    this.progressNanos = environment.nanoTime();
  }

  public int primarySlot() {
    return id.getAnchorSlot();
  }

  public CompletableFuture<?> begin() {
    if (begun == null) {
      headers.put(primarySlot(), 0L);
      begun = sendLeaseStep(LargeStep.Kind.KIND_BEGIN).thenRun(this::renewLater);
    }
    return begun;
  }

  /**
   * Locks the keys that the transaction lists. An attempt has no key lock yet while it waits here,
   * so that it cannot deadlock.
   *
   * @param losses how many earlier attempts have lost their locks
   */
  public CompletableFuture<?> lockRanges(List<KeyPattern> patterns, int losses) {
    if (patterns.size() > KeyPatterns.MAX_COUNT) {
      String limit =
          "a MULTI or script may list at most %d separately permitted prefixes"
              .formatted(KeyPatterns.MAX_COUNT);
      return CompletableFuture.failedFuture(
          new AttemptFailure(Failed.notApplied(0, 0, FailureCode.TOO_LARGE, limit)));
    }
    RangeLock lock =
        RangeLock.forTransaction(router, environment.router(), patterns, startMillis, losses, id);
    return RangeLocks.acquire(lock, router, environment)
        .thenAccept(failure -> {
          if (failure.isPresent()) {
            throw new AttemptFailure(AttemptFailure.Kind.TIMED_OUT, failure.get());
          }
          ranges = lock;
          awaitedGroups.forEach(lock::renewOnlyAfter);
        });
  }

  /** Fails unless the attempt has never lost any of its locks, and releases its range lock. */
  public CompletableFuture<?> confirm() {
    return CompletableFuture.allOf(
        confirmRanges(/* keepsLock= */ false),
        begun == null ? CompletableFuture.allOf() : begun.thenCompose(_ -> renew()));
  }

  /** Fails unless the range lock, if there is one, has lasted until now. */
  private CompletableFuture<?> confirmRanges(boolean keepsLock) {
    RangeLock lock = ranges;
    if (lock == null) {
      return CompletableFuture.allOf();
    }
    ranges = keepsLock ? lock : null;
    return LoopFutures.toLoop(keepsLock ? lock.prepare() : lock.release(), environment.loop())
        .thenAccept(wasHeld -> {
          if (!wasHeld) {
            throw AttemptFailure.locksLost();
          }
        });
  }

  private CompletableFuture<?> renew() {
    return sendLeaseStep(LargeStep.Kind.KIND_RENEW);
  }

  private CompletableFuture<?> sendLeaseStep(LargeStep.Kind kind) {
    return new SingleStep(
            primarySlot(), () -> request(message(kind).setLeaseMillis(leaseMillis), primarySlot()))
        .send()
        .thenAccept(this::recordHeaders);
  }

  private void renewLater() {
    environment.after(
        RENEWAL_INTERVAL_NANOS,
        environment.loop(),
        () -> {
          if (environment.nanoTime() - progressNanos > MAX_NANOS_WITHOUT_PROGRESS) {
            lockFailure =
                new AttemptFailure(
                    AttemptFailure.Kind.REFUSED,
                    "its transaction made no progress for five minutes");
          } else if (!isEnding) {
            var _ =
                renew()
                    .whenComplete((_, failure) -> {
                      if (failure == null) {
                        renewLater();
                      } else if (lockFailure == null) {
                        lockFailure = AttemptFailure.locksLost();
                      }
                    });
          }
        });
  }

  /**
   * Records the header numbers in a result. A changed number means that the old header and its
   * intents are gone, which fails the attempt.
   */
  private void recordHeaders(CommandResult result) {
    for (SlotLock header : result.getLocksList()) {
      long first =
          headers.merge(
              header.getSlot(), header.getNumber(), (old, reported) -> old == 0 ? reported : old);
      if (first != header.getNumber()) {
        throw AttemptFailure.locksLost();
      }
    }
  }

  private LargeStep.Builder message(LargeStep.Kind kind) {
    return LargeStep.newBuilder().setKind(kind).setAttempt(id).setStartMillis(startMillis);
  }

  private StepRequest request(LargeStep.Builder step, int slot) {
    requireLocks();
    return StepRequest.of(Command.newBuilder().setLargeStep(step), slot, /* largeAnswer= */ false);
  }

  private StepRequest request(Snapshot.Builder read, int slot) {
    requireLocks();
    // Naming this attempt as the owner lets it read the keys that it has locked.
    return StepRequest.of(read.setOwner(id).setLoose(true), slot, /* largeAnswer= */ true)
        .withBackground(BackgroundKind.LARGE_COMMAND);
  }

  private void requireLocks() {
    if (lockFailure != null) {
      throw lockFailure;
    }
    if (ranges != null && ranges.isLost()) {
      throw AttemptFailure.locksLost();
    }
  }

  /** Lets the range lock end while a group is silent, so that its writers do not wait for that. */
  private abstract class Steps<T> extends StepDelivery<T> {
    Steps(int maxRecordsPerStep) {
      super(router, environment, maxRecordsPerStep);
    }

    @Override
    void onSending(int group) {
      CompletableFuture<Void> answered = new CompletableFuture<>();
      if (awaitedGroups.putIfAbsent(group, answered) == null && ranges != null) {
        ranges.renewOnlyAfter(group, answered);
      }
    }

    @Override
    void onAnswered(int group) {
      CompletableFuture<Void> answered = awaitedGroups.remove(group);
      if (answered != null) {
        answered.complete(null);
      }
    }
  }

  /**
   * Sends items in steps. A successful step counts as progress of the attempt, unless all its
   * operations are still waiting for locks. {@code accept} returns how many of a step's items are
   * done.
   */
  private abstract class ProgressSteps<T> extends Steps<T> {
    ProgressSteps() {
      super(stepRecords);
    }

    @Override
    int accept(List<T> items, CommandResult result) {
      if (result.getWaitingOpsCount() < items.size()) {
        progressNanos = environment.nanoTime();
      }
      return items.size();
    }
  }

  private final class SingleStep extends Steps<Integer> {
    private final int slot;
    private final Supplier<StepRequest> step;
    private CommandResult result = CommandResult.getDefaultInstance();

    SingleStep(int slot, Supplier<StepRequest> step) {
      super(1);
      this.slot = slot;
      this.step = step;
    }

    CompletableFuture<CommandResult> send() {
      return send(List.of(slot)).thenApply(_ -> result);
    }

    @Override
    int slotOf(Integer item) {
      return item;
    }

    @Override
    StepRequest step(List<Integer> items, int first) {
      return step.get();
    }

    @Override
    int accept(List<Integer> items, CommandResult answer) {
      result = answer;
      return 1;
    }
  }

  public CompletableFuture<?> lock(List<ByteString> keys) {
    return keys.isEmpty() ? CompletableFuture.allOf() : begin().thenCompose(_ -> sendLocks(keys));
  }

  private CompletableFuture<?> sendLocks(List<ByteString> keys) {
    progressNanos = environment.nanoTime();
    return new ProgressSteps<ByteString>() {
      @Override
      int slotOf(ByteString key) {
        return Slots.of(key);
      }

      @Override
      long bytesOf(ByteString key) {
        return key.size();
      }

      @Override
      StepRequest step(List<ByteString> chunk, int slot) {
        LargeStep.Builder lock = message(LargeStep.Kind.KIND_LOCK);
        for (ByteString key : chunk) {
          headers.putIfAbsent(Slots.of(key), 0L);
          lock.addOps(Command.newBuilder().setCheck(Check.newBuilder().setKey(key)));
        }
        return request(lock, slot).withBackground(BackgroundKind.LARGE_COMMAND);
      }

      @Override
      int accept(List<ByteString> chunk, CommandResult result) {
        recordHeaders(result);
        if (result.getMustAbort()) {
          throw new AttemptFailure(
              AttemptFailure.Kind.YIELDED, "an older large command holds its keys");
        }
        if (environment.nanoTime() - progressNanos > MAX_LOCK_WAIT_NANOS) {
          throw new AttemptFailure(
              AttemptFailure.Kind.REFUSED, "one of its keys has stayed locked");
        }
        // After a pause, retry the locks that were not granted.
        result.getWaitingOpsList().forEach(index -> postpone(chunk.get(index)));
        return super.accept(chunk, result);
      }
    }.send(keys);
  }

  /**
   * Reads keys in a single round, without taking a snapshot ("loose" on the wire). If a response
   * reaches its size limit, a result may lack its value or some of its pages.
   */
  public CompletableFuture<List<CommandResult>> read(List<Command> reads) {
    CommandResult[] results = new CommandResult[reads.size()];
    return new ProgressSteps<Integer>() {
      @Override
      int slotOf(Integer index) {
        return Slots.of(reads.get(index).getRead().getKey());
      }

      @Override
      StepRequest step(List<Integer> chunk, int slot) {
        Part.Builder part = Part.newBuilder().setMaxValueBytes(TxnLimits.LARGE_STEP_BYTES);
        chunk.forEach(index -> part.addOps(reads.get(index)));
        return request(Snapshot.newBuilder().setPart(part), slot);
      }

      @Override
      int accept(List<Integer> chunk, CommandResult result) {
        for (int i = 0; i < chunk.size(); i++) {
          results[chunk.get(i)] = result.getResults(i);
        }
        return super.accept(chunk, result);
      }
    }.send(IntStream.range(0, reads.size()).boxed().toList()).thenApply(_ -> List.of(results));
  }

  /** Reads a locked key's next pages from number {@code from}, or none after the last page. */
  public CompletableFuture<List<StoredPart>> scanPages(ByteString key, long from) {
    ScanParts.Builder scan = ScanParts.newBuilder().setKey(key).setFrom(from).setLimit(stepRecords);
    int slot = Slots.of(key);
    return new SingleStep(slot, () -> request(Snapshot.newBuilder().setScan(scan), slot))
        .send()
        .thenApply(CommandResult::getPartsList);
  }

  /**
   * Stores new pages under the intents of their keys. An attempt must stage each page only once,
   * because a delayed duplicate of the first request would overwrite the second version.
   */
  public CompletableFuture<?> stage(List<StagedPage> pages) {
    return new ProgressSteps<StagedPage>() {
      @Override
      int slotOf(StagedPage page) {
        return Slots.of(page.template.getPut().getKey());
      }

      @Override
      long bytesOf(StagedPage page) {
        return (long) page.template.getPut().getKey().size() + page.content.size();
      }

      @Override
      StepRequest step(List<StagedPage> chunk, int slot) {
        Map<ByteString, Command.Builder> puts = new LinkedHashMap<>();
        for (StagedPage page : chunk) {
          PartEdit.Builder edit = PartEdit.newBuilder().setNumber(page.number);
          puts.computeIfAbsent(page.template.getPut().getKey(), _ -> page.template.toBuilder())
              .getPutBuilder()
              .addEdits(
                  page.content.isEmpty() ? edit.setDelete(true) : edit.setContent(page.content));
        }
        LargeStep.Builder stage = message(LargeStep.Kind.KIND_STAGE);
        puts.values().forEach(stage::addOps);
        return request(stage, slot).withBackground(BackgroundKind.LARGE_COMMAND);
      }
    }.send(pages);
  }

  /** Stores each write in its key's intent, as the first phase of the commit. */
  public CompletableFuture<?> prepare(List<Write> writes) {
    return new ProgressSteps<Write>() {
      @Override
      int slotOf(Write write) {
        return Slots.of(write.key);
      }

      @Override
      long bytesOf(Write write) {
        return write.bytes;
      }

      @Override
      StepRequest step(List<Write> chunk, int slot) {
        LargeStep.Builder prepare = message(LargeStep.Kind.KIND_PREPARE);
        chunk.forEach(write -> prepare.addOps(write.op.get()));
        return request(prepare, slot).withBackground(BackgroundKind.LARGE_COMMAND);
      }
    }.send(writes);
  }

  /**
   * Commits in the primary slot, with additional writes there that need no lock. Without those, the
   * prepared intents protect everything, so the range lock ends first.
   */
  public CompletableFuture<?> commit(List<Command> ops, TimedOutWrites timedOut) {
    return begin()
        .thenCompose(_ -> confirmRanges(/* keepsLock= */ !ops.isEmpty()))
        .thenCompose(_ -> sendCommit(ops, timedOut));
  }

  private CompletableFuture<?> sendCommit(List<Command> ops, TimedOutWrites timedOut) {
    Commit.Builder commit =
        Commit.newBuilder()
            .setAttempt(id)
            .setLarge(true)
            .setKeep(Keep.KEEP_OUTCOME)
            .setPart(Part.newBuilder().addAllOps(ops).setLarge(true))
            .addAllLocks(locks(/* commits= */ true));
    // If the Commit's response is lost, the lock resolver may apply the intents and delete the
    // decision before the retry arrives. The retry must still learn that the attempt committed, so
    // the Commit gets a unique client id, under which the group stores its status.
    CallerIdentity identity =
        new CallerIdentity(environment.router().random().nextLong() | 1, id.getRandom(), 1, 0);
    Command.Builder command = identity.writeTo(Command.newBuilder().setCommit(commit));
    SingleStep step =
        new SingleStep(
            primarySlot(), () -> StepRequest.of(command, primarySlot(), /* largeAnswer= */ true));
    return step.send()
        .whenComplete((_, failure) -> {
          hasCommitted = failure == null;
          boolean canNeverCommit =
              failure != null
                  && failure.getCause() instanceof AttemptFailure cause
                  && cause.kind() == AttemptFailure.Kind.ABORTED;
          mayHaveCommitted = hasCommitted || (step.inDoubt && !canNeverCommit);
          if (mayHaveCommitted && !hasCommitted && !ops.isEmpty()) {
            // The other writes keep their locks until they are decided.
            timedOut.add(
                new Unanswered(primarySlot(), identity),
                ops.stream().map(op -> CommandOperation.of(op).key(op)).toList());
          }
        });
  }

  public boolean mayHaveCommitted() {
    return mayHaveCommitted;
  }

  /** Lists the headers, with their numbers to commit the intents, or with 0 to discard them. */
  private List<SlotLock> locks(boolean commits) {
    List<SlotLock> locks = new ArrayList<>(headers.size());
    headers.forEach((slot, number) ->
        locks.add(SlotLock.newBuilder().setSlot(slot).setNumber(commits ? number : 0).build()));
    return locks;
  }

  /**
   * Applies the intents after a commit, and otherwise discards them. The future never fails: the
   * lock resolver cleans up what remains, including all intents if the Commit is in doubt.
   */
  public CompletableFuture<?> release() {
    isEnding = true;
    lockFailure = AttemptFailure.locksLost();
    if (mayHaveCommitted && !hasCommitted) {
      return CompletableFuture.completedFuture(false);
    }
    if (ranges != null) {
      var _ = ranges.release();
    }
    return resolve()
        .thenApply(_ -> {
          if (hasCommitted) {
            // All intents are applied, so the decision record can be deleted.
            Command.Builder forget =
                Command.newBuilder().setForget(Forget.newBuilder().addAttempts(id));
            var _ =
                new SingleStep(
                        primarySlot(),
                        () -> StepRequest.of(forget, primarySlot(), /* largeAnswer= */ false))
                    .send();
          }
          return true;
        })
        .exceptionally(_ -> false);
  }

  private CompletableFuture<?> resolve() {
    return new ProgressSteps<SlotLock>() {
      @Override
      int slotOf(SlotLock lock) {
        return lock.getSlot();
      }

      @Override
      StepRequest step(List<SlotLock> chunk, int slot) {
        Resolve.Builder resolve =
            Resolve.newBuilder().setAttempt(id).addAllLocks(chunk).setMaxRecords(stepRecords());
        return StepRequest.of(
            Command.newBuilder().setResolve(resolve), slot, /* largeAnswer= */ false);
      }

      @Override
      int accept(List<SlotLock> chunk, CommandResult result) {
        // An unfinished step reports how many of the headers it has resolved.
        return result.getStatus() == Status.STATUS_OK ? chunk.size() : (int) result.getNumber();
      }
    }.send(locks(hasCommitted));
  }
}
