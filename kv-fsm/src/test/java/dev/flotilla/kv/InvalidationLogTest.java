package dev.flotilla.kv;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.common.slot.KeyHash;
import dev.flotilla.proto.kv.v1.JournalPage;
import dev.flotilla.proto.kv.v1.ReadJournal;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class InvalidationLogTest {
  private static final ReadJournal NO_CURSOR = ReadJournal.getDefaultInstance();
  private static final int KEPT = 1_000;

  private final InvalidationLog journal = new InvalidationLog(KEPT);
  private long revision;
  private long index = 10;

  private static ByteString key(long revision) {
    return ByteString.copyFromUtf8("key-" + revision);
  }

  private void change(int keys) {
    for (int i = 0; i < keys; i++) {
      revision++;
      journal.changed(key(revision), revision);
    }
  }

  private void apply(int keys) {
    change(keys);
    journal.publish(++index);
  }

  private JournalPage read(JournalPage last) {
    return journal.read(cursor(last), index).build();
  }

  private JournalPage first() {
    return journal.read(NO_CURSOR, index).build();
  }

  private static ReadJournal cursor(JournalPage page) {
    return ReadJournal.newBuilder()
        .setJournal(page.getJournal())
        .setPosition(page.getPosition())
        .build();
  }

  private void requireLastChanges(JournalPage page, int count) {
    List<Long> revisions = LongStream.rangeClosed(revision - count + 1, revision).boxed().toList();
    assertThat(page.getContinues()).isTrue();
    assertThat(page.getChangedRevisionsList()).isEqualTo(revisions);
    assertThat(page.getChangedHashesList())
        .isEqualTo(revisions.stream().map(it -> KeyHash.of(key(it))).toList());
  }

  @Test
  void aCursorGetsEachChangeOnceWhileTheRingGrowsAndWraps() {
    JournalPage page = first();
    assertThat(page.getContinues()).isFalse();
    for (int keys : List.of(0, 1, 255, 1, 600, KEPT, 7, KEPT - 1)) {
      apply(keys);
      page = read(page);
      requireLastChanges(page, keys);
    }
  }

  @Test
  void theJournalStartsOnlyAfterAReadOnTheApplierThread() {
    apply(3);
    assertThat(journal.tryRead(NO_CURSOR, 0)).isNull();
    assertThat(first().getPosition()).isZero();
    assertThat(journal.tryRead(NO_CURSOR, index)).isNotNull();
  }

  @Test
  void otherThreadsSeeOnlyWholeBatches() {
    ReadJournal cursor = cursor(first());
    change(2);
    assertThat(journal.tryRead(cursor, index + 1)).isNull();
    assertThat(journal.tryRead(cursor, index).getChangedHashesList()).isEmpty();
    journal.publish(++index);
    requireLastChanges(journal.tryRead(cursor, index).build(), 2);
  }

  @Test
  void aCursorThatIsOverrunIsUnknownWhileOthersGoOn() {
    JournalPage slow = first();
    apply(KEPT);
    JournalPage quick = read(slow);
    apply(1);
    assertThat(read(slow).getContinues()).isFalse();
    requireLastChanges(read(quick), 1);
  }

  @Test
  void theJournalStopsWhenNoReaderKeepsUp() {
    for (List<Integer> batches : List.of(List.of(KEPT, 1), List.of(KEPT + 1))) {
      JournalPage page = first();
      batches.forEach(this::apply);
      assertThat(journal.tryRead(cursor(page), 0)).isNull();
      assertThat(read(page).getContinues()).isFalse();
    }
  }

  @Test
  void noCursorOfAnEarlierJournalFitsALaterOne() {
    JournalPage old = first();
    journal.stop();
    apply(1);
    assertThat(first().getPosition()).isEqualTo(old.getPosition());
    assertThat(read(old).getContinues()).isFalse();
  }

  @Test
  void aPositionThatWasNeverIssuedIsUnknown() {
    JournalPage page = first();
    for (long position : List.of(1L, -1L, Long.MIN_VALUE, Long.MAX_VALUE)) {
      assertThat(read(page.toBuilder().setPosition(position).build()).getContinues()).isFalse();
    }
  }
}
