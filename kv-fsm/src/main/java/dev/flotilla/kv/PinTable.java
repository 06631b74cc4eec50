package dev.flotilla.kv;

import com.google.protobuf.ByteString;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.record.RangeLockRecord;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Pin;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.proto.kv.v1.ReadPin;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.raft.fsm.NoSpaceException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A replica's pins: the storage snapshots from which exports read. Every replica takes a pin at the
 * same position in the log, so an export can go on at any replica that has it. Pins are no part of
 * the replicated state. A replica may lack one, as after a restart, and no write depends on them.
 *
 * <p>Pins expire only as entries are applied, since without entries they keep no disk space.
 */
final class PinTable {
  static final int MAX_PINS = 8;
  static final long LEASE_MILLIS = 2 * 60_000;

  /** No renewal extends a pin beyond this age, so that a stuck export cannot fill the disk. */
  static final long MAX_AGE_MILLIS = 24 * 60 * 60_000;

  /** The most that a pin keeps in the heap of the apply batch in which it was taken. */
  private static final int MAX_STAGED_BYTES = 4 << 20;

  private record Held(PinnedKeys keys, long endMillis) {}

  private final KvEngine engine;
  private final KvState state;
  private final Map<Long, Held> pins = new LinkedHashMap<>();

  PinTable(KvEngine engine, KvState state) {
    this.engine = engine;
    this.state = state;
  }

  CommandResult execute(Pin pin) {
    Held held = find(pin.getId(), pin.getPrefix());
    Status status = Status.STATUS_OK;
    if (pin.getKind() == Pin.Kind.KIND_TAKE) {
      // Without the lock, a late duplicate could pin a later state on a replica that has restarted.
      RangeLockRecord lock = findLock(pin);
      if (lock == null) {
        status = Status.STATUS_FENCED;
      } else if (held == null && !take(pin, lock.lockedAtMillis())) {
        status = Status.STATUS_TOO_MANY_LOCKS;
      }
    } else if (held != null && pin.getKind() == Pin.Kind.KIND_RENEW) {
      long endMillis =
          Math.min(state.clockMillis() + LEASE_MILLIS, held.keys.atMillis + MAX_AGE_MILLIS);
      pins.put(pin.getId(), new Held(held.keys, endMillis));
    } else if (held != null && pin.getKind() == Pin.Kind.KIND_RELEASE) {
      releaseIf(held::equals);
    }
    return CommandResult.newBuilder().setStatus(status).build();
  }

  private @Nullable RangeLockRecord findLock(Pin pin) {
    int slot = pin.getLock().getSlot();
    RangeLockRecord lock =
        slot < 0 || slot >= Slots.COUNT || !state.serves(slot)
            ? null
            : state.locks().ranges().lock(slot, pin.getAttempt());
    return lock != null && lock.isGranted() && lock.number() == pin.getLock().getNumber()
        ? lock
        : null;
  }

  /** The prefix must match, because a user's permissions were checked against it. */
  private @Nullable Held find(long id, ByteString prefix) {
    Held held = pins.get(id);
    return held != null && held.keys.prefix.equals(prefix) ? held : null;
  }

  private boolean take(Pin pin, long atMillis) {
    if (pins.size() == MAX_PINS || pins.containsKey(pin.getId())) {
      return false;
    }
    KvEngine.Snapshot snapshot;
    try {
      snapshot = state.stagedWrites().snapshot(MAX_STAGED_BYTES);
    } catch (NoSpaceException _) {
      return false;
    }
    if (snapshot != null) {
      PinnedKeys keys = new PinnedKeys(snapshot, pin.getPrefix(), atMillis, state, engine);
      pins.put(pin.getId(), new Held(keys, state.clockMillis() + LEASE_MILLIS));
    }
    return snapshot != null;
  }

  /** Returns a future that completes once {@link #read} would not wait for the disk. */
  CompletableFuture<?> whenReadable(ReadPin read) {
    Held held = find(read.getId(), read.getPrefix());
    return held == null ? engine.prefetch(List::of) : held.keys.snapshot.whenTaken();
  }

  QueryResult read(ReadPin read, long aheadMillis) {
    Held held = find(read.getId(), read.getPrefix());
    return held != null && held.keys.snapshot.awaitReadable()
        ? held.keys.read(read, aheadMillis)
        : QueryResult.newBuilder().setStatus(Status.STATUS_NOT_FOUND).build();
  }

  void releaseExpired() {
    if (!pins.isEmpty()) {
      releaseIf(held -> held.endMillis <= state.clockMillis());
    }
  }

  void releaseAll() {
    releaseIf(_ -> true);
  }

  private void releaseIf(Predicate<Held> test) {
    pins.values().stream().filter(test).forEach(held -> held.keys.snapshot.close());
    pins.values().removeIf(test);
  }
}
