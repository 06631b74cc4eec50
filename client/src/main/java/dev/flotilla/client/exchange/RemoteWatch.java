package dev.flotilla.client.exchange;

import dev.flotilla.client.history.KeyWatch;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.WatchPosition;
import dev.flotilla.proto.exchange.v1.Answer;
import dev.flotilla.proto.exchange.v1.Call;
import dev.flotilla.proto.exchange.v1.ExchangeHeader;
import dev.flotilla.proto.exchange.v1.WatchUpdate;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A watch on sharded keys that runs on a balancer and lasts for one exchange. When the response
 * breaks, the listener is notified of the end, and may start another watch at the last position.
 */
public final class RemoteWatch {
  /** The read timeout. A balancer reports an idle watch's position every ten seconds. */
  private static final long READ_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(30);

  /** Delays the report of a broken watch, so that no listener reconnects in a busy loop. */
  private static final long PAUSE_MILLIS = 200;

  private final Balancers balancers;
  private final RouterEnvironment.Timer timer;
  private final KeyWatch.Listener listener;
  private final int balancer;
  private final Semaphore resumed = new Semaphore(0);
  private volatile @Nullable Future<?> reader;

  /** Creates a watch on the current balancer. The listener is called on the watch's own thread. */
  RemoteWatch(Balancers balancers, RouterEnvironment.Timer timer, KeyWatch.Listener listener) {
    this.balancers = balancers;
    this.timer = timer;
    this.listener = listener;
    this.balancer = balancers.current();
  }

  void start(ExchangeHeader header, Call watch) {
    reader =
        balancers.start(() -> {
          try {
            if (!streamUpdates(header, watch)) {
              Thread.sleep(PAUSE_MILLIS);
            }
          } catch (InterruptedException closed) {
            Thread.currentThread().interrupt();
          } finally {
            listener.onEnded();
          }
        });
  }

  /** Returns false if the stream broke, and true if the listener is done. */
  private boolean streamUpdates(ExchangeHeader header, Call watch) throws InterruptedException {
    try (InputStream in = balancers.send(balancer, header, List.of(watch), READ_TIMEOUT_NANOS)) {
      for (Answer answer = next(in); answer != null; answer = next(in)) {
        if (!answer.hasUpdate()) {
          throw new ExchangeException(
              AnswerFormat.code(answer.getFailure()),
              /* outcomeUnknown= */ false,
              AnswerFormat.decodeFailure(answer, /* isWrite= */ false).message());
        }
        if (!awaitListener() || !deliver(answer.getUpdate())) {
          return true;
        }
      }
    } catch (ExchangeException e) {
      if (!e.code.retryable()) {
        listener.onRefused(e.code, e.reason());
        return true;
      }
      balancers.failOver(balancer);
    } catch (IOException e) {
      if (!Thread.currentThread().isInterrupted()) {
        balancers.failOver(balancer);
      }
    }
    return false;
  }

  private @Nullable Answer next(InputStream in) throws IOException {
    RouterEnvironment.Cancellable timeout =
        timer.after(
            READ_TIMEOUT_NANOS,
            () -> {
              balancers.failOver(balancer);
              close();
            });
    try {
      return AnswerFormat.read(in);
    } finally {
      timeout.cancel();
    }
  }

  /** Waits until the listener is ready. Returns false if it wants no more events. */
  private boolean awaitListener() throws InterruptedException {
    resumed.drainPermits();
    while (!listener.isReady() && listener.mayContinue()) {
      if (resumed.tryAcquire(1, TimeUnit.SECONDS)) {
        resumed.drainPermits();
      }
    }
    return listener.mayContinue();
  }

  /** Passes an update to the listener, and returns whether more can follow. */
  private boolean deliver(WatchUpdate update) throws IOException {
    // "Loss" is the reason why further changes cannot be delivered.
    if (!update.getLoss().isEmpty()) {
      listener.onChangesLost(update.getLoss());
      return false;
    }
    WatchPosition position =
        WatchPosition.parse(update.getPosition())
            .orElseThrow(() -> new IOException("the position cannot be read"));
    if (update.getChangesCount() == 0) {
      listener.onProgress(position);
    } else {
      listener.onChanges(update.getChangesList(), position);
    }
    return true;
  }

  /** Resumes delivery. Call when the listener is ready again. */
  public void resume() {
    resumed.release();
  }

  public void close() {
    Future<?> running = reader;
    if (running != null) {
      running.cancel(true);
    }
  }
}
