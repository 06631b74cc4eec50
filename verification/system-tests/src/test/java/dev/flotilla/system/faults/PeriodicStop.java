package dev.flotilla.system.faults;

import dev.flotilla.system.cluster.ServerProcess;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/** Stops processes for 150 ms of every 200, until it is closed. */
final class PeriodicStop implements AutoCloseable {
  private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();

  /** One shell sends all signals, because starting a command for each would take too long. */
  private final Process shell = new ProcessBuilder("bash").start();

  private final PrintStream commands =
      new PrintStream(shell.getOutputStream(), true, StandardCharsets.UTF_8);
  private final String pids;

  PeriodicStop(List<ServerProcess> processes) throws IOException {
    pids = processes.stream().map(each -> " " + each.pid()).collect(Collectors.joining());
    var _ = timer.scheduleAtFixedRate(() -> signal("STOP"), 0, 200, TimeUnit.MILLISECONDS);
    var _ = timer.scheduleAtFixedRate(() -> signal("CONT"), 150, 200, TimeUnit.MILLISECONDS);
  }

  private void signal(String name) {
    commands.println("kill -" + name + pids);
  }

  @Override
  public void close() {
    timer.close();
    signal("CONT");
    commands.close();
    shell.onExit().join();
  }
}
