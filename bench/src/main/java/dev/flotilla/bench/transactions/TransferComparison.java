package dev.flotilla.bench.transactions;

import dev.flotilla.bench.report.Experiment;
import dev.flotilla.bench.report.Sample;
import dev.flotilla.bench.report.Subject;
import dev.flotilla.bench.testbed.Deployment;
import dev.flotilla.bench.testbed.RunLog;
import dev.flotilla.bench.testbed.Scale;
import dev.flotilla.bench.testbed.Timing;
import dev.flotilla.bench.testbed.TrialRunner;
import dev.flotilla.bench.testbed.TrialRunner.Candidate;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Runs the same bank transfer workload on several systems. Only the system being measured runs; the
 * processes of the others are paused. A {@link Subject} names a system in the report, a {@link
 * Candidate} is the input of one trial (measured run), and a {@link Sample} is its result. Each
 * round has one trial per system.
 */
final class TransferComparison implements AutoCloseable {
  /**
   * The duration of unmeasured load after a pause, in which clients rediscover their leaders and
   * servers catch up on overdue work.
   */
  private static final double SETTLE_SECONDS = 1;

  private record Competitor(
      Subject subject, Deployment servers, AccountStore store, ClosedLoopLoad load) {}

  /** The bank accounts between which money is transferred. */
  private final AccountBook book;

  private final TrialRunner runner;
  private final Timing timing;
  private final RunLog log;
  private final List<Competitor> competitors = new ArrayList<>();

  TransferComparison(AccountBook book, TrialRunner runner, Timing timing, RunLog log) {
    this.book = book;
    this.runner = runner;
    this.timing = timing;
    this.log = log;
  }

  /** Adds a system whose accounts already exist, warms it up and pauses it. */
  void add(Subject subject, Deployment servers, AccountStore store, double warmUpSeconds)
      throws IOException, InterruptedException {
    ClosedLoopLoad load = ClosedLoopLoad.ofTransfers(store, book, Scale.CLIENTS, log);
    // The first argument of run is the lead-in, the seconds of load before measuring begins.
    double perSecond = load.run(0, warmUpSeconds).perSecond();
    log.print("warmed up %s by transfers, %,.0f a second", RunLog.label(subject), perSecond);
    servers.pause();
    competitors.add(new Competitor(subject, servers, store, load));
  }

  /**
   * Runs all rounds and stores the samples. Nothing is stored if a system's total balance is wrong.
   */
  void measure() throws IOException, InterruptedException {
    List<Sample> samples = new ArrayList<>();
    runner.runRoundRobin(
        competitors, (round, competitor) -> samples.add(runTrial(round, competitor)));
    runner.store(Experiment.TXN_TRANSFERS, samples);
  }

  private Sample runTrial(int round, Competitor competitor)
      throws IOException, InterruptedException {
    competitor.servers.unpause();
    competitor.store.awaitServers();
    competitor.load.run(0, SETTLE_SECONDS);
    Candidate candidate =
        new Candidate(
            competitor.subject,
            competitor.servers,
            _ -> competitor.load.run(TransactionsBenchmark.LEAD_IN_SECONDS, timing.seconds));
    Sample sample =
        runner.runTrial(Experiment.TXN_TRANSFERS, round, timing.wholeSeconds(), candidate);
    if (round == timing.rounds) {
      book.audit(competitor.store);
      log.print("the total of %s is right", RunLog.label(competitor.subject));
    }
    competitor.servers.pause();
    return sample;
  }

  /**
   * Resumes the servers and then closes their clients, which may contact the servers while closing.
   * Flotilla's client stays open, because other workloads share it.
   */
  @Override
  public void close() throws IOException {
    try {
      for (Competitor competitor : competitors) {
        competitor.servers.unpause();
        if (competitor.subject != Subject.FLOTILLA) {
          competitor.store.close();
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
