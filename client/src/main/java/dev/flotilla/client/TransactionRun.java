package dev.flotilla.client;

import com.google.protobuf.ByteString;
import dev.flotilla.client.lock.KeyLease;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.KvRequest.Consistency;
import dev.flotilla.client.routing.request.Refusals;
import dev.flotilla.common.operation.CommandOperation;
import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.proto.kv.v1.Command;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The read set and write buffer of one attempt of an optimistic {@link Transaction}. Sends the
 * request that validates the reads and commits the writes. Thread-safe.
 */
final class TransactionRun {
  private final Function<KvRequest, KvAnswer> sender;

  /** An explicit lock, because on Java 21 a monitor would pin a virtual thread during a read. */
  private final ReentrantLock lock = new ReentrantLock();

  /**
   * The keys in order of first use, so that the user's function chooses the commit's first key,
   * which is the primary of the two-phase commit.
   */
  private final Map<ByteString, BufferedKey> keys = new LinkedHashMap<>();

  /**
   * The first key with a bound or a required lock. It goes first in the commit, because many
   * transactions are likely to share it, and the primary's group takes no locks.
   */
  private @Nullable BufferedKey contended;

  private final List<BufferedKey> uncontended = new ArrayList<>();

  /** Gives the exception for each required operation, in case it fails. */
  private final Map<Command, Supplier<NotAppliedException>> requirements = new LinkedHashMap<>();

  private final List<Runnable> afterCommit = new ArrayList<>();

  /** The reads of a single request are consistent without validation. */
  private int readRequests;

  private boolean ended;

  /**
   * The failure of a read or write, if any. The user's function may catch the exception, but must
   * not commit without the failed operation.
   */
  private @Nullable NotAppliedException failure;

  /** The key whose read failed validation, or null if there has been no conflict. */
  private @Nullable ByteString changedKey;

  TransactionRun(Function<KvRequest, KvAnswer> sender) {
    this.sender = sender;
  }

  List<Optional<StoredValue>> read(List<ByteString> names) {
    lock.lock();
    try {
      requireRunning();
      if (failure != null) {
        throw failure;
      }
      List<BufferedKey> wanted = names.stream().map(this::bufferFor).toList();
      if (wanted.stream().anyMatch(BufferedKey::needsRead)) {
        fetch(wanted.stream().distinct().filter(key -> key.needsRead() || key.wasRead()).toList());
      }
      return wanted.stream().map(BufferedKey::value).toList();
    } finally {
      lock.unlock();
    }
  }

  /**
   * Reads the unread keys and validates the others in the same request, so that all values form one
   * snapshot.
   */
  private void fetch(List<BufferedKey> wanted) {
    readRequests++;
    try {
      if (wanted.size() == 1) {
        BufferedKey only = wanted.getFirst();
        byte[] key = only.key.toByteArray();
        // A value above SMALL_RESPONSE_BYTES is returned too, but costs a second request.
        only.recordRead(
            KeyResults.toValue(
                send(
                    KvRequest.Read.ofValue(
                        key, KvRequest.SMALL_RESPONSE_BYTES, Consistency.LINEARIZABLE))));
        return;
      }
      List<Command> ops =
          wanted.stream()
              .map(
                  key -> key.wasRead() ? key.validationOps().getFirst() : KeyMessages.read(key.key))
              .toList();
      KvAnswer.Committed snapshot = (KvAnswer.Committed) send(new KvRequest.Txn(ops));
      for (int i = 0; i < ops.size(); i++) {
        if (ops.get(i).hasRead()) {
          wanted.get(i).recordRead(KeyResults.toValue(snapshot.answer(i, ops.get(i))));
        }
      }
    } catch (NotAppliedException e) {
      failure = e;
      throw e;
    }
  }

  void write(Command write) {
    lock.lock();
    try {
      requireRunning();
      BufferedKey key = bufferFor(CommandOperation.of(write).key(write));
      key.write(write);
      if (contended == null && BufferedKey.hasBounds(write.getAdd())) {
        contended = key;
      }
    } finally {
      lock.unlock();
    }
  }

  void require(KeyLease lease) {
    lock.lock();
    try {
      requireRunning();
      Supplier<NotAppliedException> lost =
          () -> {
            lease.markLost();
            return NotAppliedException.ofCondition(
                lease.key(),
                "the lock '%s' is no longer held".formatted(Refusals.printable(lease.key())));
          };
      if (lease.nanosLeft() == 0) {
        failure = lost.get();
        throw failure;
      }
      BufferedKey key = require(KeyMessages.check(lease.key(), lease.isMine()), lost);
      if (contended == null) {
        contended = key;
      }
    } finally {
      lock.unlock();
    }
  }

  /**
   * Adds the operations that complete a job. Only the first has a condition. No other transaction
   * competes for their keys, so they go last.
   */
  void finishWith(List<Command> ops, Supplier<NotAppliedException> onFailure) {
    lock.lock();
    try {
      require(ops.getFirst(), onFailure);
      ops.subList(1, ops.size()).forEach(this::write);
      ops.forEach(op -> uncontended.add(bufferFor(CommandOperation.of(op).key(op))));
    } finally {
      lock.unlock();
    }
  }

