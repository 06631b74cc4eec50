package dev.flotilla.control.balancers;

import com.google.protobuf.ByteString;
import dev.flotilla.client.meta.MetaCopy;
import dev.flotilla.client.meta.MetaException;
import dev.flotilla.client.meta.MetaFollower;
import dev.flotilla.client.meta.MetaStore;
import dev.flotilla.client.meta.MetaTransaction;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.common.task.PeriodicTask;
import dev.flotilla.proto.control.v1.BalancerRecord;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Lets a balancer call all others, to which it has no connection. Each follows an inbox in the
 * metadata group, where users can neither forge a request nor read an answer. All keys of a call
 * share a lease, whose id names the call, so nothing remains if a balancer dies. Calls need level
 * 9. The public methods are thread-safe, and all state changes happen on the timer's thread.
 */
public final class BalancerCalls {
  // An inbox is PREFIX and a run id. It has the keys "request/CALLER/LEASE" and
  // "answer/LEASE/CALLEE/PART", where the last part of an answer is named END.
  private static final String PREFIX = "calls/";
  private static final String REQUESTS = "request/";
  private static final String ANSWERS = "answer/";
  private static final String END = "end";

  /** Exceeds a balancer's lease, so that a call outlasts one that has just died. */
  private static final int TIMEOUT_SECONDS = BalancerMembership.LEASE_SECONDS + 5;

  private static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final int MAX_CALLS_PER_CALLER = 32;
  private static final int MAX_CALLS = 1_024;
  private static final int PART_BYTES = 256 << 10;
  private static final int MAX_ATTEMPTS = 3;

  /** The history keeps between this and twice as much of what one balancer's calls have written. */
  private static final long HISTORY_BYTES = 8 << 20;

  private final MetaStore meta;
  private final BalancerRecord self;
  private final Supplier<BalancerRoster> roster;
  private final RouterEnvironment environment;
  private final Executor timerExecutor;
  private final PeriodicTask task;
  private final List<Call> calls = new ArrayList<>();

  private volatile Function<ByteString, CompletableFuture<ByteString>> handler =
      _ -> CompletableFuture.completedFuture(ByteString.EMPTY);
  private volatile @Nullable MetaFollower follower;
  private SortedMap<String, MetaCopy.Entry> inbox = new TreeMap<>();

  /** The requests in the inbox that have been passed to the handler. */
  private final Set<String> handled = new HashSet<>();

  /** The revision to which the next compaction goes, or 0, and the bytes written since. */
  private long compactableRevision;

  private long writtenBytes;

  /** The {@code roster} is empty until this balancer has seen its own registration. */
  BalancerCalls(
      MetaStore meta,
      BalancerRecord self,
      Supplier<BalancerRoster> roster,
      RouterEnvironment environment) {
    this.meta = meta;
    this.self = self;
    this.roster = roster;
    this.environment = environment;
    this.timerExecutor = work -> environment.timer().after(0, work);
    this.task = environment.task("balancer-calls");
  }

  void start() {
    follower =
        meta.follow(inboxOf(self.getRunId()), copy -> timerExecutor.execute(() -> onInbox(copy)));
  }

  void close() {
    MetaFollower started = follower;
    if (started != null) {
      started.close();
    }
    task.close();
  }

  /** Sets what answers the others' requests, once each. Without it, the answer is empty. */
  public void serve(Function<ByteString, CompletableFuture<ByteString>> requestHandler) {
    handler = requestHandler;
  }

  /**
   * Returns the answers of all other live balancers. It waits for a silent one until its lease has
   * ended, and otherwise fails with a {@link MetaException} rather than leave one out.
   *
   * @param caller the user, or whatever else shares one limit on waiting calls
   */
  public CompletableFuture<List<ByteString>> callOthers(String caller, ByteString request) {
    List<BalancerRecord> others = others();
    if (others != null && others.isEmpty()) {
      return CompletableFuture.completedFuture(List.of());
    }
    Call call = new Call(caller, request);
    timerExecutor.execute(call::start);
    return call.result;
  }

  /** Returns the other live balancers, or null if they are not known yet. */
  private @Nullable List<BalancerRecord> others() {
    BalancerRoster known = roster.get();
    return known.revision() == 0
        ? null
        : known.alive().stream().filter(it -> !it.getName().equals(self.getName())).toList();
  }

  /** The group compacts its history by the number of revisions, however large they are. */
  private CompletableFuture<?> commit(MetaTransaction transaction) {
    return meta.commit(transaction)
        .thenAcceptAsync(
            revision -> {
              writtenBytes += transaction.toProto().getSerializedSize();
              if (writtenBytes >= HISTORY_BYTES) {
                if (compactableRevision != 0) {
                  var _ = meta.compact(compactableRevision); // the next one makes up for a failure
                }
                compactableRevision = revision.orElseThrow();
                writtenBytes = 0;
              }
            },
            timerExecutor);
  }

  private static String inboxOf(String runId) {
    return PREFIX + runId + "/";
  }

