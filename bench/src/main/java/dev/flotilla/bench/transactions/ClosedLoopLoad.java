package dev.flotilla.bench.transactions;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.flotilla.bench.client.LocalLoadClient;
import dev.flotilla.bench.client.Reading;
import dev.flotilla.bench.driver.CallbackDriver;
import dev.flotilla.bench.driver.CheckedAnswer;
import dev.flotilla.bench.driver.Driver;
import dev.flotilla.bench.driver.LoadOperation;
import dev.flotilla.bench.driver.OperationFailure;
import dev.flotilla.bench.load.ArrivalSchedule;
import dev.flotilla.bench.load.LoadPlan;
import dev.flotilla.bench.load.LoadResult;
import dev.flotilla.bench.load.LoadRun;
import dev.flotilla.bench.load.Stats;
import dev.flotilla.bench.testbed.RunLog;
import java.io.IOException;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * A closed-loop load generator whose client stays connected from one measured run to the next.
 *
 * @param random the source of randomness, whose sequence continues across runs
 */
record ClosedLoopLoad(
    Sender sender,
    int clients,
    Function<SplittableRandom, LoadOperation> operations,
    SplittableRandom random,
    RunLog log) {

  /**
   * Starts an operation without blocking, and invokes the callback exactly once, from any thread.
   */
  interface Sender {
    void send(LoadOperation operation, Consumer<CheckedAnswer> callback);
  }

  /**
   * Returns a load of bank transfers between the accounts that {@code book} lists. Each transfer
   * runs on a virtual thread, as with {@code FlotillaClient.transactAsync}.
   */
  static ClosedLoopLoad ofTransfers(AccountStore store, AccountBook book, int clients, RunLog log) {
    Sender sender =
        (operation, callback) ->
            Thread.startVirtualThread(
                () -> callback.accept(transfer(store, (LoadOperation.AccountTransfer) operation)));
    return new ClosedLoopLoad(sender, clients, book::randomTransfer, new SplittableRandom(1), log);
  }

  private static CheckedAnswer transfer(
      AccountStore store, LoadOperation.AccountTransfer transfer) {
    try {
      store.transfer(new String(transfer.key(), UTF_8), new String(transfer.to(), UTF_8));
      return CheckedAnswer.OK;
    } catch (RuntimeException | LinkageError e) {
      return CheckedAnswer.failed(
          e.getClass().getSimpleName(), OperationFailure.Effect.UNKNOWN, e.toString());
    }
  }

  /**
   * Runs the load unmeasured for the lead-in, and then measures it. Failures outside the measured
   * interval are counted too, because timeouts tend to occur after the interval ends.
   */
  Reading run(double leadInSeconds, double seconds) throws IOException, InterruptedException {
    Stats failed = new Stats();
    // The plan has one load thread. Its seed (0) is unused, because a closed loop has no random
    // arrival times.
    LoadPlan plan =
        new LoadPlan(
            connections -> driver(connections, failed),
            clients,
            1,
            (_, _) -> _ -> operations.apply(random),
            ArrivalSchedule.CLOSED_LOOP,
            0,
            (long) (leadInSeconds * 1e9),
            Math.max(1, (long) (seconds * 1e9)));
    LoadResult result = new LoadRun(_ -> {}, System::nanoTime).run(plan);
    failed
        .failures()
        .forEach((code, all) ->
            log.print("%d failed with %s: %s", all.count(), code, all.first().sample()));
    return LocalLoadClient.toReading(result, leadInSeconds).withFailures(failed.failureCount());
  }

  /**
   * Adapts the sender to a driver (the load generator's interface to a database), and records all
   * failures.
   */
  private Driver driver(int connections, Stats failed) {
    return new CallbackDriver(
        connections,
        new CallbackDriver.Client() {
          @Override
          public void call(int connection, LoadOperation operation, Consumer<CheckedAnswer> done) {
            sender.send(
                operation,
                answer -> {
                  OperationFailure failure = answer.failure();
                  if (failure != null) {
                    failed.recordFailure(failure);
                  }
                  done.accept(answer);
                });
          }

          @Override
          public void close() {}
        });
  }
}
