package dev.flotilla.client.routing.scan;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvAnswer.OutcomeCode;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Delete;
import dev.flotilla.range.KeyInterval;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Deletes the sharded keys of a range in bounded steps: it lists a page of keys, and deletes each
 * with a command of its own. So every delete follows its slot through a move, takes effect once,
 * and is counted once; sessions belong to slots, and could not do that for a command to a whole
 * group.
 *
 * <p>A key that exists throughout is deleted. One that is written meanwhile may stay.
 */
public record RangeDelete(KvService service, PagedScan lists) {
  public static final int MAX_STEP_KEYS = 1_000;

  /** Well below a group's limit of requests in flight, which other callers need too. */
  private static final int MAX_IN_FLIGHT = 250;

  /**
   * @param deleted keys that existed and were deleted, in all steps so far
   * @param rest the keys that have not been looked at; null = done
   * @param failure why it cannot go on; null = it can. It is "not applied" only if nothing was
   *     deleted
   */
  public record Progress(
      long deleted, @Nullable KeyInterval rest, KvAnswer.@Nullable Failed failure) {
    public static Progress start(KeyInterval range) {
      return new Progress(0, range, null);
    }

    public boolean isOver() {
      return rest == null || failure != null;
    }

    /** Ends the delete. Once it has had an effect, no error may claim that it had none. */
    public Progress failed(KvAnswer.Failed cause) {
      if (deleted == 0 && !cause.outcome().isUnknown()) {
        return new Progress(0, rest, cause);
      }
      String message =
          "at least %d keys were deleted and more may remain, so repeat the request: %s"
              .formatted(deleted, cause.message());
      return new Progress(
          deleted,
          rest,
          new KvAnswer.Failed(
              cause.group(), cause.term(), FailureCode.TIMEOUT, OutcomeCode.UNKNOWN, message));
    }
  }

  /**
   * Deletes the next keys. The future always completes normally.
   *
   * @param limit 1 to {@link #MAX_STEP_KEYS}
   * @param timeoutNanos of each request; 0 = the router's default
   */
  public CompletableFuture<Progress> step(Progress before, int limit, long timeoutNanos) {
    KeyInterval range = before.rest;
    if (range == null || before.failure != null) {
      return CompletableFuture.completedFuture(before);
    }
    CallOptions options = new CallOptions(timeoutNanos, null);
    return lists
        .page(KvRequest.Scan.names(range, limit), options)
        .thenCompose(answer -> {
          if (answer instanceof KvAnswer.Failed failed) {
            return CompletableFuture.completedFuture(before.failed(failed));
          }
          KvAnswer.Keys page = (KvAnswer.Keys) answer;
          ByteString next = page.next();
          KeyInterval rest = next == null ? null : range.startingAt(next);
          return delete(page.keys(), new Progress(before.deleted, rest, null), options);
        });
  }

  private CompletableFuture<Progress> delete(
      List<KvAnswer.Key> keys, Progress before, CallOptions options) {
    if (keys.isEmpty() || before.failure != null) {
      return CompletableFuture.completedFuture(before);
    }
    List<CompletableFuture<KvAnswer>> answers =
        keys.stream()
            .limit(MAX_IN_FLIGHT)
            .map(key -> Command.newBuilder().setDelete(Delete.newBuilder().setKey(key.name())))
            .map(delete -> service.execute(new KvRequest.Write(delete), options))
            .toList();
    return CompletableFuture.allOf(answers.toArray(CompletableFuture[]::new))
        .thenCompose(ignored ->
            delete(keys.subList(answers.size(), keys.size()), count(before, answers), options));
  }

  private static Progress count(Progress before, List<CompletableFuture<KvAnswer>> answers) {
    long deleted = before.deleted;
    KvAnswer.Failed failure = null;
    for (CompletableFuture<KvAnswer> answer : answers) {
      if (answer.join() instanceof KvAnswer.Written written && written.existed()) {
        deleted++;
      } else if (answer.join() instanceof KvAnswer.Failed failed
          && (failure == null || failed.outcome().isUnknown())) {
        failure = failed;
      }
    }
    Progress after = new Progress(deleted, before.rest, null);
    return failure == null ? after : after.failed(failure);
  }
}
