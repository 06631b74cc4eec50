package dev.flotilla.transfer.resp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.resp.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class KvrocksScanTest {
  private static final List<ByteString> NAMES =
      IntStream.range(10_000, 15_000).mapToObj(i -> ByteString.copyFromUtf8("name" + i)).toList();

  /** Scans a server whose cursor is a position, and which starts again when it forgets that. */
  private static List<ByteString> scan(BooleanSupplier forgets) {
    KvrocksScan scan = new KvrocksScan(/* bySlot= */ false);
    List<ByteString> found = new ArrayList<>();
    for (ByteString cursor = scan.cursor(); cursor != null; cursor = scan.cursor()) {
      int from = forgets.getAsBoolean() ? 0 : Integer.parseInt(cursor.toStringUtf8());
      int count = scan.count(10);
      List<ByteString> page = NAMES.subList(from, Math.min(NAMES.size(), from + count));
      Reply next = Reply.bulk(page.size() < count ? "0" : Integer.toString(from + count));
      int passed = scan.advance(Reply.array(next, Reply.bulks(page)), 1, count);
      found.addAll(page.subList(passed, page.size()));
    }
    return found;
  }

  @Test
  void everyNameComesOnceWhenCursorsAreForgotten() {
    for (int seed = 0; seed < 20; seed++) {
      Random random = new Random(seed);
      assertThat(scan(() -> random.nextInt(8) == 0)).isEqualTo(NAMES);
    }
  }

  @Test
  void aScanThatCannotGetAheadEndsAndNamesTheCause() {
    assertThatThrownBy(() -> scan(() -> true)).hasMessageContaining("cursor");
  }
}
