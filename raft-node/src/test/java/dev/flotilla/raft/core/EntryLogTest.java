package dev.flotilla.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class EntryLogTest {
  private static final int ENTRIES = 100;

  private final FakeLog disk = FakeLog.ofVoters(1, 2, 3);
  private final EntryLog log = new EntryLog(disk, 8 << 20);

  @BeforeEach
  void fill() {
    for (int index = 1; index <= ENTRIES; index++) {
      Entry entry = new Entry(index, 1, EntryKind.COMMAND, 0, new byte[10_000]);
      log.append(entry);
      disk.append(List.of(entry));
    }
    log.markDurable(ENTRIES, 1);
  }

  @Test
  void appliedEntriesAreEvictedFromMemoryExceptTheLastFew() {
    log.evictApplied(40, List.of());
    assertThat(entriesOnDiskOnly()).isEqualTo(40);

    log.evictApplied(ENTRIES, List.of());
    assertThat(entriesOnDiskOnly()).isEqualTo(94);
  }

  @Test
  void entriesStayUntilTheyAreSentToASlowFollower() {
    log.evictApplied(ENTRIES, List.of(followerAt(ENTRIES + 1), followerAt(31)));

    assertThat(entriesOnDiskOnly()).isEqualTo(30);
  }

  @Test
  void aFollowerServedFromDiskDoesNotPreventEviction() {
    log.evictApplied(40, List.of());

    log.evictApplied(80, List.of(followerAt(31)));

    assertThat(entriesOnDiskOnly()).isEqualTo(80);
  }

  private static Progress followerAt(long nextIndex) {
    return new Progress(2, 0, nextIndex, TestReplica.OPTIONS, 0);
  }

  private int entriesOnDiskOnly() {
    disk.reads = 0;
    LongStream.rangeClosed(1, ENTRIES).forEach(index -> log.slice(index, index, 1));
    return disk.reads;
  }
}
