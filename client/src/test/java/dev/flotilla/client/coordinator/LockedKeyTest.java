package dev.flotilla.client.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.call.RouterScene;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.KvRequest.Consistency;
import dev.flotilla.client.routing.scan.MergingScan;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.KeyInfo;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.proto.kv.v1.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests non-transactional requests for keys that a transaction has locked. */
class LockedKeyTest extends TxnScene {
  private static QueryResult.Builder locked(String key, long number) {
    return QueryResult.newBuilder()
        .setStatus(Status.STATUS_SLOT_MOVING)
        .setLocked(lockedKey(key, OLDER, number));
  }

  private static QueryResult.Builder page(String next, String... keys) {
    QueryResult.Builder page = QueryResult.newBuilder().setStatus(Status.STATUS_OK);
    Stream.of(keys).forEach(key -> page.addKeys(KeyInfo.newBuilder().setKey(bytes(key))));
    return page.setNextKey(bytes(next));
  }

  private CompletableFuture<KvAnswer> read(Consistency consistency) {
    return router.execute(
        KvRequest.Read.ofValue(RouterScene.bytes(X), 10, consistency), CallOptions.DEFAULT);
  }

  private CompletableFuture<KvAnswer> list() {
    return new MergingScan(router, time, time)
        .page(
            new KvRequest.Scan(KeyInterval.ALL, 10, false),
            new CallOptions(Duration.ofSeconds(5).toNanos(), null));
  }

  @Test
  void aBlockedWriteRetriesWithTheSameSequenceNumberAndEndsAsKeyLocked() {
    CompletableFuture<KvAnswer> answer =
        router.execute(new KvRequest.Write(add(X)), CallOptions.DEFAULT);
    List<Command> copies = new ArrayList<>();
    answerUntilDone(
        answer,
        step -> {
          copies.add(step.command());
          step.answer(lockedBy(X, OLDER));
        });

    assertThat(failure(answer)).isEqualTo("KEY_LOCKED not_applied");
    assertThat(copies).hasSizeGreaterThan(16).containsOnly(copies.getFirst());
    assertThat(events).containsOnly("key_locked");
    assertThat(router.liveness().lateGroups().stream()).isEmpty();
  }

  @Test
  void aWriteInDoubtThatMeetsALockStaysUnknown() {
    CompletableFuture<KvAnswer> answer =
        router.execute(new KvRequest.Write(add(X)), CallOptions.DEFAULT);
    take("add", 1).lose();
    answerUntilDone(answer, step -> step.answer(lockedBy(X, OLDER)));

    assertThat(failure(answer)).isEqualTo("TIMEOUT unknown");
  }

  @Test
  void aReadNamesTheFirstLockThatItHasMet() {
    CompletableFuture<KvAnswer> answer = read(Consistency.LINEARIZABLE);
    Step first = take("query", 1);
    first.answer(locked(X, 5));
    take("query", 1).answer(locked(X, 8));
    Step third = take("query", 1);
    third.answer(page("").setRevision(3).setChangeRevision(6));

    assertThat(first.query().hasMetLock() || first.query().getIgnoresLocks()).isFalse();
    assertThat(third.query()).isEqualTo(first.query().toBuilder().setMetLock(lock(X, 5)).build());
    assertThat(((KvAnswer.Found) answer.join()).changeRevision()).isEqualTo(6);
  }

  @Test
  void aStaleReadDoesNotWait() {
    var unused = read(Consistency.STALE);

    assertThat(take("query", 1).query().getIgnoresLocks()).isTrue();
  }

  @Test
  void aWriteSkippedInABatchIsRetriedWithoutDelayingTheOthers() {
    List<CompletableFuture<KvAnswer>> answers =
        router.executeAll(
            List.of(new KvRequest.Write(add(X)), new KvRequest.Write(add(X2))),
            CallOptions.DEFAULT);
    take("batch", 1).answer(ok(1).addResults(status(Status.STATUS_SKIPPED)));
    take("add", 1).answer(lockedBy(X2, OLDER));
    assertThat(answers).extracting(CompletableFuture::isDone).containsExactly(true, false);
    take("add", 1).answer(ok());

    assertThat(answers.getLast().getNow(null)).isInstanceOf(KvAnswer.Written.class);
  }

  @Test
  void aListGoesOnAfterAPageThatALockHasCutShort() {
    CompletableFuture<KvAnswer> answer = list();
    take("query", 1).answer(page("c", "a"));
    take("query", 2).answer(page("", "b", "d"));
    take("query", 3).answer(page(""));
    take("query", 2).answer(page("", "d"));
    take("query", 3).answer(page(""));
    take("query", 1).answer(locked("c", 5));
    take("query", 1).answer(locked("cc", 2));
    Step last = take("query", 1);
    last.answer(page("", "c"));

    assertThat(last.query().getMetLock()).as("that of another slot").isEqualTo(lock("cc", 2));
    KvAnswer.Keys page = (KvAnswer.Keys) answer.join();
    assertThat(page.keys())
        .extracting(key -> key.name().toStringUtf8())
        .containsExactly("a", "b", "c", "d");
    assertThat(page.next()).isNull();
  }

  @Test
  void atTheDeadlineAListHasTheKeysBeforeTheLockAndACursor() {
    CompletableFuture<KvAnswer> answer = list();
    take("query", 1).answer(page("c", "a"));
    answerUntilDone(answer, step -> step.answer(step.group() == 1 ? locked("c", 5) : page("")));

    KvAnswer.Keys page = (KvAnswer.Keys) answer.join();
    assertThat(page.keys()).hasSize(1);
    assertThat(page.next()).isEqualTo(bytes("c"));
  }

  @Test
  void aListThatBeginsWithALockFailsRatherThanLookEmpty() {
    CompletableFuture<KvAnswer> answer = list();
    answerUntilDone(answer, step -> step.answer(step.group() == 1 ? locked("c", 5) : page("")));

    assertThat(failure(answer)).isEqualTo("KEY_LOCKED not_applied");
  }
}
