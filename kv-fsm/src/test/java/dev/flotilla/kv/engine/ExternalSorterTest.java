package dev.flotilla.kv.engine;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.raft.env.Disk;
import dev.flotilla.raft.env.SimulatedDisk;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ExternalSorterTest {
  private record Row(int partition, ByteString key, ByteString value) {}

  @ParameterizedTest
  @ValueSource(ints = {1, 20_000, 1 << 24})
  void recordsComeSortedAndEqualKeysKeepTheirOrder(int memoryBytes) throws IOException {
    Random random = new Random(1);
    Disk disk = new SimulatedDisk();
    List<Row> added = new ArrayList<>();
    List<Row> sorted = new ArrayList<>();
    try (ExternalSorter sorter = new ExternalSorter(disk, "runs", memoryBytes)) {
      for (int i = 0; i < 500; i++) {
        byte[] key = new byte[random.nextInt(3)];
        byte[] value = new byte[i == 490 ? 300_000 : random.nextInt(100)];
        random.nextBytes(key);
        random.nextBytes(value);
        added.add(
            new Row(2 * random.nextInt(2), ByteString.copyFrom(key), ByteString.copyFrom(value)));
        sorter.add(added.getLast().partition, key, value);
      }
      for (int partition : List.of(0, 1, 2)) {
        sorter.drain(
            partition,
            (key, value) ->
                sorted.add(
                    new Row(partition, ByteString.copyFrom(key), ByteString.copyFrom(value))));
      }
    }
    added.sort(
        Comparator.comparingInt(Row::partition)
            .thenComparing(Row::key, ByteString.unsignedLexicographicalComparator()));
    assertThat(sorted).isEqualTo(added);
    assertThat(disk.list("")).isEmpty();
  }
}
