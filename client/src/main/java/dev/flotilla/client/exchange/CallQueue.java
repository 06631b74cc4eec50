package dev.flotilla.client.exchange;

import dev.flotilla.client.history.TaskLoop;
import dev.flotilla.client.routing.CallOptions.CallerIdentity;
import dev.flotilla.client.routing.RouterEnvironment.Cancellable;
import dev.flotilla.client.routing.call.ClientSession;
import dev.flotilla.client.routing.call.RouterEvents;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.RetryReason;
import dev.flotilla.common.net.Backoff;
import dev.flotilla.proto.exchange.v1.Answer;
import dev.flotilla.proto.exchange.v1.Call;
import dev.flotilla.proto.exchange.v1.ExchangeHeader;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Sends calls to a balancer in batches, each of which is one HTTP request (an exchange), and
 * retries transient failures until the deadline. Commands get sequence numbers from a retry session
 * (a client session for deduplication). Each group has a separate queue, so that a group without a
 * leader delays no other. Confined to the event loop.
 */
final class CallQueue {
  /**
   * The number of a client's latest results that a group retains for deduplication. New commands
   * wait while the oldest unanswered one is this many sequence numbers behind. Otherwise the group
   * would drop that command's result, and a retry could not learn the outcome.
   */
  private static final int SESSION_WINDOW = 1_024;

  private static final int MAX_PENDING_CALLS = 16_384;
  private static final long MAX_PENDING_BYTES = 64 << 20;
  private static final int MAX_BATCH_BYTES = 512 << 10;

  /** The wait past the deadline for the balancer's response, which says more than a timeout. */
  private static final long GRACE_NANOS = 500_000_000L;

  private static final long FIRST_PAUSE_NANOS = 10_000_000L;
  private static final long MAX_PAUSE_NANOS = 500_000_000L;

  /** How a queue spreads its calls over HTTP requests. */
  enum Mode {
    BATCHES(4, CallFormat.MAX_CALLS),
    /**
     * Sends each call in a separate request, because a long poll must not delay other calls. A
     * failure that the balancer reports for a call completes that call, and is not retried here.
     */
    LONG_POLLS(1_024, 1);

    private final int maxRequests;
    private final int maxCalls;

    Mode(int maxRequests, int maxCalls) {
      this.maxRequests = maxRequests;
      this.maxCalls = maxCalls;
    }
  }

  private final Mode mode;

  private final Balancers balancers;

  private final AtomicReference<ExchangeHeader> header;
  private final TaskLoop loop;
  private final RouterEvents events;
  private final ClientSession session;
  private final Deque<PendingCall> waiting = new ArrayDeque<>();
  private int pendingCalls;
  private long pendingBytes;
  private int openRequests;
  private boolean sendScheduled;

  /**
   * Creates a queue.
   *
   * @param header the request header that all queues of a client share; it names the client's user,
   *     because retries are deduplicated per user, and is updated when the balancer authenticates a
   *     different one
   */
  CallQueue(
      Mode mode,
      Balancers balancers,
      AtomicReference<ExchangeHeader> header,
      TaskLoop loop,
      RouterEvents events) {
    this.mode = mode;
    this.balancers = balancers;
    this.header = header;
    this.loop = loop;
    this.events = events;
    this.session = new ClientSession(loop.environment().random(), SESSION_WINDOW);
  }

  void add(PendingCall call) {
    if (call.bytes > CallFormat.MAX_BODY_BYTES) {
      refuse(call, FailureCode.TOO_LARGE, "the request is larger than any cluster allows");
      return;
    }
    if (pendingCalls >= MAX_PENDING_CALLS || pendingBytes + call.bytes > MAX_PENDING_BYTES) {
      refuse(call, FailureCode.OVERLOADED, "too many requests to the group are in flight");
      return;
    }
    pendingCalls++;
    pendingBytes += call.bytes;
    Cancellable deadline = after(call.deadlineNanos - loop.nanoTime(), () -> expire(call));
    loop.whenDone(
        call.answer,
        (answer, failure) -> {
          deadline.cancel();
          onCallDone(call);
        });
    waiting.add(call);
    scheduleSend();
  }

  private static void refuse(PendingCall call, FailureCode code, String reason) {
    call.attemptFailed(code, /* outcomeUnknown= */ false, reason);
    call.giveUp();
  }

  private Cancellable after(long delayNanos, Runnable task) {
    return loop.environment().timer().after(delayNanos, () -> loop.execute(task));
  }

  private void expire(PendingCall call) {
    if (call.inFlight) {
      loop.after(GRACE_NANOS, call::giveUp);
    } else {
      call.giveUp();
    }
  }

  private void onCallDone(PendingCall call) {
    pendingCalls--;
    pendingBytes -= call.bytes;
    CallerIdentity identity = call.identity;
    if (call.numberedByQueue && identity != null) {
      session.end(identity.seq());
    }
    scheduleSend();
  }

  /** Schedules a send after the event loop's pending tasks, so that their calls share a request. */
  private void scheduleSend() {
    if (!sendScheduled && !waiting.isEmpty()) {
      sendScheduled = true;
      loop.execute(this::send);
    }
  }

  private void send() {
    sendScheduled = false;
    // Expired calls are dropped even while no request may start, so that they do not pile up.
    while (!waiting.isEmpty() && waiting.getFirst().answer.isDone()) {
      waiting.removeFirst();
    }
    while (openRequests < mode.maxRequests) {
      ExchangeHeader requestHeader = header.get();
      List<PendingCall> batch = nextBatch(requestHeader.getUser());
      if (batch.isEmpty()) {
        return;
      }
      openRequests++;
      new OpenRequest().start(requestHeader, batch);
    }
  }

