package dev.flotilla.kv;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.slot.Slots;
import dev.flotilla.kv.engine.InMemoryEngine;
import dev.flotilla.kv.state.Messages;
import dev.flotilla.proto.kv.v1.Abort;
import dev.flotilla.proto.kv.v1.Activate;
import dev.flotilla.proto.kv.v1.Export;
import dev.flotilla.proto.kv.v1.Freeze;
import dev.flotilla.proto.kv.v1.ImportPage;
import dev.flotilla.proto.kv.v1.MoveCommand;
import dev.flotilla.proto.kv.v1.MoveQuery;
import dev.flotilla.proto.kv.v1.MoveResult;
import dev.flotilla.proto.kv.v1.MoveStatus;
import dev.flotilla.proto.kv.v1.Page;
import dev.flotilla.proto.kv.v1.Release;
import dev.flotilla.proto.kv.v1.Trim;
import dev.flotilla.raft.env.SimulatedDisk;
import java.util.List;
import java.util.Objects;

/**
 * Runs one migration of the slot of the hash tag {@code {t}}, step by step. The move's id also
 * serves as its epoch.
 */
final class MoveSteps {
  static final int SLOT = Slots.of(new byte[] {'t'});
  static final int SOURCE_GROUP = 7;

  private final KvReplica source;
  private final KvReplica target;
  private final long id;
  private long pages;
  int pageBytes = 1 << 20;

  MoveSteps(KvReplica source, KvReplica target, long id) {
    this.source = source;
    this.target = target;
    this.id = id;
  }

  static KvReplica withoutSlots(KvSettings settings) {
    KvReplica replica =
        new KvReplica(
            new InMemoryEngine(new SimulatedDisk(), "state"), KvOptions.withoutSlots(settings));
    replica.applyBytes(replica.machine.wake().orElseThrow().command());
    return replica;
  }

  static MoveResult send(KvReplica replica, MoveCommand step) {
    return parse(replica.applyRaw(false, step.toByteArray()).getFirst());
  }

  static MoveResult ask(KvReplica replica, MoveQuery query) {
    return parse(replica.machine.queryOwn(query.toByteArray(), replica.groupMillis));
  }

  private static MoveResult parse(byte[] bytes) {
    return Objects.requireNonNull(Messages.parse(MoveResult.parser(), bytes));
  }

  static MoveResult ok(MoveResult result) {
    assertThat(result.getStatus()).as(result.getMessage()).isEqualTo(MoveStatus.MOVE_STATUS_OK);
    return result;
  }

  MoveQuery export(long page) {
    Export.Builder export = Export.newBuilder().addSlots(SLOT).setPage(page).setMaxBytes(pageBytes);
    return MoveQuery.newBuilder().setMoveId(id).setExport(export).build();
  }

  private MoveCommand.Builder step() {
    return MoveCommand.newBuilder().setMoveId(id);
  }

  MoveCommand importing(Page page) {
    return step()
        .setImportPage(ImportPage.newBuilder().addAllSlots(List.of(SLOT)).setPage(page))
        .build();
  }

  MoveCommand freeze() {
    return step().setFreeze(Freeze.newBuilder().addSlots(SLOT)).build();
  }

  MoveCommand activate() {
    return step().setActivate(Activate.newBuilder().setEpoch(id).setSource(SOURCE_GROUP)).build();
  }

  MoveCommand release() {
    return step().setRelease(Release.newBuilder().setEpoch(id)).build();
  }

  MoveCommand abort(boolean incoming) {
    return step().setAbort(Abort.newBuilder().setIncoming(incoming)).build();
  }

  MoveCommand trim(int records) {
    return step().setTrim(Trim.newBuilder().setMaxRecords(records)).build();
  }

  Page nextPage() {
    return ok(ask(source, export(++pages))).getPage();
  }

  Page copyPage() {
    Page page = nextPage();
    ok(send(target, importing(page)));
    return page;
  }

  /** Freezes the slot and copies all that is left. */
  Page seal() {
    ok(send(source, freeze()));
    Page page = copyPage();
    while (!page.hasSeal()) {
      page = copyPage();
    }
    return page;
  }

  void commit() {
    ok(send(target, activate()));
    ok(send(source, release()));
    trimAll(source);
  }

  void abort() {
    ok(send(source, abort(false)));
    ok(send(target, abort(true)));
    trimAll(target);
  }

  void run() {
    seal();
    commit();
  }

  void trimAll(KvReplica replica) {
    boolean trimmed = false;
    while (!trimmed) {
      trimmed = ok(send(replica, trim(1_000))).getTrimmed();
    }
  }
}
