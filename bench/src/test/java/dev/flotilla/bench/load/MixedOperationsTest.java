package dev.flotilla.bench.load;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.flotilla.bench.driver.CheckedAnswer;
import dev.flotilla.bench.driver.LoadOperation;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MixedOperationsTest {

  private static final int KEYS = 1_000;

  private final Dataset data = new Dataset("k-", KEYS, 16);

  private OperationSource workload(Mix mix) {
    return OperationSource.mixed(mix, mix.distribution(), data, 1).create(0, 1);
  }

  /** Completes an operation and its follow-up operations, and returns the last one. */
  private static LoadOperation finish(OperationSource workload, LoadOperation first) {
    LoadOperation last = first;
    for (LoadOperation more = workload.onSuccess(0, CheckedAnswer.succeeded(0, 5));
        more != null;
        more = workload.onSuccess(0, CheckedAnswer.succeeded(0, 6))) {
      last = more;
    }
    return last;
  }

  @ParameterizedTest
  @CsvSource({
    "A, 0.50, 0.50, 0, 0",
    "B, 0.95, 0.05, 0, 0",
    "C, 1, 0, 0, 0",
    "D, 0.95, 0.05, 0, 0",
    "E, 0, 0.05, 0, 0.95",
    "F, 0.50, 0, 0.50, 0",
    "SET, 0, 1, 0, 0",
    "GET, 1, 0, 0, 0"
  })
  void operationsComeInTheSharesThatYcsbNames(
      Mix mix, double reads, double writes, double modifies, double scans) {
    OperationSource workload = workload(mix);
    Map<LoadOperation.Kind, Integer> counts = new EnumMap<>(LoadOperation.Kind.class);
    int total = 20_000;
    for (int i = 0; i < total; i++) {
      counts.merge(finish(workload, workload.next(0)).kind(), 1, Integer::sum);
    }
    double[] expected = {reads, writes, modifies, scans};
    for (LoadOperation.Kind kind : LoadOperation.Kind.values()) {
      assertThat(counts.getOrDefault(kind, 0) / (double) total)
          .isCloseTo(expected[kind.ordinal()], within(0.02));
    }
  }

  @Test
  void insertedKeysAreNewAndReadOnceTheyAreThere() {
    OperationSource workload = workload(Mix.D);
    Set<String> there = new HashSet<>();
    for (int i = 0; i < KEYS; i++) {
      there.add(new String(data.key(i), US_ASCII));
    }
    int readOfInserted = 0;
    for (int i = 0; i < 20_000; i++) {
      LoadOperation next = workload.next(0);
      String key = new String(next.key(), US_ASCII);
      if (next instanceof LoadOperation.Set) {
        assertThat(there.add(key)).as("%s is new", key).isTrue();
      } else {
        assertThat(there).contains(key);
        readOfInserted += Integer.parseInt(key.substring(2)) >= KEYS ? 1 : 0;
      }
      workload.onSuccess(0, CheckedAnswer.succeeded(0, 1));
    }
    assertThat(there.size()).isBetween(1_800, 2_200);
    assertThat(readOfInserted).isGreaterThan(5_000);
  }

  @Test
  void aFailedInsertIsTriedAgainBeforeAnythingAfterItIsRead() {
    OperationSource workload = workload(Mix.D);
    LoadOperation insert = nextInsert(workload);
    workload.onFailure(0, insert);
    assertThat(data.readableCount()).isEqualTo(KEYS);
    assertThat(nextInsert(workload).key()).isEqualTo(insert.key());
    workload.onSuccess(0, CheckedAnswer.succeeded(0, 1));
    assertThat(data.readableCount()).isEqualTo(KEYS + 1);
  }

  @Test
  void theNextRunRepeatsAnInsertThatFailedAtTheEndOfTheLast() {
    OperationSource first = workload(Mix.D);
    LoadOperation failed = nextInsert(first);
    first.onFailure(0, failed);
    assertThat(nextInsert(workload(Mix.D)).key()).isEqualTo(failed.key());
  }

  private static LoadOperation nextInsert(OperationSource workload) {
    LoadOperation next = workload.next(0);
    while (!(next instanceof LoadOperation.Set)) {
      workload.onSuccess(0, CheckedAnswer.succeeded(0, 1));
      next = workload.next(0);
    }
    return next;
  }

  @Test
  void aModificationWritesTheKeyItReadOnConditionOfTheRevisionItSaw() {
    OperationSource workload = workload(Mix.F);
    for (int i = 0; i < 100; i++) {
      LoadOperation read = workload.next(3);
      LoadOperation write = workload.onSuccess(3, CheckedAnswer.succeeded(0, 77));
      if (write != null) {
        LoadOperation.SetIf set = (LoadOperation.SetIf) write;
        assertThat(set.key()).isEqualTo(read.key());
        assertThat(set.revision()).isEqualTo(77);
        assertThat(workload.onSuccess(3, CheckedAnswer.succeeded(0, 78))).isNull();
      }
    }
  }

  @Test
  void aModificationWhoseReadFailedWritesNothing() {
    OperationSource workload = workload(Mix.F);
    int writes = 0;
    for (int i = 0; i < 2_000; i++) {
      workload.onFailure(0, workload.next(0));
      workload.next(0);
      writes += workload.onSuccess(0, CheckedAnswer.succeeded(0, 1)) == null ? 0 : 1;
    }
    // If failed read-modify-writes stayed pending, three quarters of the reads would be followed by
    // a write.
    assertThat(writes / 2_000.0).isCloseTo(0.5, within(0.05));
  }

  @Test
  void scansGoOnWhereOthersEnded() {
    OperationSource workload = workload(Mix.E);
    Set<String> started = new HashSet<>();
    int ends = 0;
    for (int i = 0; i < 2_000; i++) {
      LoadOperation next = workload.next(0);
      String cursor = null;
      if (next instanceof LoadOperation.Scan scan) {
        assertThat(scan.limit()).isBetween(1, MixedOperations.MAX_SCAN_KEYS);
        assertThat(new String(scan.key(), US_ASCII)).isEqualTo("k-");
        started.add(scan.cursor());
        cursor = i % 7 == 0 ? null : "c" + ends++;
      }
      workload.onSuccess(0, new CheckedAnswer(0, 1, cursor, null));
    }
    assertThat(started).contains("").hasSizeGreaterThan(500);
  }

  @Test
  void theSameSeedGivesTheSameOperations() {
    LoadOperation.Set one = firstSet(9);
    LoadOperation.Set same = firstSet(9);
    LoadOperation.Set other = firstSet(10);
    assertThat(one.key()).isEqualTo(same.key());
    assertThat(one.value()).isEqualTo(same.value()).isNotEqualTo(other.value());
  }

  private LoadOperation.Set firstSet(long seed) {
    return (LoadOperation.Set)
        OperationSource.mixed(Mix.SET, Distribution.ZIPFIAN, data, seed).create(0, 1).next(0);
  }
}
