package dev.flotilla.kv.move;

import static dev.flotilla.kv.move.MoveAnswers.badSlots;
import static dev.flotilla.kv.move.MoveAnswers.busyWith;
import static dev.flotilla.kv.move.MoveAnswers.ok;
import static dev.flotilla.kv.move.MoveAnswers.outdatedStep;
import static dev.flotilla.kv.move.MoveAnswers.refused;

import com.google.protobuf.ByteString;
import dev.flotilla.common.range.KeyPatterns;
import dev.flotilla.kv.move.MoveState.Phase;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.record.RangeLockQueue;
import dev.flotilla.kv.record.RecordKind;
import dev.flotilla.kv.record.RecordStore;
import dev.flotilla.kv.record.SlotRecord;
import dev.flotilla.kv.state.Messages;
import dev.flotilla.kv.state.SessionTable;
import dev.flotilla.proto.kv.v1.Activate;
import dev.flotilla.proto.kv.v1.Freeze;
import dev.flotilla.proto.kv.v1.ImportPage;
import dev.flotilla.proto.kv.v1.MoveCommand;
import dev.flotilla.proto.kv.v1.MoveResult;
import dev.flotilla.proto.kv.v1.MoveStatus;
import dev.flotilla.proto.kv.v1.Page;
import dev.flotilla.proto.kv.v1.Release;
import dev.flotilla.proto.mvcc.v1.MovedIn;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Executes the steps of a move (slot migration) on the source or the target group. Steps may be
 * duplicated, delayed or reordered.
 *
 * <p>The target imports pages of records. The source then <i>freezes</i> the slots, which stops
 * serving them, and the last page carries a <i>seal</i>: the digest and time against which the
 * target verifies its copy. If the move commits, the target <i>activates</i> the slots and the
 * source <i>releases</i> them. Finally, the group that does not own the slots <i>trims</i>
 * (deletes) its copy.
 *
 * <p>A target with a verified copy is {@code READY}. An epoch is a version of a group's slot
 * assignment, or 0 before the first. A move's cursor is the highest imported key, or the key at
 * which trimming continues.
 */
public final class MoveExecutor {
  private static final int MAX_TRIM_RECORDS = 1_000;
  private static final int MAX_TRIM_BYTES = 4 << 20;

  private final MovableState state;
  private final SessionTable sessions;
  private final RecordStore store;

  public MoveExecutor(MovableState state, SessionTable sessions, RecordStore store) {
    this.state = state;
    this.sessions = sessions;
    this.store = store;
  }

  /** Parses a step, or returns null if the bytes are not a step that this version knows. */
  public static @Nullable MoveCommand parse(byte[] bytes) {
    MoveCommand command = Messages.parse(MoveCommand.parser(), bytes);
    return command == null || command.getStepCase() == MoveCommand.StepCase.STEP_NOT_SET
        ? null
        : command;
  }

  /**
   * Returns whether the bytes are a step that is allowed on a full disk. Only imported pages need
   * space, and a group with a full disk must be able to give slots away.
   */
  public static boolean freesSpace(byte[] bytes) {
    MoveCommand command = parse(bytes);
    return command != null && !command.hasImportPage();
  }

  public MoveResult execute(MoveCommand command) {
    return step(command).setClockMillis(state.clockMillis()).build();
  }

  private MoveResult.Builder step(MoveCommand command) {
    long id = command.getMoveId();
    if (id <= 0) {
      return refused("the move's id is out of range");
    }
    if (state.slotTableEpoch() == 0) {
      return refused("it has no settings yet");
    }
    return switch (command.getStepCase()) {
      case IMPORT_PAGE -> importPage(id, command.getImportPage());
      case FREEZE -> freeze(id, command.getFreeze());
      case ACTIVATE -> activate(id, command.getActivate());
      case RELEASE -> release(id, command.getRelease());
      case ABORT -> command.getAbort().getIncoming() ? abortIncoming(id) : abortOutgoing(id);
      case TRIM -> trim(id, Math.clamp(command.getTrim().getMaxRecords(), 1, MAX_TRIM_RECORDS));
      case STEP_NOT_SET -> throw new IllegalArgumentException("no step");
    };
  }

  // ---- the source ----

