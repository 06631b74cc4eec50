package dev.flotilla.redis.tree;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.kv.v1.Splice;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

final class PageDiffTest {
  private final Random random = new Random(1);

  private byte[] overflowPage(int contentBytes) {
    byte[] page = new byte[Page.HEADER_BYTES + contentBytes];
    random.nextBytes(page);
    page[0] = PageBytes.OVERFLOW_FORMAT;
    return page;
  }

  private static List<Splice> checkedSplices(byte[] before, byte[] after) {
    ByteString stored = ByteString.copyFrom(before);
    List<Splice> splices = PageDiff.splices(stored, ByteString.copyFrom(after));
    assertThat(MemoryView.splice(stored, splices).toByteArray()).isEqualTo(after);
    return splices;
  }

  @Test
  void distantChangesOfAnOverflowPageAreSentWithoutTheBytesBetweenThem() {
    byte[] before = overflowPage(16 << 10);
    byte[] after = before.clone();
    for (int at : new int[] {100, 104, 8_000, 16_000}) {
      after[at] ^= 1;
    }

    assertThat(checkedSplices(before, after).stream().map(it -> it.getInsert().size()))
        .containsExactly(5, 1, 1);
  }

  @Test
  void splicesRebuildAnOverflowPageThatGrowsOrShrinks() {
    for (int round = 0; round < 2_000; round++) {
      byte[] before = overflowPage(random.nextInt(200));
      byte[] after = Arrays.copyOf(before, Page.HEADER_BYTES + random.nextInt(200));
      for (int changes = random.nextInt(8); changes > 0; changes--) {
        after[random.nextInt(1, after.length)]++;
      }
      var _ = checkedSplices(before, after);
      var _ = checkedSplices(new byte[0], after);
    }
  }
}
