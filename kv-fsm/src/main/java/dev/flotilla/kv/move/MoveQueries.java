package dev.flotilla.kv.move;

import static dev.flotilla.kv.move.MoveAnswers.badSlots;
import static dev.flotilla.kv.move.MoveAnswers.ok;
import static dev.flotilla.kv.move.MoveAnswers.outdatedStep;
import static dev.flotilla.kv.move.MoveAnswers.refused;

import com.google.protobuf.ByteString;
import dev.flotilla.kv.move.MoveState.Phase;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.record.RecordKind;
import dev.flotilla.kv.record.SlotRecord;
import dev.flotilla.proto.kv.v1.Export;
import dev.flotilla.proto.kv.v1.MoveQuery;
import dev.flotilla.proto.kv.v1.MoveResult;
import dev.flotilla.proto.kv.v1.MoveStatus;
import dev.flotilla.proto.kv.v1.Page;
import dev.flotilla.proto.kv.v1.Seal;
import dev.flotilla.proto.kv.v1.SlotReport;
import dev.flotilla.proto.kv.v1.SlotSize;
import dev.flotilla.proto.kv.v1.Survey;
import java.util.BitSet;
import java.util.concurrent.CompletableFuture;

/**
 * Answers the queries of a move. <i>Export</i> returns the next page of records, and after the
 * freeze the seal. <i>Survey</i> returns the sizes and digest of slots, including those that the
 * source has released but not yet deleted. <i>Report</i> returns ownership and progress. Only nodes
 * may send these queries, because the results reveal client sessions.
 */
public final class MoveQueries {
  private static final int MAX_PAGE_BYTES = 1 << 20;
  private static final int MAX_SURVEY_RECORDS = 4_096;
  private static final int SURVEY_BYTES_PER_RECORD = 1 << 10;

  private final MovableState state;

  public MoveQueries(MovableState state) {
    this.state = state;
  }

  public MoveResult execute(MoveQuery query, long groupMillis) {
    // The state's clock is the time as of the applied log; groupMillis is the time of the query.
    long nowMillis = Math.max(state.clockMillis(), groupMillis);
    MoveResult.Builder result =
        switch (query.getOpCase()) {
          case EXPORT -> export(query.getMoveId(), query.getExport(), nowMillis);
          case SURVEY -> survey(query.getMoveId(), query.getSurvey());
          case REPORT -> ok().setReport(report());
          case OP_NOT_SET -> refused("no query this version knows");
        };
    // To a driver of 0.7, the time looks like the request count of a group that is always busy.
    return result.setClockMillis(nowMillis).setRequests(nowMillis).build();
  }

  /** Starts loading the slots if the query is the first to read them for a move. */
  public CompletableFuture<?> prefetch(MoveQuery query) {
    BitSet slots = MoveAnswers.slots(query.getSurvey().getSlotsList());
    boolean isFirst = query.getMoveId() == 0 && query.getSurvey().getFrom().isEmpty();
    return state.stagedWrites().prefetchAreas(isFirst && slots != null ? slots : new BitSet());
  }

  /** Returns the group's slots, its epoch, and its last move in each direction. */
  public SlotReport report() {
    return SlotReport.newBuilder()
        .setEpoch(state.slotTableEpoch())
        .setOwned(ByteString.copyFrom(state.ownedBitmap()))
        .setOutgoing(state.slotMigrations().outgoing().toProto())
        .setIncoming(state.slotMigrations().incoming().toProto())
        .setAppliedIndex(state.applied().index())
        .build();
  }

  private MoveResult.Builder export(long id, Export export, long nowMillis) {
    MoveState outgoing = state.slotMigrations().outgoing();
    // The exporter exists only in this replica's memory. Later moves have higher ids.
    Exporter exporter = state.exporter();
    if ((id <= outgoing.id() && !outgoing.isInPhase(id, Phase.FROZEN))
        || (exporter != null && id < exporter.moveId())) {
      return outdatedStep();
    }
    if (exporter == null || exporter.moveId() != id) {
      BitSet slots = MoveAnswers.slots(export.getSlotsList());
      if (slots == null) {
        return badSlots();
      }
      if (export.getPage() != 1) {
        return refused("its leader has changed or restarted");
      }
      if (!state.ownsAll(slots)) {
        return refused("it does not own the slots");
      }
      exporter = new Exporter(id, slots);
      state.setExporter(exporter);
    }
    if (exporter.isOverrun()) {
      return MoveAnswers.of(MoveStatus.MOVE_STATUS_OVERRUN)
          .setMessage("its keys change faster than they are copied");
    }
    if (export.getPage() == exporter.page().getNumber() + 1) {
      exporter.advance(state, Math.clamp(export.getMaxBytes(), 1, MAX_PAGE_BYTES));
    } else if (export.getPage() != exporter.page().getNumber()) {
      return refused("its export is at page " + exporter.page().getNumber());
    }
    Page.Builder page = exporter.page().toBuilder();
    if (outgoing.isInPhase(id, Phase.FROZEN) && exporter.isCaughtUp()) {
      page.setSeal(
          Seal.newBuilder()
              .setFrozenIndex(outgoing.frozenIndex())
              .setDigest(exporter.digest())
              .setClockMillis(nowMillis));
    }
    // "Scanned" means that every record has been sent once. The backlog holds the later changes.
    return ok().setPage(page)
        .setScanned(exporter.isScanned())
        .setBacklogBytes(exporter.backlogBytes());
  }

  private MoveResult.Builder survey(long id, Survey survey) {
    MoveState outgoing = state.slotMigrations().outgoing();
    // A survey with the id 0 belongs to no move, and may run at any time.
    if (id != 0 && !outgoing.isInPhase(id, Phase.RELEASED)) {
      return id > outgoing.id() || outgoing.isInPhase(id, Phase.FROZEN)
          ? refused("it has not released the slots")
          : outdatedStep();
    }
    BitSet slots = MoveAnswers.slots(survey.getSlotsList());
    if (slots == null) {
      return badSlots();
    }
    int records =
        survey.getMaxRecords() <= 0
            ? MAX_SURVEY_RECORDS
            : Math.min(survey.getMaxRecords(), MAX_SURVEY_RECORDS);
    SlotScan scan =
        SlotScan.of(state, slots, survey.getFrom(), records, records * SURVEY_BYTES_PER_RECORD);
    MoveResult.Builder result = ok().setNext(scan.next());
    SlotSize.Builder size = null;
    long digest = 0;
    for (SlotRecord record : scan.records()) {
      int slot = KeyCodec.slotOf(record.key());
      if (size == null || size.getSlot() != slot) {
        size = result.addSizesBuilder().setSlot(slot);
      }
      size.setBytes(size.getBytes() + record.bytes());
      // The count is 1 for a user's key, and 0 for other records, such as client sessions.
      size.setKeys(size.getKeys() + RecordKind.of(record.key()).countedKeys());
      digest += record.digest();
    }
    return result.setDigest(digest);
  }
}
