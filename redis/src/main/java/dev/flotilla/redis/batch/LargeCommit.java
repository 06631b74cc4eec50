package dev.flotilla.redis.batch;

import com.google.protobuf.ByteString;
import dev.flotilla.common.operation.CommandOperation;
import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.common.size.KeyBytes;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.kv.v1.StoredPart;
import dev.flotilla.redis.large.LargeAttempt;
import dev.flotilla.redis.pubsub.MessageLog;
import dev.flotilla.redis.pubsub.StoredChannels;
import dev.flotilla.redis.runtime.EngineErrors;
import dev.flotilla.redis.runtime.LoopFutures;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.LimitExceeded;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Commits a {@link LargeJob} whose {@link BatchRun} has finished. A {@link LargeAttempt} sends the
 * writes in steps: first the changed B+tree pages are staged, then the keys are prepared, and
 * finally one Commit request decides the transaction.
 */
final class LargeCommit {
  private final BatchContext context;

  private final LargeAttempt attempt;
  private final BatchRun run;
  private final List<BatchKey> written = new ArrayList<>();
  private final List<LargeAttempt.Write> writes = new ArrayList<>();
  private final List<LargeAttempt.StagedPage> pages = new ArrayList<>();

  /** The destinations of collection copies, whose pages are the source's with the job's edits. */
  private final Deque<BatchKey> copies = new ArrayDeque<>();

  /**
   * The writes that publish Pub/Sub messages to non-sharded channels. They are part of the Commit
   * request, so that the message log's keys are never locked.
   */
  private final List<Command> messages = new ArrayList<>();

  /** The Commit request's checks of the subscriber counts that the job has read without a lock. */
  private final List<Command> countChecks = new ArrayList<>();

  /**
   * Collects the writes of a run. The time this takes is proportional to the size of the job, so
   * call it on the job's worker thread.
   */
  LargeCommit(LargeAttempt attempt, BatchRun run) {
    this.context = run.workspace.context;
    this.attempt = attempt;
    this.run = run;
    Map<BatchKey, ByteString> eventsByKey = run.encodedKeyEvents();
    for (BatchKey key : run.workspace.reads.keys()) {
      if (key.version != null) {
        add(key, key.version, eventsByKey.get(key));
      } else if (key.needsValidation && !key.isLocked && StoredChannels.isCount(key.name)) {
        countChecks.add(CommitPlan.operationWithoutEdits(key, null));
      }
    }
    run.pubSubWrites().forEach(this::addMessages);
  }

  private void add(BatchKey key, BatchKey.Version version, @Nullable ByteString encodedEvents) {
    Command op = CommitPlan.operationWithoutEdits(key, encodedEvents);
    // A Check writes nothing: the key was absent before the job, and is absent after it.
    if (op.hasCheck()) {
      return;
    }
    // A new expiry or a patch may make the group rewrite the value, even if the job did not read
    // it.
    long rewrittenBytes =
        CommandOperation.of(op).changesOnlyExpiry()
            ? key.omittedValueBytes + Objects.requireNonNull(key.stored).value().size()
            : op.getPut().getPatchedBytes();
    written.add(key);
    writes.add(
        new LargeAttempt.Write(
            key.name,
            CommandOperation.of(op).bytes(op) + rewrittenBytes,
            () ->
                run.withDiskAndQuotaExemptions(
                    CommitPlan.operationWithoutEdits(key, encodedEvents))));
    if (op.hasPut() && version.edits() != null && !version.isPatched()) {
      Command template = template(key);
      version
          .edits()
          .forEach((number, edit) ->
              pages.add(new LargeAttempt.StagedPage(template, number, edit.after())));
    }
    if (version.copyOf() != null) {
      copies.add(key);
    }
  }

  /** Returns the Put that identifies the key of a staged page. */
  private Command template(BatchKey key) {
    Put whole = CommitPlan.operationWithoutEdits(key, null).getPut();
    return run.withDiskAndQuotaExemptions(
        Command.newBuilder()
            .setPut(
                Put.newBuilder()
                    .setKey(key.name)
                    .setType(whole.getType())
                    // Whether the key's existing pages are edited, rather than dropped first.
                    .setKeepParts(whole.getKeepParts()))
            .build());
  }

