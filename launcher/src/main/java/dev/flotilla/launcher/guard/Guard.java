package dev.flotilla.launcher.guard;

import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import sun.misc.Signal;

/**
 * The watchdog process that runs the command of {@code flotilla lock} or {@code flotilla elect}.
 * The holder (the process that holds the lock) sends the lease's deadline after each renewal, and
 * the guard terminates the command before that deadline or when the holder exits. This class uses
 * only the JDK, so that it starts quickly. All times are in nanoseconds.
 */
public final class Guard {
  /** How long before the lease expires the command receives SIGTERM. */
  private static final long TERMINATE_MARGIN = Duration.ofMillis(2_500).toNanos();

  /** How long before the lease expires the command receives SIGKILL. */
  private static final long KILL_MARGIN = Duration.ofSeconds(1).toNanos();

  /** The time between SIGTERM and SIGKILL, provided that the lease is still being renewed. */
  private static final long GRACE_PERIOD = Duration.ofSeconds(10).toNanos();

  private static final long STOP_POLL_INTERVAL = Duration.ofMillis(10).toNanos();
  private static final int SIGTERM_EXIT_CODE = 128 + 15;

  private final LineChannel holder;
  private final BlockingQueue<String> events = new LinkedBlockingQueue<>(1_000);
  private long deadline;
  private boolean hasDeadline;
  private boolean mustStop;

  /** Whether the holder has requested an immediate SIGKILL, as it does after losing the lock. */
  private boolean mustKill;

  private Guard(LineChannel holder) {
    this.holder = holder;
  }

  /** Runs the guard. The arguments are the path of the holder's socket, followed by the command. */
  public static void main(String[] arguments) throws IOException, InterruptedException {
    SocketChannel socket = SocketChannel.open(UnixDomainSocketAddress.of(arguments[0]));
    Guard guard = new Guard(new LineChannel(socket));
    for (String name : List.of("INT", "TERM", "HUP")) {
      Signal.handle(new Signal(name), _ -> guard.post("stop"));
    }
    Thread.ofPlatform().daemon().start(guard::listen);
    guard.holder.send(guard.run(List.of(arguments).subList(1, arguments.length)));
    // A normal exit would wait for the thread that reads the socket.
    Runtime.getRuntime().halt(0);
  }

  private void listen() {
    holder.forEachLine(this::post);
    post("stop"); // The holder has disconnected.
  }

  private void post(String event) {
    try {
      events.put(event);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Runs the command, and returns the final status line to send to the holder. */
  private String run(List<String> command) throws InterruptedException {
    ProcessTree tree = new ProcessTree();
    while (!mustStop && (!hasDeadline || timeLeft() <= TERMINATE_MARGIN)) {
      awaitEvents(GRACE_PERIOD); // Waits for a lease renewal or a request to stop.
    }
    if (mustStop) {
      return mustKill ? "expired" : "ended " + SIGTERM_EXIT_CODE;
    }
    ProcessBuilder builder = new ProcessBuilder(command).inheritIO();
    CallerEnvironment.restore(builder.environment());
    Process process;
    try {
      process = tree.start(builder);
    } catch (IOException e) {
      return "failed " + e.getMessage();
    }
    holder.send("started " + process.pid());
    var _ = process.onExit().thenRun(() -> post("stop"));
    while (!mustStop && timeLeft() > TERMINATE_MARGIN) {
      awaitEvents(timeLeft() - TERMINATE_MARGIN);
      tree.reapOrphans(process);
    }
    boolean expired = process.isAlive() && (!mustStop || mustKill);
    stop(tree, process);
    return expired ? "expired" : "ended " + process.waitFor();
  }

  private void stop(ProcessTree tree, Process process) throws InterruptedException {
    long startNanos = System.nanoTime();
    boolean terminated = false;
    boolean warned = false;
    while (!tree.hasExited(process)) {
      long elapsedNanos = System.nanoTime() - startNanos;
      if (mustKill || elapsedNanos >= GRACE_PERIOD || timeLeft() <= KILL_MARGIN) {
        tree.signal(ProcessHandle::destroyForcibly);
      } else if (!terminated) {
        tree.signal(ProcessHandle::destroy);
        terminated = true;
      }
      if (elapsedNanos >= 2 * GRACE_PERIOD && !warned) {
        System.err.println("warning: a process of the command cannot be killed; waiting for it");
        warned = true;
      }
      awaitEvents(warned ? KILL_MARGIN : STOP_POLL_INTERVAL);
    }
  }

  private long timeLeft() {
    return deadline - System.nanoTime();
  }

  private void awaitEvents(long nanos) throws InterruptedException {
    for (String event = events.poll(nanos, TimeUnit.NANOSECONDS);
        event != null;
        event = events.poll()) {
      if (event.startsWith("deadline ")) {
        deadline = Long.parseLong(event.substring("deadline ".length()));
        hasDeadline = true;
      } else {
        mustStop = true;
        mustKill |= event.equals("kill");
      }
    }
  }
}