  private List<PendingCall> nextBatch(String user) {
    List<PendingCall> batch = new ArrayList<>();
    long bytes = 0;
    while (!waiting.isEmpty() && batch.size() < mode.maxCalls) {
      PendingCall call = waiting.getFirst();
      // A retry under another user would not be deduplicated.
      call.requireSameUser(user);
      if (!call.answer.isDone()) {
        bytes += call.bytes;
        if ((bytes > MAX_BATCH_BYTES && !batch.isEmpty()) || !assignSequenceNumber(call)) {
          break;
        }
        batch.add(call);
      }
      waiting.removeFirst();
    }
    return batch;
  }

  /** Assigns a sequence number if needed. Returns false while the session's window is full. */
  private boolean assignSequenceNumber(PendingCall call) {
    if (call.isWrite && call.identity == null) {
      call.identity = session.begin();
      call.numberedByQueue = call.identity != null;
      return call.numberedByQueue;
    }
    return true;
  }

  private void retryOrGiveUp(PendingCall call, FailureCode code) {
    long maxPauseNanos = Backoff.doubled(FIRST_PAUSE_NANOS, MAX_PAUSE_NANOS, call.attempts - 1);
    long pauseNanos = maxPauseNanos / 2 + loop.environment().random().nextLong(maxPauseNanos / 2);
    // An attempt just before the deadline would time out, turning a definite failure into an
    // unknown outcome.
    if (!code.retryable() || call.deadlineNanos - loop.nanoTime() < 2 * maxPauseNanos) {
      call.giveUp();
      return;
    }
    // Count the retry without attributing it to a group (0).
    events.retried(
        0, code == FailureCode.OVERLOADED ? RetryReason.OVERLOADED : RetryReason.NODE_LOST);
    loop.after(
        pauseNanos,
        () -> {
          waiting.addFirst(call); // first, because it holds up new commands (SESSION_WINDOW)
          scheduleSend();
        });
  }

  /** An HTTP request whose response has not ended. */
  private final class OpenRequest {
    private final int balancer = balancers.current();
    private final Map<Integer, PendingCall> unanswered = new HashMap<>();
    private Cancellable watchdog = () -> {};
    private boolean ended;

    void start(ExchangeHeader requestHeader, List<PendingCall> batch) {
      long nowNanos = loop.nanoTime();
      List<Call> calls = new ArrayList<>();
      for (PendingCall call : batch) {
        unanswered.put(calls.size(), call);
        calls.add(call.beginAttempt(nowNanos));
      }
      long leftNanos =
          batch.stream().mapToLong(call -> call.deadlineNanos - nowNanos).max().orElseThrow();
      Future<?> reader = balancers.start(() -> read(requestHeader, calls, leftNanos));
      watchdog =
          after(
              leftNanos + GRACE_NANOS,
              () -> {
                end(balancers.connectionFailure(balancer, new IOException("no answer in time")));
                reader.cancel(true);
              });
    }

    /** Sends the calls and reads their responses. Runs on a dedicated thread. */
    private void read(ExchangeHeader requestHeader, List<Call> calls, long leftNanos) {
      ExchangeException cause;
      try (InputStream in = balancers.send(balancer, requestHeader, calls, leftNanos)) {
        for (Answer next = AnswerFormat.read(in); next != null; next = AnswerFormat.read(in)) {
          Answer answer = next;
          loop.execute(() -> onAnswer(answer));
        }
        cause = balancers.connectionFailure(balancer, new IOException("its response ended early"));
      } catch (ExchangeException e) {
        cause = e;
      } catch (IOException | RuntimeException e) {
        cause = balancers.connectionFailure(balancer, e);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return; // interrupted by the watchdog, or because the client is closed
      }
      ExchangeException finalCause = cause;
      loop.execute(() -> end(finalCause));
    }

    private void onAnswer(Answer answer) {
      // The credentials belong to another user than the header names, as after a new token.
      if (answer.hasOtherUser()) {
        onUserChanged(answer.getOtherUser());
        return;
      }
      PendingCall call = unanswered.remove(answer.getCall());
      if (call == null) {
        return;
      }
      if (!answer.hasFailure() || mode == Mode.LONG_POLLS) {
        call.answer.complete(answer);
        return;
      }
      FailureCode code = AnswerFormat.code(answer.getFailure());
      if (code == FailureCode.NO_LEADER || code == FailureCode.TIMEOUT) {
        balancers.failOver(balancer); // this balancer may be cut off from the nodes
      }
      call.attemptFailed(code, answer);
      retryOrGiveUp(call, code);
    }

    private void onUserChanged(String user) {
      header.updateAndGet(known -> known.toBuilder().setUser(user).build());
      failUnanswered(
          new ExchangeException(
              FailureCode.UNAVAILABLE,
              /* outcomeUnknown= */ false,
              "the client's user has changed"));
    }

    private void end(ExchangeException cause) {
      if (ended) {
        return;
      }
      ended = true;
      watchdog.cancel();
      openRequests--;
      if (!unanswered.isEmpty() && cause.code == FailureCode.UNAVAILABLE) {
        balancers.failOver(balancer);
      }
      failUnanswered(cause);
      scheduleSend();
    }

    private void failUnanswered(ExchangeException cause) {
      for (PendingCall call : unanswered.values()) {
        call.attemptFailed(cause.code, cause.outcomeUnknown, cause.reason());
        retryOrGiveUp(call, cause.code);
      }
      unanswered.clear();
    }
  }
}
