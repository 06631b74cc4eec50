package dev.flotilla.kv.txn;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.kv.v1.Claim;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Part;
import dev.flotilla.proto.operation.CommandOperation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The keys that batches have read in order to write them. The leader keeps the writes of younger
 * batches away from them, so that a slow batch does not lose every race.
 *
 * <p>Claims are no part of the replicated state, and no entry's result depends on them. One that is
 * lost, or that finds no room, costs a retry. Thread-safe.
 */
public final class Claims {
  /**
   * After the last read of its batch, a claim lasts as long as the batch has been claiming, within
   * these bounds. So a balancer that is too slow for the shortest life still gets its turn.
   */
  private static final long MIN_LIFE_MILLIS = 100;

  private static final long MAX_LIFE_MILLIS = 1_000;
  private static final int MAX_REMEMBERED_BATCHES = 4_096;

  private static final int MAX_BYTES = 8 << 20;

  /** Approximate memory of a claimed key, without its bytes. */
  private static final int ENTRY_BYTES = 128;

  private static final class Holder {
    final Claim claim;

    /** Includes keys that an older batch has taken over. */
    final List<ByteString> keys = new ArrayList<>();

    long untilMillis;

    /** Whether its writes were let into the log after its last read. */
    boolean isCommitting;

    /** The batch that was committing when this one took a key from it. */
    @Nullable Claim follows;

    Holder(Claim claim) {
      this.claim = claim;
    }
  }

  /** The oldest batch that claims each key. */
  private final Map<ByteString, Holder> byKey = new HashMap<>();

  /** In the order of their last reads. One that has ended may stay behind one that has not. */
  private final LinkedHashMap<Claim, Holder> holders = new LinkedHashMap<>();

  /** When each batch first claimed a key, the earliest first. It outlasts the batch's claims. */
  private final LinkedHashMap<Claim, Long> firstMillis = new LinkedHashMap<>();

  private long bytes;
  private volatile boolean isEmpty = true;

  /** It takes no lock, because the leader asks before every command. */
  public boolean isEmpty() {
    return isEmpty;
  }

  /**
   * Claims the keys of a part, and renews the batch's other claims.
   *
   * @return whether it is the batch's turn. If not, another will probably change what it reads
   */
  synchronized boolean add(Claim claim, Part part, long nowMillis) {
    expire(nowMillis);
    Holder holder = Objects.requireNonNullElseGet(holders.remove(claim), () -> new Holder(claim));
    holder.untilMillis = nowMillis + lifeMillis(claim, nowMillis);
    holder.isCommitting = false;
    boolean isOldest = true;
    for (Command op : part.getOpsList()) {
      ByteString key = CommandOperation.of(op).key(op);
      Holder last = byKey.get(key);
      Holder other = last == null || last.untilMillis <= nowMillis ? null : last;
      boolean mayTake = other == null || isOlder(claim, other.claim);
      isOldest &= mayTake || other == holder;
      if (other != null && mayTake && other.isCommitting) {
        holder.follows = other.claim;
      }
      if (mayTake && bytes + sizeOf(key) <= MAX_BYTES) {
        byKey.put(key, holder);
        holder.keys.add(key);
        bytes += sizeOf(key);
      }
    }
    if (!holder.keys.isEmpty()) {
      holders.put(claim, holder);
      isEmpty = false;
    }
    Holder followed = holder.follows == null ? null : holders.get(holder.follows);
    return isOldest && (followed == null || !followed.isCommitting);
  }

  private long lifeMillis(Claim claim, long nowMillis) {
    long first = firstMillis.computeIfAbsent(claim, _ -> nowMillis);
    if (firstMillis.size() > MAX_REMEMBERED_BATCHES) {
      firstMillis.pollFirstEntry();
    }
    return Math.clamp(nowMillis - first, MIN_LIFE_MILLIS, MAX_LIFE_MILLIS);
  }

  /** Ends all claims of a batch. */
  void end(Claim claim) {
    if (!isEmpty) {
      remove(claim);
    }
  }

  /** Whether the command is a batch's step that writes a key which an older batch claims. */
  public synchronized boolean block(Command step, long nowMillis) {
    expire(nowMillis);
    if (!step.getPrepare().hasClaim() && !step.getCommit().hasClaim()) {
      return false;
    }
    Claim own = step.hasPrepare() ? step.getPrepare().getClaim() : step.getCommit().getClaim();
    for (Command op : CommandOperation.of(step).inner(step)) {
      CommandOperation operation = CommandOperation.of(op);
      Holder holder = operation.isOnKey() ? byKey.get(operation.key(op)) : null;
      if (holder != null && holder.untilMillis > nowMillis && isOlder(holder.claim, own)) {
        return true;
      }
    }
    Holder committer = holders.get(own);
    if (committer != null) {
      committer.isCommitting = true;
    }
    return false;
  }

  private void expire(long nowMillis) {
    while (!holders.isEmpty() && holders.firstEntry().getValue().untilMillis <= nowMillis) {
      remove(holders.firstEntry().getKey());
    }
  }

  private synchronized void remove(Claim claim) {
    Holder holder = holders.remove(claim);
    if (holder != null) {
      for (ByteString key : holder.keys) {
        byKey.remove(key, holder);
        bytes -= sizeOf(key);
      }
    }
    isEmpty = holders.isEmpty();
  }

  private static int sizeOf(ByteString key) {
    return ENTRY_BYTES + key.size();
  }

  private static boolean isOlder(Claim one, Claim other) {
    return one.getStart() != other.getStart()
        ? one.getStart() < other.getStart()
        : one.getOwner() < other.getOwner();
  }
}