  /**
   * Adds a write to a Pub/Sub message log: a head key that subscribers watch, and further keys for
   * the remaining chunks of a large value. All chunks must be written in one Raft log entry, so
   * that subscribers receive the value whole. The Commit request is one entry, but carries only the
   * log in the slot of {@code MessageLog.HEAD}. Sharded channels have logs in other slots, whose
   * writes may be split across entries, and are therefore limited to one chunk.
   */
  private void addMessages(Command put) {
    ByteString name = put.getPut().getKey();
    boolean isInCommit = Slots.of(name) == Slots.of(MessageLog.HEAD);
    if (isInCommit) {
      messages.add(run.withDiskAndQuotaExemptions(put));
    } else {
      written.add(run.workspace.reads.key(name));
      writes.add(
          new LargeAttempt.Write(
              name, CommandOperation.PUT.bytes(put), () -> run.withDiskAndQuotaExemptions(put)));
    }
    if (isInCommit
        ? CommandOperation.bytesOfAll(messages) > TxnLimits.MAX_BYTES
        : !MessageLog.isHead(name)) {
      throw new LimitExceeded(
          "ERR a MULTI or script may publish at most "
              + EngineErrors.formatMebibytes(
                  isInCommit ? TxnLimits.MAX_BYTES : context.maxValueBytes.getAsInt()));
    }
  }

  /**
   * Returns an upper bound on the bytes that the writes add under a key prefix. A key that was not
   * read counts as new.
   */
  long addedBytes(ByteString prefix) {
    return written.stream()
        .filter(
            key -> key.name.startsWith(prefix) && key.version != null && key.version.valueChanged())
        .mapToLong(
            key -> bytesOf(key, key.current()) - bytesOf(key, key.stored) - key.omittedValueBytes)
        .sum();
  }

  private static long bytesOf(BatchKey key, @Nullable Item item) {
    return item == null ? 0 : KeyBytes.of(key.name, item.type().storedType(), item.value());
  }

  /**
   * Returns whether the Commit request publishes messages or checks counts, in which case the
   * message log's slot must be the primary slot of the two-phase commit.
   */
  boolean publishes() {
    return !messages.isEmpty() || checksCounts();
  }

  boolean checksCounts() {
    return !countChecks.isEmpty();
  }

  /** Returns whether the checks do not fit the Commit request, so that the job needs locks. */
  boolean hasTooManyChecks() {
    List<Command> ops = commitOps();
    return checksCounts()
        && (ops.size() > TxnLimits.MAX_OPS
            || CommandOperation.bytesOfAll(ops) > TxnLimits.MAX_BYTES);
  }

  private List<Command> commitOps() {
    return Stream.concat(messages.stream(), countChecks.stream()).toList();
  }

  /** Sends all steps. The {@code reader} also locks the keys that the job only writes. */
  CompletableFuture<?> send(LockingReader reader) {
    if (writes.isEmpty() && !publishes()) {
      // Locks are lost if their lease expires, so even a read-only job must confirm them.
      return attempt.confirm();
    }
    return reader
        .lock(written.stream())
        .thenCompose(_ -> attempt.stage(pages))
        .thenCompose(_ -> LoopFutures.repeat(context.environment.loop(), this::copyNext))
        .thenCompose(_ -> attempt.prepare(writes))
        .thenCompose(_ -> attempt.commit(commitOps(), context.timedOutWrites));
  }

  /**
   * Streams the pages of the next copied collection through the balancer, one step at a time.
   * Completes with false if no copy is left.
   */
  private CompletableFuture<Boolean> copyNext() {
    BatchKey target = copies.pollFirst();
    if (target == null) {
      return CompletableFuture.completedFuture(false);
    }
    BatchKey.Version version = Objects.requireNonNull(target.version);
    ByteString source = Objects.requireNonNull(version.copyOf()).name;
    Set<Long> edited = version.edits() == null ? Set.of() : version.edits().keySet();
    Command template = template(target);
    long[] next = {0};
    Function<List<StoredPart>, CompletableFuture<Boolean>> stage =
        stored -> {
          List<LargeAttempt.StagedPage> kept = new ArrayList<>();
          for (StoredPart part : stored) {
            next[0] = part.getNumber() + 1;
            if (!edited.contains(part.getNumber())) {
              kept.add(new LargeAttempt.StagedPage(template, part.getNumber(), part.getContent()));
            }
          }
          return attempt.stage(kept).thenApply(_ -> !stored.isEmpty() && next[0] != 0);
        };
    return LoopFutures.repeat(
            context.environment.loop(), () -> attempt.scanPages(source, next[0]).thenCompose(stage))
        .thenApply(_ -> true);
  }

  /** Drops the written keys' speculative records, wakes blocked commands and completes the job. */
  void onCommitted() {
    for (BatchKey key : written) {
      context.speculativeReads.forget(key.name);
      context.notifyKeyWritten(key);
    }
    run.onSuccess();
  }
}
