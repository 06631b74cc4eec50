package dev.flotilla.transfer.resp;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.dump.Element;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ListCursorTest {
  private static Element element(int number) {
    return new Element.Value(ByteString.copyFromUtf8("" + number));
  }

  /**
   * Reads a list of 5,000 elements. Partway through, the list's head moves by {@code shift} after
   * each page with new elements.
   */
  private static List<Element> read(int shift, int distinctValues) {
    List<Element> read = new ArrayList<>();
    ListCursor cursor = new ListCursor();
    for (int head = 0; !cursor.hasEnded(); ) {
      List<Element> page =
          IntStream.range(head, 5_000)
              .skip(cursor.start(100))
              .limit(100)
              .mapToObj(number -> element(number % distinctValues))
              .toList();
      head +=
          read.addAll(cursor.advance(page, 100)) && read.size() > 1_000 && head < 800 ? shift : 0;
    }
    return read;
  }

  @ParameterizedTest
  @CsvSource({
    // An unchanged list, with and without repeated values.
    "0,1",
    "0,3",
    "0,5000",
    // Pops and pushes within the overlap of two pages.
    "3,5000",
    "-3,5000",
    // Pops and pushes of several pages.
    "250,5000",
    "-700,5000"
  })
  void eachElementIsReadOnce(int shift, int distinctValues) {
    assertThat(read(shift, distinctValues))
        .isEqualTo(
            IntStream.range(0, 5_000)
                .mapToObj(number -> element(number % distinctValues))
                .toList());
  }
}
