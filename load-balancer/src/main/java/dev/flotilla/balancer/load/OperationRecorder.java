package dev.flotilla.balancer.load;

import java.util.Arrays;

/** Passes the operations of one balancer to those who count them. Thread-safe. */
public final class OperationRecorder {
  /** Turned off only to measure what recording costs. */
  public static final boolean ON = !"off".equals(System.getProperty("flotilla.recording"));

  private volatile OperationListener[] listeners = {};

  public synchronized void addListener(OperationListener listener) {
    OperationListener[] more = Arrays.copyOf(listeners, listeners.length + 1);
    more[more.length - 1] = listener;
    listeners = more;
  }

  public void record(OperationRecord operation) {
    if (ON) {
      for (OperationListener listener : listeners) {
        listener.ended(operation);
      }
    }
  }
}