  private SortedMap<String, MetaCopy.Entry> received(String prefix) {
    String start = inboxOf(self.getRunId()) + prefix;
    return inbox.subMap(start, start + Character.MAX_VALUE);
  }

  private void onInbox(MetaCopy copy) {
    inbox = copy.entries();
    handled.retainAll(inbox.keySet());
    received(REQUESTS)
        .forEach((key, request) -> {
          if (handled.add(key)) {
            var _ = task.start(() -> answer(key, request.value()));
          }
        });
    List.copyOf(calls).forEach(Call::check);
  }

  private CompletableFuture<?> answer(String key, ByteString request) {
    List<String> names = List.of(key.split("/", -1));
    long lease = Long.parseLong(names.getLast());
    String prefix = inboxOf(names.get(names.size() - 2)) + answerOf(lease, self);
    return handler.apply(request).thenCompose(answer -> send(key, prefix, lease, answer, 0, 1));
  }

  private static String answerOf(long lease, BalancerRecord callee) {
    return ANSWERS + lease + "/" + callee.getRunId() + "/";
  }

  /** Writes the answer from an offset on, unless the caller has given up and ended the request. */
  private CompletableFuture<Boolean> send(
      String request, String prefix, long lease, ByteString answer, int from, int attempt) {
    int to = Math.min(answer.size(), from + PART_BYTES);
    String part = to == answer.size() ? END : "%010d".formatted(from);
    return commit(new MetaTransaction().put(prefix + part, answer.substring(from, to), lease))
        .handleAsync(
            (_, failure) -> {
              if (failure == null && to < answer.size()) {
                return send(request, prefix, lease, answer, to, 1);
              }
              return failure != null && attempt < MAX_ATTEMPTS && inbox.containsKey(request)
                  ? send(request, prefix, lease, answer, from, attempt + 1)
                  : CompletableFuture.completedFuture(failure == null);
            },
            timerExecutor)
        .thenCompose(Function.identity());
  }

  private final class Call {
    final CompletableFuture<List<ByteString>> result = new CompletableFuture<>();
    private final String caller;
    private final ByteString request;
    private final long startNanos = environment.ticker().nanoTime();

    /** The lease, or 0 until it is granted. */
    private long lease;

    /** The balancers that must answer, or null until the roster is known. */
    private @Nullable List<BalancerRecord> callees;

    Call(String caller, ByteString request) {
      this.caller = caller;
      this.request = request;
    }

    void start() {
      if (calls.size() == MAX_CALLS
          || calls.stream().filter(it -> it.caller.equals(caller)).count()
              == MAX_CALLS_PER_CALLER) {
        fail("too many calls between balancers are waiting");
        return;
      }
      calls.add(this);
      poll();
    }

    private void begin(List<BalancerRecord> others) {
      var _ =
          meta.grantLease(TIMEOUT_SECONDS)
              .thenComposeAsync(granted -> sendRequests(granted, others), timerExecutor)
              .whenCompleteAsync(
                  (_, failure) -> {
                    if (failure != null) {
                      fail("the group did not take the request");
                    }
                  },
                  timerExecutor);
    }

    private CompletableFuture<?> sendRequests(long granted, List<BalancerRecord> others) {
      lease = granted;
      if (result.isDone()) {
        return meta.revokeLease(lease);
      }
      MetaTransaction requests = new MetaTransaction();
      String name = REQUESTS + self.getRunId() + "/" + lease;
      others.forEach(callee -> requests.put(inboxOf(callee.getRunId()) + name, request, lease));
      return commit(requests);
    }

    /** The end of a callee's lease does not change the inbox. */
    private void poll() {
      check();
      if (!result.isDone()) {
        environment.timer().after(CHECK_NANOS, this::poll);
      }
    }

    void check() {
      if (callees == null) {
        callees = others();
        if (callees == null) {
          failIfOverdue("the balancer does not know the others yet");
          return;
        } else if (!callees.isEmpty()) {
          begin(callees);
        }
      }
      List<ByteString> answers = new ArrayList<>();
      for (BalancerRecord callee : callees) {
        SortedMap<String, MetaCopy.Entry> parts = received(answerOf(lease, callee));
        if (!parts.isEmpty() && parts.lastKey().endsWith(END)) {
          answers.add(
              ByteString.copyFrom(parts.values().stream().map(MetaCopy.Entry::value).toList()));
        } else if (roster.get().registrationOf(callee) != 0) {
          failIfOverdue("the balancer " + callee.getName() + " did not answer");
          return;
        }
      }
      end();
      result.complete(answers);
    }

    private void failIfOverdue(String reason) {
      if (environment.ticker().nanoTime() - startNanos
          > TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS)) {
        fail(reason);
      }
    }

    private void fail(String reason) {
      end();
      result.completeExceptionally(new MetaException(/* outcomeUnknown= */ true, reason));
    }

    private void end() {
      if (calls.remove(this) && lease != 0) {
        var _ = meta.revokeLease(lease); // it expires soon if this fails
      }
    }
  }
}
