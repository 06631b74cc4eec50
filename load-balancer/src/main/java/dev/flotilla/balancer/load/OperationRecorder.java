package dev.flotilla.balancer.load;

import java.util.Arrays;

/** Dispatches a balancer's finished operations to {@link OperationListener}s. Thread-safe. */
public final class OperationRecorder {
  /** Whether operations are recorded. Recording is disabled only to measure its overhead. */
  public static final boolean ENABLED = !"off".equals(System.getProperty("flotilla.recording"));

  private volatile OperationListener[] listeners = {};

  public synchronized void addListener(OperationListener listener) {
    OperationListener[] extended = Arrays.copyOf(listeners, listeners.length + 1);
    extended[extended.length - 1] = listener;
    listeners = extended;
  }

  public void record(OperationRecord operation) {
    if (ENABLED) {
      for (OperationListener listener : listeners) {
        listener.onOperationEnd(operation);
      }
    }
  }
}