  private MoveResult.Builder freeze(long id, Freeze freeze) {
    MoveState outgoing = state.slotMigrations().outgoing();
    if (id <= outgoing.id()) {
      return outgoing.isInPhase(id, Phase.FROZEN) ? ok() : outdatedStep();
    }
    if (outgoing.phase() != Phase.DONE) {
      return busyWith(outgoing);
    }
    BitSet slots = MoveAnswers.slots(freeze.getSlotsList());
    if (slots == null) {
      return badSlots();
    }
    if (!state.ownsAll(slots)) {
      return refused("it does not own the slots");
    }
    if (hasGroupWideLock()) {
      return locked();
    }
    // The sessions' changes are buffered until the end of the apply batch. Write them now, or a
    // Trim later in this batch could delete the sessions, and the buffer would recreate them.
    sessions.flush();
    state.splitPrepared(slots::get);
    slots.stream().forEach(state::storePendingTombstone);
    setOutgoing(MoveState.of(id, Phase.FROZEN, slots, state.entryIndex()));
    return ok();
  }

  /** Gives up the frozen slots, and drops the exporter. */
  private MoveResult.Builder release(long id, Release release) {
    MoveState outgoing = state.slotMigrations().outgoing();
    if (!outgoing.isInPhase(id, Phase.FROZEN)) {
      return id <= outgoing.id() ? outdatedStep() : refused("it has not frozen the slots");
    }
    if (state.exporter() == null) {
      // The slots are trimmed next, and only the replica that exported them has read them.
      var _ = state.stagedWrites().prefetchAreas(outgoing.slots());
    }
    state.releaseSlots(outgoing.slots(), release.getEpoch());
    setOutgoing(MoveState.of(id, Phase.RELEASED, outgoing.slots(), outgoing.frozenIndex()));
    state.setExporter(null);
    return ok();
  }

  private MoveResult.Builder abortOutgoing(long id) {
    MoveState outgoing = state.slotMigrations().outgoing();
    if (!outgoing.isInPhase(id, Phase.FROZEN)) {
      if (id <= outgoing.id()) {
        return outdatedStep();
      }
      if (outgoing.phase() != Phase.DONE) {
        return busyWith(outgoing);
      }
    }
    setOutgoing(MoveState.done(id));
    state.setExporter(null);
    return ok();
  }

  // ---- the target ----

  private MoveResult.Builder importPage(long id, ImportPage command) {
    MoveState incoming = state.slotMigrations().incoming();
    Page page = command.getPage();
    if (id > incoming.id()) {
      BitSet slots = MoveAnswers.slots(command.getSlotsList());
      if (slots == null) {
        return badSlots();
      }
      if (incoming.phase() != Phase.DONE) {
        return busyWith(incoming);
      }
      if (slots.stream().anyMatch(this::isInUse)) {
        return refused("it still holds some of the slots");
      }
      return importPage(MoveState.of(id, Phase.COPYING, slots, 0), page);
    }
    if (incoming.isInPhase(id, Phase.READY) && page.getNumber() <= incoming.pages()) {
      return page.hasSeal() ? verifyDigest(incoming.digest(), page) : ok();
    }
    return incoming.isInPhase(id, Phase.COPYING) ? importPage(incoming, page) : outdatedStep();
  }

  /** Returns whether the group owns the slot, is migrating it, or stores its revision counter. */
  private boolean isInUse(int slot) {
    return state.owns(slot)
        || state.slotMigrations().isMoving(slot)
        || state.get(KeyCodec.slotRevisionKey(slot)) != null;
  }

  private MoveResult.Builder importPage(MoveState incoming, Page page) {
    if (page.getNumber() <= incoming.pages()) {
      return page.hasSeal() ? refused("the last page did not seal the move") : ok();
    }
    if (page.getNumber() > incoming.pages() + 1) {
      return MoveAnswers.of(MoveStatus.MOVE_STATUS_OUT_OF_ORDER)
          .setMessage("it lacks page " + (incoming.pages() + 1));
    }
    if (page.hasSeal() && state.clockMillis() < page.getSeal().getClockMillis()) {
      // A client may have seen a key as expired at the source. If this group took over with an
      // earlier clock, that key would reappear.
      return MoveAnswers.of(MoveStatus.MOVE_STATUS_EARLY).setMessage("its clock is behind");
    }
    if (page.hasSeal() && hasGroupWideLock()) {
      return locked();
    }
    List<SlotRecord> records = SlotRecord.decode(page.getRecords());
    if (!records.stream().allMatch(record -> incoming.slots().get(KeyCodec.slotOf(record.key())))) {
      return refused("a page has a record of another slot");
    }
    long digest = incoming.digest();
    byte[] highest = incoming.cursor().toByteArray();
    for (SlotRecord record : records) {
      // The source sends all records in key order, and resends those that change meanwhile. A key
      // above all earlier ones is new here, and needs no lookup.
      boolean isNew = Arrays.compareUnsigned(record.key(), highest) > 0;
      digest += replace(record.key(), isNew ? null : state.get(record.key()), record.value());
      highest = isNew ? record.key() : highest;
    }
    MoveResult.Builder result = page.hasSeal() ? verifyDigest(digest, page) : ok();
    boolean sealed = page.hasSeal() && result.getStatus() == MoveStatus.MOVE_STATUS_OK;
    setIncoming(
        new MoveState(
            incoming.id(),
            sealed ? Phase.READY : Phase.COPYING,
            incoming.slots(),
            page.getNumber(),
            digest,
            page.getSeal().getFrozenIndex(),
            ByteString.copyFrom(highest)));
    return result;
  }

