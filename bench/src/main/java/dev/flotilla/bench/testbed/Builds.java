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

/** This build, and those that it is measured against. Each has a testbed of its own. */
public final class Builds implements AutoCloseable {

  /** What a benchmark does with one build. It need not know whether there is another. */
  public interface Work {
    void run(Testbed testbed, Turns turns) throws IOException, InterruptedException;
  }

  /** Keeps a build's results, each time they have grown. */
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

    void change(UnaryOperator<StoredRun> change) throws IOException {
      results = change.apply(results);
      store.store(results);
    }
  }

  private final List<Build> all;
  private final Scale scale;

  Builds(List<Build> all, Scale scale) {
    this.all = all;
    this.scale = scale;
  }

  /** Does the work with each build, in turns, and returns whether it has succeeded with all. */
  public boolean run(String name, Work work) throws IOException, InterruptedException {
    return run(name, Duration.ofDays(1), work);
  }

  /**
   * @param limit for each build, so that a system that hangs does not cost the work that follows
   */
  public boolean run(String name, Duration limit, Work work)
      throws IOException, InterruptedException {
    Baton baton = new Baton(all.size());
    List<Callable<Boolean>> tasks = new ArrayList<>();
    for (int i = 0; i < all.size(); i++) {
      int build = i;
      tasks.add(() -> run(name, work, baton, build));
    }
    Duration total = limit.multipliedBy(all.size());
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

  private boolean run(String name, Work work, Baton baton, int index)
      throws IOException, InterruptedException {
    Build build = all.get(index);
    Testbed testbed = build.testbed;
    try {
      baton.await(index);
      testbed.log.print("== %s", name);
      work.run(testbed, new Turns(build, scale, this::systems, () -> baton.pass(index)));
      return true;
    } catch (IOException | RuntimeException e) {
      if (!testbed.isClosed()) {
        testbed.log.print("%serror: %s has failed: %s", testbed.tails(), name, e);
      }
      return false;
    } finally {
      baton.finish(index);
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
