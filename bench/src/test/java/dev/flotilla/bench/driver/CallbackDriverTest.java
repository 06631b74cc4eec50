package dev.flotilla.bench.driver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** Tests that client threads only enqueue responses, and that the polling thread delivers them. */
final class CallbackDriverTest implements Driver.Listener {

  private static final long LONG_NANOS = 60_000_000_000L;
  private static final LoadOperation SET =
      new LoadOperation.Set(new byte[] {'k'}, new byte[] {'v'});

  private final List<Consumer<CheckedAnswer>> open = new ArrayList<>();
  private final List<String> delivered = new ArrayList<>();
  private final CallbackDriver driver =
      new CallbackDriver(
          2,
          new CallbackDriver.Client() {
            @Override
            public void call(
                int connection, LoadOperation operation, Consumer<CheckedAnswer> answer) {
              open.add(answer);
            }

            @Override
            public void close() {}
          });

  @Override
  public void onResponse(int connection, LoadOperation operation, CheckedAnswer answer) {
    delivered.add(connection + " " + (answer.failure() == null ? "ok" : answer.failure().code()));
  }

  @Test
  void answersAreDeliveredByThePollOnly() {
    driver.submit(0, SET);
    driver.submit(1, SET);
    open.get(1).accept(CheckedAnswer.OK);
    open.get(0).accept(CheckedAnswer.mismatch("why"));
    assertThat(delivered).isEmpty();

    driver.poll(LONG_NANOS, this);

    assertThat(delivered).containsExactly("1 ok", "0 MISMATCH");
  }

  @Test
  void aPollWithoutAnswersEndsAfterItsTime() {
    driver.submit(0, SET);
    driver.poll(1, this);
    assertThat(delivered).isEmpty();
  }

  @Test
  void anAnswerWakesTheThreadThatPolls() throws InterruptedException {
    driver.submit(0, SET);
    Thread other = Thread.ofPlatform().start(() -> open.getFirst().accept(CheckedAnswer.OK));
    while (delivered.isEmpty()) {
      driver.poll(LONG_NANOS, this);
    }
    other.join();
    assertThat(delivered).containsExactly("0 ok");
  }

  @Test
  void aConnectionHasOneOperationOutstanding() {
    driver.submit(0, SET);
    assertThatThrownBy(() -> driver.submit(0, SET)).isInstanceOf(IllegalStateException.class);
    open.getFirst().accept(CheckedAnswer.OK);
    driver.poll(LONG_NANOS, this);
    driver.submit(0, SET);
    assertThat(open).hasSize(2);
  }

  @Test
  void theEndOfAScanIsDeliveredByThePollOnly() {
    driver.submit(0, new LoadOperation.Scan(SET.key(), 1, ""));
    open.getFirst().accept(new CheckedAnswer(0, 0, "next", null));
    assertThat(delivered).isEmpty();
    driver.poll(LONG_NANOS, (_, _, answer) -> delivered.add("at " + answer.cursor()));
    assertThat(delivered).containsExactly("at next");
  }
}
