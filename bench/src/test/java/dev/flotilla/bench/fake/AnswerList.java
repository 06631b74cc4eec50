package dev.flotilla.bench.fake;

import dev.flotilla.bench.driver.CheckedAnswer;
import dev.flotilla.bench.driver.Driver;
import dev.flotilla.bench.driver.LoadOperation;
import dev.flotilla.bench.driver.OperationFailure;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Records the responses that a driver reports. */
public final class AnswerList implements Driver.Listener {

  private static final long WAIT_NANOS = 1_000_000_000L;

  public final List<Integer> succeeded = new ArrayList<>();
  public final List<Integer> groups = new ArrayList<>();
  public final List<String> cursors = new ArrayList<>();
  public final List<OperationFailure> failed = new ArrayList<>();

  @Override
  public void onResponse(int connection, LoadOperation operation, CheckedAnswer answer) {
    if (answer.failure() == null) {
      succeeded.add(connection);
      groups.add(answer.group());
      cursors.add(answer.cursor());
    } else {
      failed.add(answer.failure());
    }
  }

  /** Polls until the given number of operations have succeeded or failed. */
  public void await(Driver driver, int answers) throws IOException {
    while (succeeded.size() + failed.size() < answers) {
      driver.poll(WAIT_NANOS, this);
    }
  }

  /** Carries out one operation on the first connection. */
  public void one(Driver driver, LoadOperation operation) throws IOException {
    int before = succeeded.size() + failed.size();
    driver.submit(0, operation);
    await(driver, before + 1);
  }
}
