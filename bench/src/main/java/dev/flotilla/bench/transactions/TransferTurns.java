package dev.flotilla.bench.transactions;

import dev.flotilla.bench.report.Experiment;
import dev.flotilla.bench.report.Sample;
import dev.flotilla.bench.report.Subject;
import dev.flotilla.bench.testbed.Deployment;
import dev.flotilla.bench.testbed.RunLog;
import dev.flotilla.bench.testbed.Scale;
import dev.flotilla.bench.testbed.Timing;
import dev.flotilla.bench.testbed.Turns;
import dev.flotilla.bench.testbed.Turns.Entrant;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Runs the same bank transfer workload on several systems. Only the system being measured runs; the
 * processes of the others are paused.
 */
final class TransferTurns implements AutoCloseable {
  /**
   * The duration of unmeasured load after a pause, in which clients rediscover their leaders and
   * servers catch up on overdue work.
   */
  private static final double SETTLE_SECONDS = 1;

  private record Rival(Subject subject, Deployment servers, AccountStore store, ClosedLoad load) {}

  private final AccountBook book;
  private final Turns turns;
  private final Timing timing;
  private final RunLog log;
  private final List<Rival> rivals = new ArrayList<>();

  TransferTurns(AccountBook book, Turns turns, Timing timing, RunLog log) {
    this.book = book;
    this.turns = turns;
    this.timing = timing;
    this.log = log;
  }

  /** Adds a system whose accounts already exist, warms it up and pauses it. */
  void add(Subject subject, Deployment servers, AccountStore store, double warmUpSeconds)
      throws IOException, InterruptedException {
    ClosedLoad load = ClosedLoad.ofTransfers(store, book, Scale.CLIENTS, log);
    double perSecond = load.run(0, warmUpSeconds).perSecond();
    log.print("warmed up %s by transfers, %,.0f a second", RunLog.label(subject), perSecond);
    servers.pause();
    rivals.add(new Rival(subject, servers, store, load));
  }

  /**
   * Runs all rounds and stores the samples. Nothing is stored if a system's total balance is wrong.
   */
  void measure() throws IOException, InterruptedException {
    List<Sample> samples = new ArrayList<>();
    turns.rotate(rivals, (round, rival) -> samples.add(take(round, rival)));
    turns.store(Experiment.TXN_TRANSFERS, samples);
  }

  private Sample take(int round, Rival rival) throws IOException, InterruptedException {
    rival.servers.proceed();
    rival.store.awaitServers();
    rival.load.run(0, SETTLE_SECONDS);
    Entrant entrant =
        new Entrant(
            rival.subject,
            rival.servers,
            _ -> rival.load.run(TransactionsBenchmark.LEAD_IN_SECONDS, timing.seconds));
    Sample sample = turns.take(Experiment.TXN_TRANSFERS, round, timing.wholeSeconds(), entrant);
    if (round == timing.rounds) {
      book.audit(rival.store);
      log.print("the total of %s is right", RunLog.label(rival.subject));
    }
    rival.servers.pause();
    return sample;
  }

  /**
   * Resumes the servers and then closes their clients, which may contact the servers while closing.
   * Flotilla's client stays open, because other workloads share it.
   */
  @Override
  public void close() throws IOException {
    try {
      for (Rival rival : rivals) {
        rival.servers.proceed();
        if (rival.subject != Subject.FLOTILLA) {
          rival.store.close();
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
