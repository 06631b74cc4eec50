package dev.flotilla.kv.txn;

import com.google.protobuf.ByteString;
import dev.flotilla.common.operation.CommandOperation;
import dev.flotilla.proto.kv.v1.Claim;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Part;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.LongConsumer;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Advisory key reservations, which prevent starvation under optimistic concurrency control. A batch
 * (a group of Redis commands that a balancer runs as one transaction) reserves the keys that it
 * reads in order to write them. The leader then rejects younger batches' writes to those keys, so
 * that a slow batch does not lose every race. A {@link Claim}, the wire name of a reservation,
 * identifies a batch and its age.
 *
 * <p>Reservations are not part of the replicated state, and no log entry's result depends on them.
 * A reservation that is lost, or that exceeds the memory limit, only costs a retry. Thread-safe.
 */
public final class ReservationTable {
  /**
   * The minimum lifetime of a reservation after its batch's last read. The lifetime equals the time
   * since the batch's first reservation, up to a maximum. If a slow batch's reservations expire
   * before it commits, its retry thus gets longer ones.
   */
  private static final long MIN_LIFETIME_MILLIS = 100;

  private static final long MAX_LIFETIME_MILLIS = 1_000;
  private static final int MAX_REMEMBERED_BATCHES = 4_096;

  private static final int MAX_BYTES = 8 << 20;

  /** The approximate memory overhead per reserved key. */
  private static final int ENTRY_BYTES = 128;

  private static final class Holder {
    final Claim batch;

    /**
     * The keys that the batch has reserved, including those an older batch has since taken over.
     */
    final List<ByteString> keys = new ArrayList<>();

    long expiresAtMillis;

    /** Whether the batch's writes have been admitted to the Raft log since its last read. */
    boolean isCommitting;

    /**
     * A younger batch that was already committing when this batch took over one of its
     * reservations, and whose write can thus no longer be rejected, or null.
     */
    @Nullable Claim predecessor;

    Holder(Claim batch) {
      this.batch = batch;
    }
  }

  /** The oldest batch that has reserved each key. */
  private final Map<ByteString, Holder> byKey = new HashMap<>();

  /** The holders in the order of their last reads. An expired one may remain behind a live one. */
  private final LinkedHashMap<Claim, Holder> holders = new LinkedHashMap<>();

  /**
   * The time of each batch's first reservation, earliest first, which outlives its reservations.
   */
  private final LinkedHashMap<Claim, Long> firstReservedMillis = new LinkedHashMap<>();

  private long bytes;
  private volatile boolean isEmpty = true;
  private final LongPredicate tryReserveBytes;
  private final LongConsumer releaseBytes;

  /** Creates a table that takes its memory from a limit that all groups share. */
  public ReservationTable(LongPredicate tryReserveBytes, LongConsumer releaseBytes) {
    this.tryReserveBytes = tryReserveBytes;
    this.releaseBytes = releaseBytes;
  }

  /** Takes no lock, because the leader calls it before every command. */
  public boolean isEmpty() {
    return isEmpty;
  }

  /**
   * Reserves the keys of the batch's operations in this group, and renews its other reservations.
   * Returns whether the batch has priority on all the keys. If not, another batch will probably
   * change what it reads.
   */
  synchronized boolean reserve(Claim batch, Part subTxn, long nowMillis) {
    expire(nowMillis);
    Holder holder = Objects.requireNonNullElseGet(holders.remove(batch), () -> new Holder(batch));
    holder.expiresAtMillis = nowMillis + lifetimeMillis(batch, nowMillis);
    holder.isCommitting = false;
    boolean isOldest = true;
    for (Command op : subTxn.getOpsList()) {
      ByteString key = CommandOperation.of(op).key(op);
      Holder last = byKey.get(key);
      Holder other = last == null || last.expiresAtMillis <= nowMillis ? null : last;
      boolean mayTake = other == null || isOlder(batch, other.batch);
      isOldest &= mayTake || other == holder;
      if (other != null && mayTake && other.isCommitting) {
        holder.predecessor = other.batch;
      }
      if (mayTake && bytes + sizeOf(key) <= MAX_BYTES && tryReserveBytes.test(sizeOf(key))) {
        byKey.put(key, holder);
        holder.keys.add(key);
        bytes += sizeOf(key);
      }
    }
    if (!holder.keys.isEmpty()) {
      holders.put(batch, holder);
      isEmpty = false;
    }
    Holder predecessorHolder = holder.predecessor == null ? null : holders.get(holder.predecessor);
    return isOldest && (predecessorHolder == null || !predecessorHolder.isCommitting);
  }

  private long lifetimeMillis(Claim batch, long nowMillis) {
    long first = firstReservedMillis.computeIfAbsent(batch, _ -> nowMillis);
    if (firstReservedMillis.size() > MAX_REMEMBERED_BATCHES) {
      firstReservedMillis.pollFirstEntry();
    }
    return Math.clamp(nowMillis - first, MIN_LIFETIME_MILLIS, MAX_LIFETIME_MILLIS);
  }

  /** Releases all reservations of a batch. */
  void release(Claim batch) {
    if (!isEmpty) {
      remove(batch);
    }
  }

  /**
   * Returns whether the command is a batch's Prepare or Commit that writes a key reserved by an
   * older batch. A Prepare or Commit without such a conflict marks its batch as committing.
   */
  public synchronized boolean checkConflict(Command step, long nowMillis) {
    expire(nowMillis);
    if (!step.getPrepare().hasClaim() && !step.getCommit().hasClaim()) {
      return false;
    }
    Claim writer = step.hasPrepare() ? step.getPrepare().getClaim() : step.getCommit().getClaim();
    for (Command op : CommandOperation.of(step).nestedCommands(step)) {
      CommandOperation operation = CommandOperation.of(op);
      Holder holder = operation.isWrite() ? byKey.get(operation.key(op)) : null;
      if (holder != null && holder.expiresAtMillis > nowMillis && isOlder(holder.batch, writer)) {
        return true;
      }
    }
    Holder committer = holders.get(writer);
    if (committer != null) {
      committer.isCommitting = true;
    }
    return false;
  }

  /** Releases the reservations that have expired, so that other groups can use their memory. */
  public void releaseExpired(long nowMillis) {
    if (!isEmpty) {
      expire(nowMillis);
    }
  }

  /** Releases all reservations. */
  public void clear() {
    releaseExpired(Long.MAX_VALUE);
  }

  private synchronized void expire(long nowMillis) {
    while (!holders.isEmpty() && holders.firstEntry().getValue().expiresAtMillis <= nowMillis) {
      remove(holders.firstEntry().getKey());
    }
  }

  private synchronized void remove(Claim batch) {
    Holder holder = holders.remove(batch);
    if (holder != null) {
      for (ByteString key : holder.keys) {
        byKey.remove(key, holder);
        bytes -= sizeOf(key);
        releaseBytes.accept(sizeOf(key));
      }
    }
    isEmpty = holders.isEmpty();
  }

  private static int sizeOf(ByteString key) {
    return ENTRY_BYTES + key.size();
  }

  /** Compares two batches by their start. The owner, a random id, breaks ties. */
  private static boolean isOlder(Claim one, Claim other) {
    return one.getStart() != other.getStart()
        ? one.getStart() < other.getStart()
        : one.getOwner() < other.getOwner();
  }
}
