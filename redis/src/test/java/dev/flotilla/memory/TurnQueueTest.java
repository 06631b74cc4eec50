package dev.flotilla.memory;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class TurnQueueTest {
  private final TurnQueue queue = new TurnQueue(1);
  private final TurnQueue.Turn first = queue.newTurn();
  private final TurnQueue.Turn second = queue.newTurn();
  private final TurnQueue.Turn third = queue.newTurn();

  @Test
  void turnsComeInTheOrderOfTheFirstRequests() {
    assertThat(first.request()).isTrue();
    assertThat(second.request()).isFalse();
    assertThat(third.request()).isFalse();
    assertThat(second.request()).isFalse();
    first.close();
    assertThat(first.request()).isFalse();
    assertThat(third.request()).isFalse();
    assertThat(second.request()).isTrue();
  }

  @Test
  void aWaiterThatLeavesIsSkipped() {
    first.request();
    CompletableFuture<Boolean> gone = second.await();
    CompletableFuture<Boolean> next = third.await();
    second.close();
    first.close();
    assertThat(gone).isCompletedWithValue(false);
    assertThat(next).isCompletedWithValue(true);
    third.close();
    assertThat(queue.isUnused()).isTrue();
  }

  @Test
  void onlyTheHolderMakesProgress() {
    first.request();
    second.request();
    second.recordProgress();
    assertThat(queue.progress()).isZero();
    first.recordProgress();
    assertThat(queue.progress()).isOne();
  }
}
