package dev.flotilla.backup.restore;

import static dev.flotilla.backup.restore.RecordedCluster.START_MILLIS;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.backup.replay.Replay;
import dev.flotilla.backup.replay.Workspace;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.proto.kv.v1.Abort;
import dev.flotilla.proto.kv.v1.Activate;
import dev.flotilla.proto.kv.v1.Export;
import dev.flotilla.proto.kv.v1.Freeze;
import dev.flotilla.proto.kv.v1.ImportPage;
import dev.flotilla.proto.kv.v1.KeyInfo;
import dev.flotilla.proto.kv.v1.MoveCommand;
import dev.flotilla.proto.kv.v1.MoveQuery;
import dev.flotilla.proto.kv.v1.MoveResult;
import dev.flotilla.proto.kv.v1.MoveStatus;
import dev.flotilla.proto.kv.v1.Page;
import dev.flotilla.proto.kv.v1.Release;
import dev.flotilla.proto.kv.v1.Trim;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests restores at each step of three moves of the slot with the keys {s}1, {s}2 and so on: an
 * aborted move, a completed move, and a move back.
 */
final class RestoreDuringMoveTest {
  private static final int SLOT = Slots.of("s".getBytes(UTF_8));

  /** The lengths of both logs after a step, and how many keys had been written. */
  private record Moment(int first, int second, int keys) {}

  private final RecordedGroup first;
  private final RecordedGroup second;
  private final List<Moment> moments = new ArrayList<>();
  private int keys;

  RestoreDuringMoveTest() throws IOException {
    RecordedCluster cluster = RecordedCluster.of(2);
    first = cluster.ownerOf("s");
    second = cluster.group(3 - first.layout.getId());
    write(first);
    write(first);

    copy(1, first, second);
    step(1, first, MoveCommand.newBuilder().setAbort(Abort.getDefaultInstance()));
    write(first);
    step(1, second, MoveCommand.newBuilder().setAbort(Abort.newBuilder().setIncoming(true)));
    trim(1, second);

    move(2, first, second);
    move(3, second, first);
  }

  private void move(long id, RecordedGroup source, RecordedGroup target) {
    copy(id, source, target);
    step(id, source, MoveCommand.newBuilder().setRelease(Release.newBuilder().setEpoch(id)));
    step(id, target, MoveCommand.newBuilder().setActivate(Activate.newBuilder().setEpoch(id)));
    write(target);
    trim(id, source);
  }

  private void copy(long id, RecordedGroup source, RecordedGroup target) {
    copyPage(id, 1, source, target);
    write(source);
    step(id, source, MoveCommand.newBuilder().setFreeze(Freeze.newBuilder().addSlots(SLOT)));
    assertThat(copyPage(id, 2, source, target).hasSeal()).isTrue();
  }

  private Page copyPage(long id, int number, RecordedGroup source, RecordedGroup target) {
    Export.Builder export = Export.newBuilder().addSlots(SLOT).setPage(number).setMaxBytes(1 << 20);
    Page page =
        source
            .query(MoveQuery.newBuilder().setMoveId(id).setExport(export), MoveResult.parser())
            .getPage();
    step(
        id,
        target,
        MoveCommand.newBuilder()
            .setImportPage(ImportPage.newBuilder().addSlots(SLOT).setPage(page)));
    return page;
  }

  private void trim(long id, RecordedGroup group) {
    MoveCommand.Builder trim = MoveCommand.newBuilder().setTrim(Trim.newBuilder().setMaxRecords(4));
    boolean trimmed = false;
    while (!trimmed) {
      trimmed = step(id, group, trim).getTrimmed();
    }
  }

  private MoveResult step(long id, RecordedGroup group, MoveCommand.Builder step) {
    MoveResult result = group.executeOwn(step.setMoveId(id), MoveResult.parser());
    assertThat(result.getStatus()).isEqualTo(MoveStatus.MOVE_STATUS_OK);
    moments.add(new Moment(first.log.size(), second.log.size(), keys));
    return result;
  }

  private void write(RecordedGroup group) {
    group.put(RecordedGroup.putting("{s}" + ++keys, "value"));
    moments.add(new Moment(first.log.size(), second.log.size(), keys));
  }

  /**
   * Restores the logs up to the given lengths into two new groups, so that files are reused where
   * possible.
   */
  private SortedMap<String, KeyInfo> restore(int ofFirst, int ofSecond) throws IOException {
    Workspace workspace = RecordedCluster.workspace();
    List<Replay> old =
        List.of(first.replay(workspace, ofFirst), second.replay(workspace, ofSecond));
    return RecordedCluster.restore(old, workspace, 2, RecordedCluster.at(START_MILLIS + 1))
        .content();
  }

  private static void assertHasKeys(Map<String, KeyInfo> content, int keys) {
    SortedMap<String, Long> expected = new TreeMap<>();
    for (long key = 1; key <= keys; key++) {
      expected.put("{s}" + key, key);
    }
    SortedMap<String, Long> revisions = new TreeMap<>();
    content.forEach((key, info) -> revisions.put(key, info.getRevision()));
    assertThat(revisions).isEqualTo(expected);
  }

  @Test
  @Tag("slow")
  void aCutAfterAnyStepHasExactlyTheWritesSoFar() throws IOException {
    for (Moment cut : moments) {
      assertHasKeys(restore(cut.first, cut.second), cut.keys);
    }
  }

  /** One log ends before the first move. The other one has trimmed the slot, or never had it. */
  @Test
  void logsThatEndAtDifferentTimesGiveTheLongestHistoryThatEitherHas() throws IOException {
    Moment start = moments.get(1);
    Moment end = moments.getLast();
    assertHasKeys(restore(start.first, end.second), end.keys - 1);
    assertHasKeys(restore(end.first, start.second), end.keys);
    Moment away = moments.stream().filter(moment -> moment.keys == 6).toList().getLast();
    assertHasKeys(restore(away.first, start.second), 5);
  }
}