  /** A flush's lock and a range lock cover the group's present slots, so a handover must wait. */
  private boolean hasGroupWideLock() {
    if (store.ranges().all().isEmpty()) {
      return store.flushes().isLocked();
    }
    store
        .ranges()
        .queue()
        .add(RangeLockQueue.Exclusive.HANDOVER, List.of(KeyPatterns.ALL), state.clockMillis());
    return true;
  }

  private static MoveResult.Builder locked() {
    return MoveAnswers.of(MoveStatus.MOVE_STATUS_EARLY)
        .setMessage("a flush or a listing has locked it");
  }

  private static MoveResult.Builder verifyDigest(long digest, Page last) {
    return digest == last.getSeal().getDigest()
        ? ok()
        : refused("its copy differs from the source's records");
  }

  private MoveResult.Builder activate(long id, Activate activate) {
    MoveState incoming = state.slotMigrations().incoming();
    if (!incoming.isInPhase(id, Phase.READY)) {
      return id < incoming.id() || incoming.isInPhase(id, Phase.DONE)
          ? outdatedStep()
          : refused("it has no sealed copy of the slots");
    }
    setIncoming(MoveState.done(id));
    // MovedIn tells watchers that the slots' earlier events are in the source group's history, up
    // to the log index of the freeze.
    state.acquireSlots(
        incoming.slots(),
        MovedIn.newBuilder()
            .setSource(activate.getSource())
            .setFrozenIndex(incoming.frozenIndex())
            .setEpoch(activate.getEpoch())
            .build());
    return ok();
  }

  private MoveResult.Builder abortIncoming(long id) {
    MoveState incoming = state.slotMigrations().incoming();
    if (incoming.isInPhase(id, Phase.COPYING) || incoming.isInPhase(id, Phase.READY)) {
      setIncoming(MoveState.trimming(id, incoming.slots(), ByteString.EMPTY));
      return ok();
    }
    if (id <= incoming.id()) {
      return outdatedStep();
    }
    if (incoming.phase() != Phase.DONE) {
      return busyWith(incoming);
    }
    setIncoming(MoveState.done(id));
    return ok();
  }

  // ---- either side ----

  private MoveResult.Builder trim(long id, int maxRecords) {
    MoveState outgoing = state.slotMigrations().outgoing();
    MoveState incoming = state.slotMigrations().incoming();
    boolean isSource = outgoing.id() == id;
    MoveState moveState = isSource ? outgoing : incoming;
    if (moveState.id() != id || moveState.phase() == Phase.DONE) {
      return ok().setTrimmed(true);
    }
    if (moveState.phase() != Phase.RELEASED && moveState.phase() != Phase.TRIMMING) {
      return refused("the move is not decided");
    }
    SlotScan scan =
        SlotScan.of(state, moveState.slots(), moveState.cursor(), maxRecords, MAX_TRIM_BYTES);
    scan.records().forEach(record -> replace(record.key(), record.value(), null));
    boolean trimmed = scan.next().isEmpty();
    MoveState remaining =
        trimmed ? MoveState.done(id) : MoveState.trimming(id, moveState.slots(), scan.next());
    if (isSource) {
      setOutgoing(remaining);
    } else {
      setIncoming(remaining);
    }
    return ok().setTrimmed(trimmed);
  }

  /**
   * Replaces a record of any kind and its index entries, without notifying watchers. Returns the
   * change of the digest.
   */
  private long replace(byte[] key, byte @Nullable [] before, byte @Nullable [] after) {
    RecordKind kind = RecordKind.of(key);
    if (kind.isCached()) {
      state.invalidateCaches(KeyCodec.slotOf(key));
    }
    if (kind.hidesKeys()) {
      state.invalidateKeyCounts();
    }
    return store.replace(
        key, before == null ? null : kind.parse(before), after == null ? null : kind.parse(after));
  }

  private void setOutgoing(MoveState moveState) {
    state.setSlotMigrations(state.slotMigrations().withOutgoing(moveState));
  }

  private void setIncoming(MoveState moveState) {
    state.setSlotMigrations(state.slotMigrations().withIncoming(moveState));
  }
}