  /** Returns the key that would go first in the commit, or null if there is none yet. */
  @Nullable ByteString firstKey() {
    lock.lock();
    try {
      return inCommitOrder().findFirst().map(first -> first.key).orElse(null);
    } finally {
      lock.unlock();
    }
  }

  private BufferedKey require(Command op, Supplier<NotAppliedException> onFailure) {
    BufferedKey key = bufferFor(CommandOperation.of(op).key(op));
    key.required.add(op);
    requirements.put(op, onFailure);
    return key;
  }

  /** Runs a task after this attempt's commit has been sent and awaited, whatever its outcome. */
  void afterCommit(Runnable task) {
    lock.lock();
    afterCommit.add(task);
    lock.unlock();
  }

  private BufferedKey bufferFor(ByteString key) {
    // The public limit is the one for transactions that users send, as opposed to internal ones.
    if (keys.size() == TxnLimits.MAX_PUBLIC_OPS && !keys.containsKey(key)) {
      failure =
          new NotAppliedException(
              Outcome.Reason.INVALID,
              "a transaction uses %s keys at most; the next one is '%s'"
                  .formatted(TxnLimits.MAX_PUBLIC_OPS, Refusals.printable(key)));
      throw failure;
    }
    return keys.computeIfAbsent(key, BufferedKey::new);
  }

  private void requireRunning() {
    if (ended) {
      throw new IllegalStateException(
          "the transaction has ended; use it only until the function of transact returns");
    }
  }

  /** Rejects later reads and writes, so that {@link #keys} and {@link #finish} need no lock. */
  void end() {
    lock.lock();
    ended = true;
    lock.unlock();
  }

  /** Returns the matching keys. Call after {@link #end}. */
  List<ByteString> keys(Predicate<BufferedKey> filter) {
    return keys.values().stream().filter(filter).map(buffered -> buffered.key).toList();
  }

  /**
   * Validates the reads and commits the writes in one request.
   *
   * @param commits false to discard the writes and only validate
   * @return a key that has changed since it was read, in which case nothing was written
   * @throws FlotillaException when this request, or an earlier read or write, has failed
   */
  Optional<ByteString> finish(boolean commits) {
    try {
      if (failure != null) {
        throw failure;
      }
      if (commits
          && (!requirements.isEmpty() || keys.values().stream().anyMatch(BufferedKey::isWritten))) {
        commit();
      } else if (readRequests > 1) {
        validateReads();
      }
    } catch (NotAppliedException e) {
      if (changedKey == null) {
        throw e;
      }
    } catch (UnknownOutcomeException e) {
      throw new UnknownOutcomeException(
          e.getMessage()
              + ". All writes of the transaction take effect or none, perhaps only later. Another"
              + " call may apply them twice, unless the function reads and writes a marker key of"
              + " this piece of work");
    }
    return Optional.ofNullable(changedKey);
  }

  private Stream<BufferedKey> inCommitOrder() {
    return Stream.concat(
            Stream.ofNullable(contended),
            Stream.concat(
                keys.values().stream().filter(key -> !uncontended.contains(key)),
                uncontended.stream()))
        .distinct();
  }

  private void commit() {
    List<Command> ops = inCommitOrder().flatMap(key -> key.commitOps().stream()).toList();
    try {
      var unused = send(new KvRequest.Txn(ops));
    } catch (NotAppliedException e) {
      if (changedKey != null
          || e.reason() != Outcome.Reason.CONDITION
          || e.failedOperation().isEmpty()) {
        throw e;
      }
      // With newer values, the function might not have asked for what has failed.
      validateReads();
      Command op = ops.get(e.failedOperation().getAsInt());
      throw requirements.getOrDefault(op, () -> e.withKey(CommandOperation.of(op).key(op))).get();
    } finally {
      afterCommit.forEach(Runnable::run);
    }
  }

  private void validateReads() {
    List<Command> ops =
        keys.values().stream().flatMap(key -> key.validationOps().stream()).toList();
    if (!ops.isEmpty()) {
      var unused = send(new KvRequest.Txn(ops));
    }
  }

  /** Returns whether the user's function has propagated the exception of a failed read or write. */
  boolean failedWith(Throwable thrown) {
    return changedKey == null && thrown.equals(failure);
  }

  private KvAnswer send(KvRequest request) {
    KvAnswer answer = sender.apply(request);
    if (answer instanceof KvAnswer.OpFailed failed
        && failed.cause() instanceof KvAnswer.ConditionFailed
        && request instanceof KvRequest.Txn txn) {
      Command op = txn.ops().get(failed.op());
      // Only the validation of a read tests a change revision.
      if (CommandOperation.of(op).condition(op).hasChangeRevisionIs()) {
        changedKey = CommandOperation.of(op).key(op);
      }
    }
    return KeyResults.outcome(request, answer, Function.identity()).orElseThrow();
  }
}
