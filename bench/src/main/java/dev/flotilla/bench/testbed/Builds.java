package dev.flotilla.bench.testbed;

import dev.flotilla.bench.report.StoredRun;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;

/**
 * The Flotilla builds that a benchmark compares: this checkout and any given with {@code
 * --against}. Each build has a separate {@link Testbed} (its running servers) and thread, and only
 * one of the threads runs at a time.
 */
public final class Builds implements AutoCloseable {

  /** The body of a benchmark for one build, which need not know about other builds. */
  public interface Work {
    void run(Testbed testbed, TrialRunner runner) throws IOException, InterruptedException;
  }

  /** Persists a build's results whenever they change. */
  public interface Store {
    void store(StoredRun results) throws IOException;
  }

  /** One checkout's systems and results. */
  static final class Build {
    final Testbed testbed;
    private final Store store;
    private StoredRun results;

    Build(Testbed testbed, StoredRun results, Store store) {
      this.testbed = testbed;
      this.results = results;
      this.store = store;
    }

    void updateResults(UnaryOperator<StoredRun> change) throws IOException {
      results = change.apply(results);
      store.store(results);
    }
  }

  private final List<Build> all;

  /** The number of rounds, and whether the run is only a quick smoke test. */
  private final Scale scale;

  Builds(List<Build> all, Scale scale) {
    this.all = all;
    this.scale = scale;
  }

  /**
   * Runs the work for all builds, interleaved round by round, and returns whether it succeeded for
   * all of them. A round measures each system once.
   */
  public boolean run(String name, Work work) throws IOException, InterruptedException {
    return run(name, Duration.ofDays(1), work);
  }

  /**
   * Runs the work for all builds with a timeout, so that a hung system does not block later work.
   *
   * @param timeout the time allowed per build
   */
  public boolean run(String name, Duration timeout, Work work)
      throws IOException, InterruptedException {
    LockstepScheduler scheduler = new LockstepScheduler(all.size());
    List<Callable<Boolean>> tasks = new ArrayList<>();
    for (int i = 0; i < all.size(); i++) {
      int build = i;
      tasks.add(() -> run(name, work, scheduler, build));
    }
    Duration total = timeout.multipliedBy(all.size());
    try (ExecutorService threads = Executors.newCachedThreadPool()) {
      List<Future<Boolean>> done = threads.invokeAll(tasks, total.toSeconds(), TimeUnit.SECONDS);
      if (done.stream().anyMatch(Future::isCancelled)) {
        all.getFirst()
            .testbed
            .log
            .print("error: %s has not ended within %d minutes", name, total.toMinutes());
        all.forEach(build -> build.testbed.killAll());
        return false;
      }
      boolean succeeded = true;
      for (Future<Boolean> each : done) {
        succeeded &= each.get();
      }
      return succeeded;
    } catch (ExecutionException e) {
      throw new IOException(String.valueOf(e.getCause()), e);
    }
  }

  private boolean run(String name, Work work, LockstepScheduler scheduler, int index)
      throws IOException, InterruptedException {
    Build build = all.get(index);
    Testbed testbed = build.testbed;
    try {
      // Wait until this build may run. With advance(), it later yields to the other builds.
      scheduler.await(index);
      testbed.log.print("== %s", name);
      work.run(
          testbed, new TrialRunner(build, scale, this::systems, () -> scheduler.advance(index)));
      return true;
    } catch (IOException | RuntimeException e) {
      if (!testbed.isClosed()) {
        testbed.log.print("%serror: %s has failed: %s", testbed.logTails(), name, e);
      }
      return false;
    } finally {
      scheduler.finish(index);
    }
  }

  private List<Deployment> systems() {
    return all.stream().flatMap(build -> build.testbed.systems().stream()).toList();
  }

  @Override
  public void close() {
    all.forEach(build -> build.testbed.close());
  }
}
