package dev.flotilla.launcher.terminal;

import dev.flotilla.launcher.exit.ExitCode;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import sun.misc.Signal;
import sun.misc.SignalHandler;

/**
 * Collects requests to stop the process: Ctrl-C, SIGTERM, a closed terminal, or the exit of the
 * supervisor (the parent {@code flotilla up} process) or of all child processes. A second Ctrl-C
 * halts the process immediately with exit code 130.
 *
 * <p>The class uses signal handlers, because within a shutdown hook the JVM neither accepts an exit
 * code nor reports the second Ctrl-C.
 */
public final class StopSignals {
  private static final Map<Signal, SignalHandler> REPLACED_HANDLERS = new HashMap<>();

  private record Request(String reason, boolean isFailure) {}

  private final CompletableFuture<Request> request = new CompletableFuture<>();
  private final AtomicInteger interrupts = new AtomicInteger();
  private volatile int exitCode = ExitCode.INTERRUPTED;
  private volatile Runnable beforeHalt = () -> {};

  public static StopSignals install() {
    StopSignals signals = new StopSignals();
    handle("TERM", signal -> signals.stop(signal, "SIGTERM"));
    // The terminal sends Ctrl-C to the whole process group, but the supervisor decides when each
    // child stops. The start script therefore launches supervised children with SIGINT ignored, and
    // the JVM installs no handler for a signal that was ignored at its launch.
    if (System.getenv("FLOTILLA_SUPERVISED") == null) {
      handle("INT", signal -> signals.interrupt());
      handle("HUP", signal -> signals.stop(signal, "the terminal was closed"));
    }
    return signals;
  }

  private static synchronized void handle(String name, SignalHandler handler) {
    Signal signal = new Signal(name);
    REPLACED_HANDLERS.putIfAbsent(signal, Signal.handle(signal, handler));
  }

  /** Restores the handlers that {@link #install} replaced, if the process outlives a command. */
  public static synchronized void uninstall() {
    REPLACED_HANDLERS.forEach(Signal::handle);
    REPLACED_HANDLERS.clear();
  }

  /** Sets an action, which must return quickly, to run before a second Ctrl-C halts the process. */
  public void beforeHalt(Runnable action) {
    beforeHalt = action;
  }

  private void interrupt() {
    if (interrupts.incrementAndGet() > 1) {
      beforeHalt.run();
      Runtime.getRuntime().halt(ExitCode.INTERRUPTED);
    }
    stop("Ctrl-C");
  }

  private void stop(Signal signal, String cause) {
    exitCode = 128 + signal.getNumber();
    stop(cause);
  }

  /** Returns the conventional exit code for the received signal: 128 plus the signal's number. */
  public int exitCode() {
    return exitCode;
  }

  /** Requests a stop. Later reasons are ignored. */
  public void stop(String cause) {
    request.complete(new Request(cause, /* isFailure= */ false));
  }

  /** Like {@link #stop(String)}, for a stop that nobody has asked for. */
  public void fail(String cause) {
    request.complete(new Request(cause, /* isFailure= */ true));
  }

  /** Returns whether the first request to stop came from {@link #fail}. */
  public boolean hasFailed() {
    return request.isDone() && request.join().isFailure();
  }

  /**
   * Requests a stop when standard input ends. The supervisor holds the other end of the pipe, which
   * the kernel closes even if the supervisor is killed.
   */
  public void watchSupervisor(InputStream in) {
    Thread.ofPlatform()
        .daemon()
        .name("supervisor-watch")
        .start(() -> {
          try {
            // The supervisor writes nothing; only the end of the input matters.
            in.transferTo(OutputStream.nullOutputStream());
          } catch (IOException e) {
            // A broken pipe also means that the supervisor ended.
          }
          stop("the supervisor ended");
        });
  }

  public boolean isRequested() {
    return request.isDone();
  }

  /** Waits for the first request to stop and returns its reason. */
  public String await() throws InterruptedException {
    try {
      return request.get().reason();
    } catch (ExecutionException e) {
      throw new IllegalStateException(e); // The future never fails.
    }
  }

  /** Waits for a stop request or the future, and returns whether a stop was requested. */
  public boolean awaitOr(CompletableFuture<?> other) throws InterruptedException {
    try {
      CompletableFuture.anyOf(request, other).get();
    } catch (ExecutionException e) {
      throw new IllegalStateException(e.getCause());
    }
    return isRequested();
  }
}
