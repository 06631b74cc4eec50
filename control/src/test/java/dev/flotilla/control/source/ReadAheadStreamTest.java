package dev.flotilla.control.source;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.io.InputStream;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
final class ReadAheadStreamTest {
  private static final ByteString TEXT = ByteString.copyFromUtf8("0123456789");

  private static ByteString piece(int from, int length) {
    return TEXT.substring(from, from + length);
  }

  @Test
  void chunksAreFetchedConcurrentlyAndDeliveredInOrder() throws IOException {
    Set<Integer> asked = ConcurrentHashMap.newKeySet();
    CompletableFuture<Boolean> allAsked = new CompletableFuture<>();
    ReadAheadStream.ChunkFetcher together =
        (from, length) -> {
          asked.add(from);
          if (asked.size() == 3) {
            allAsked.complete(true);
          }
          allAsked.join();
          return piece(from, length);
        };
    try (InputStream in = new ReadAheadStream(TEXT.size(), 3, 3, together)) {
      assertThat(in.read()).isEqualTo('0');
      assertThat(asked).containsExactlyInAnyOrder(0, 3, 6);
      assertThat(in.readAllBytes()).asString().isEqualTo("123456789");
      assertThat(in.read()).isEqualTo(-1);
    }
  }

  @Test
  void anEmptyFileIsNotAskedFor() throws IOException {
    try (InputStream in = new ReadAheadStream(0, 3, 3, (_, _) -> TEXT)) {
      assertThat(in.readAllBytes()).isEmpty();
    }
  }

  @Test
  void aPieceThatFailsIsNeverSkipped() throws IOException {
    SourceException lost = new SourceException(SourceException.Reason.CHECKPOINT_LOST, "Gone.");
    ReadAheadStream.ChunkFetcher holed =
        (from, length) -> {
          if (from == 3) {
            throw lost;
          }
          return piece(from, length);
        };
    try (InputStream in = new ReadAheadStream(TEXT.size(), 3, 3, holed)) {
      assertThat(in.readNBytes(3)).asString().isEqualTo("012");
      assertThatThrownBy(in::read).isSameAs(lost);
      assertThatThrownBy(in::read).isSameAs(lost);
    }
  }

  @Test
  void closingInterruptsFetchesInFlight() throws Exception {
    CountDownLatch begun = new CountDownLatch(1);
    CountDownLatch ended = new CountDownLatch(1);
    ReadAheadStream.ChunkFetcher hanging =
        (from, length) -> {
          try {
            if (from > 0) {
              begun.countDown();
              new CountDownLatch(1).await();
            }
          } catch (InterruptedException _) {
            ended.countDown();
          }
          return piece(from, length);
        };
    try (InputStream in = new ReadAheadStream(TEXT.size(), 5, 2, hanging)) {
      assertThat(in.read()).isEqualTo('0');
      begun.await();
    }
    ended.await();
  }
}
