package dev.flotilla.balancer.sizes;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.kv.v1.FolderSum;
import dev.flotilla.proto.kv.v1.SizeSums;
import java.util.List;
import org.junit.jupiter.api.Test;

final class SizeAccumulatorTest {
  private final SizeAccumulator tally = new SizeAccumulator(2);

  private static FolderSum folder(String name, long bytes) {
    return FolderSum.newBuilder()
        .setName(ByteString.copyFromUtf8(name))
        .setKeys(1)
        .setBytes(bytes)
        .build();
  }

  /**
   * Models one key prefix per session. One large prefix appears early, and another appears late and
   * grows slowly.
   */
  @Test
  void amongManyFoldersTheLargeOnesAreKeptInBoundedMemory() {
    int steps = 200;
    for (int step = 0; step < steps; step++) {
      SizeSums.Builder sums = SizeSums.newBuilder().addFolders(folder("early:", 1_000));
      for (int i = 0; i < 1_000; i++) {
        sums.addFolders(folder(step + "-" + i + ":", 50));
      }
      tally.add((step < 100 ? sums : sums.addFolders(folder("late:", 20))).build());
    }

    assertThat(tally.total()).isEqualTo(new KeyTotals(200_300, 10_202_000, 0));
    assertThat(tally.prefixes(Integer.MAX_VALUE)).hasSizeLessThan(25_000);
    List<SizeAccumulator.PrefixEntry> first = tally.prefixes(2);
    assertThat(first.getFirst())
        .isEqualTo(
            new SizeAccumulator.PrefixEntry(
                ByteString.copyFromUtf8("early:"), new KeyTotals(200, 200_000, 0), 0));
    SizeAccumulator.PrefixEntry late = first.getLast();
    assertThat(late.name().toStringUtf8()).isEqualTo("late:");
    assertThat(late.maxErrorBytes()).isPositive();
    assertThat(2_000L).isBetween(late.totals().bytes(), late.upperBoundBytes());
  }

  @Test
  void longNamesCountAgainstTheMemory() {
    for (int i = 0; i < 3_000; i++) {
      tally.add(SizeSums.newBuilder().addFolders(folder(i + "x".repeat(4_000), 1)).build());
    }

    assertThat(tally.prefixes(Integer.MAX_VALUE))
        .hasSizeLessThan(SizeAccumulator.MAX_BYTES / 4_000);
  }
}
