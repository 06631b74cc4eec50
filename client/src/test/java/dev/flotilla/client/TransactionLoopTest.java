package dev.flotilla.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.protobuf.ByteString;
import dev.flotilla.client.coordinator.AttemptQueue;
import dev.flotilla.client.routing.RouterEnvironment.Cancellable;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.common.operation.CommandOperation;
import dev.flotilla.common.operation.DecimalCounter;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Condition;
import dev.flotilla.proto.kv.v1.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.assertj.core.api.ThrowingConsumer;
import org.junit.jupiter.api.Test;

/**
 * Uses a fake cluster that evaluates conditions and serves reads. Writes are recorded but not
 * applied.
 */
final class TransactionLoopTest {
  private static final long TIMEOUT_NANOS = 5_000_000_000L;

  private record Entry(String text, long changeRevision) {}

  private final Map<String, Entry> stored = new HashMap<>();
  private final List<String> sent = new ArrayList<>();
  private final List<Long> pauses = new ArrayList<>();
  private Predicate<KvRequest> timesOut = request -> false;
  private final CompletableFuture<Boolean> someoneWaits = new CompletableFuture<>();
  private long revision;
  private long nanos;
  private int runs;

  private final TransactionLoop loop =
      new TransactionLoop(
          this::answer,
          TIMEOUT_NANOS,
          () -> nanos,
          pause -> {
            pauses.add(pause);
            nanos += pause;
          },
          new SplittableRandom(1),
          new AttemptQueue(this::alarm));

  /**
   * A timer that never fires. A delay of the full timeout indicates that a transaction is waiting
   * in the queue.
   */
  private Cancellable alarm(long delayNanos, Runnable unused) {
    if (delayNanos == TIMEOUT_NANOS) {
      someoneWaits.complete(true);
    }
    return () -> {};
  }

  private <T> CompletableFuture<Outcome<T>> start(Function<Transaction, T> function) {
    return loop.start(function, () -> {});
  }

  private void store(String key, String text) {
    stored.put(key, new Entry(text, ++revision));
  }

  private KvAnswer answer(KvRequest request) {
    List<Command> ops =
        request instanceof KvRequest.Txn txn
            ? txn.ops()
            : List.of(KeyMessages.read(((KvRequest.Read) request).key()));
    sent.add(ops.stream().map(TransactionLoopTest::text).collect(Collectors.joining(", ")));
    if (timesOut.test(request)) {
      return KvAnswer.Failed.unanswered(1, 1, FailureCode.TIMEOUT, request.isWrite(), "too late");
    }
    List<CommandResult> results = new ArrayList<>();
    for (Command op : ops) {
      CommandOperation operation = CommandOperation.of(op);
      Entry entry = stored.getOrDefault(operation.key(op).toStringUtf8(), new Entry("", 0));
      Condition condition = operation.condition(op);
      if (condition.hasChangeRevisionIs()
          && condition.getChangeRevisionIs() != entry.changeRevision) {
        return new KvAnswer.OpFailed(1, 1, results.size(), new KvAnswer.ConditionFailed(1, 1, 9));
      }
      if (op.hasAdd()
          && BufferedKey.hasBounds(op.getAdd())
          && DecimalCounter.sum(Long.parseLong("0" + entry.text), op.getAdd()).isEmpty()) {
        return new KvAnswer.OpFailed(1, 1, results.size(), new KvAnswer.OutOfBounds(1, 1, 9, 0));
      }
      results.add(
          CommandResult.newBuilder()
              .setStatus(entry.changeRevision == 0 ? Status.STATUS_NOT_FOUND : Status.STATUS_OK)
              .setValue(ByteString.copyFromUtf8(entry.text))
              .setChangeRevision(entry.changeRevision)
              .setExpiresInMillis(7_000)
              .build());
    }
    KvAnswer.Committed done = new KvAnswer.Committed(1, 1, results);
    return request instanceof KvRequest.Txn ? done : done.answer(0, ops.getFirst());
  }

  /** Formats an operation: {@code put a@3} is a put that requires change revision 3. */
  private static String text(Command op) {
    CommandOperation operation = CommandOperation.of(op);
    Condition condition = operation.condition(op);
    return operation.label()
        + " "
        + operation.key(op).toStringUtf8()
        + (condition.hasChangeRevisionIs() ? "@" + condition.getChangeRevisionIs() : "");
  }

  private static String text(Optional<StoredValue> value) {
    return value.map(StoredValue::text).orElse("-");
  }

  @Test
  void theCommitTestsEachReadAndHasTheKeysInTheOrderOfTheirFirstUse() {
    store("a", "1");
    store("b", "2");

    loop.run(tx -> {
      tx.add("hot", 1);
      tx.getAll("b", "a", "none", "a");
      tx.put("a", "x");
      tx.put("a", "y");
      tx.add("hot", 1);
      tx.get("b");
      return null;
    });

    assertThat(sent)
        .containsExactly(
            "get b, get a, get none", "add hot, add hot, check b@2, put a@1, check none@0");
  }

  private static Request<AddResult> sell() {
    return Request.add("stock", -1).between(0, Long.MAX_VALUE);
  }

  @Test
  void aBoundGoesFirstAndOutlivesALaterWrite() {
    store("stock", "1");

    loop.run(tx -> {
      tx.put("order", "1");
      tx.write(sell());
      tx.delete("stock");
      return null;
    });

    assertThat(sent).containsExactly("add stock, delete stock, put order");
  }

  @Test
  void aFailedBoundNamesItsKeyAndIsNotRetried() {
    for (boolean reads : List.of(false, true)) {
      assertThatThrownBy(() ->
              loop.run(tx -> {
                runs++;
                tx.write(sell());
                return reads ? tx.get("stock") : null;
              }))
          .isInstanceOfSatisfying(
              NotAppliedException.class,
              e -> {
                assertThat(e.reason()).isEqualTo(Outcome.Reason.CONDITION);
                assertThat(e.key()).contains("stock");
              });
    }
    assertThat(runs).isEqualTo(2);
  }

  @Test
  void aDuplicateOfTheLastOrderIsNotToldThatTheStockIsGone() {
    String result =
        loop.run(tx -> {
          if (tx.get("order").isPresent()) {
            return "duplicate";
          }
          store("order", "by the first request");
          tx.write(sell());
          return "sold";
        });

    assertThat(result).isEqualTo("duplicate");
  }

  @Test
  void readsSeeTheWritesBeforeThem() {
    store("n", "5");
    store("gone", "1");
    store("kept", "1");

    loop.run(tx -> {
      tx.put("a", "1");
      tx.add("a", 2);
      tx.delete("gone");
      tx.touch("gone", Duration.ofSeconds(1));
      assertThat(tx.getAll("a", "gone")).map(TransactionLoopTest::text).containsExactly("3", "-");
      assertThat(sent).isEmpty();

      tx.add("n", 2);
      tx.write(Request.put("kept", "2").keepTtl());
      assertThat(text(tx.get("n"))).isEqualTo("7");
      assertThat(tx.get("kept").orElseThrow().timeToLive()).contains(Duration.ofSeconds(7));
      tx.touch("a", Duration.ofSeconds(2));
      assertThat(tx.get("a").orElseThrow().timeToLive()).contains(Duration.ofSeconds(2));
      return null;
    });

    assertThat(sent.getLast()).contains("add n@1", "put kept@3");
  }

  @Test
  void aTransactionIsRetriedWhenAKeyReadAsAbsentIsCreated() {
    String seen =
        loop.run(tx -> {
          String value = text(tx.get("a"));
          if (++runs == 1) {
            store("a", "theirs");
          }
          tx.put("b", value);
          return value;
        });

    assertThat(seen).isEqualTo("theirs");
    assertThat(sent).containsExactly("get a", "check a@0, put b", "get a", "check a@1, put b");
  }

  /** Reads two keys. On the first attempt, both change between the two reads. */
  private String tornRead(Transaction tx) {
    String a = text(tx.get("a"));
    if (++runs == 1) {
      store("a", "1");
      store("b", "1");
    }
    return a + text(tx.get("b"));
  }

  @Test
  void aResultComputedFromInconsistentReadsIsNeverReturned() {
    assertThat(loop.<String>run(this::tornRead)).isEqualTo("11");
  }

  @Test
  void anExceptionPropagatesOnlyAfterConsistentReadsAndWritesNothing() {
    assertThatIllegalArgumentException()
        .isThrownBy(() ->
            loop.run(tx -> {
              tx.put("c", "1");
              throw new IllegalArgumentException(tornRead(tx));
            }))
        .withMessage("11");
    assertThat(sent).noneMatch(request -> request.contains("put"));
  }

  @Test
  void anExceptionIsSuppressedIfItsReadsCannotBeValidated() {
    timesOut = KvRequest.Txn.class::isInstance;

    assertThatThrownBy(() ->
            loop.run(tx -> {
              throw new IllegalArgumentException(tornRead(tx));
            }))
        .isInstanceOf(NotAppliedException.class)
        .hasSuppressedException(new IllegalArgumentException("-1"));
  }

  @Test
  void oneReadNeedsNoCheckAndAnEmptyRunSendsNothing() {
    loop.run(tx -> null);
    loop.run(tx -> tx.getAll("a", "b"));

    assertThat(sent).containsExactly("get a, get b");
  }

  @Test
  void getAllIsConsistentWithKeysThatWereReadEarlier() {
    List<String> seen = new ArrayList<>();

    loop.run(tx -> {
      tx.get("a");
      if (++runs == 1) {
        store("a", "1");
        store("b", "1");
      }
      return seen.add(
          tx.getAll("a", "b").stream().map(TransactionLoopTest::text).toList().toString());
    });

    assertThat(seen).containsExactly("[1, 1]");
  }

  @Test
  void nothingIsCommittedAfterAFailedReadThatTheFunctionSwallows() {
    timesOut = KvRequest.Read.class::isInstance;

    assertThatThrownBy(() ->
            loop.run(tx -> {
              assertThat(catchThrowable(() -> tx.get("a"))).isNotNull();
              tx.put("a", "taken for absent");
              return null;
            }))
        .isInstanceOf(NotAppliedException.class);
    assertThat(sent).containsExactly("get a");
  }

  @Test
  void oneKeyTooManyFailsAtOnceAndTheOthersAreNotCommitted() {
    assertThatThrownBy(() ->
            loop.run(tx -> {
              for (int i = 0; i < 1_000; i++) {
                tx.put("k" + i, "");
              }
              tx.put("k0", "again");
              assertThat(catchThrowable(() -> tx.delete("more"))).isNotNull();
              return null;
            }))
        .isInstanceOf(NotAppliedException.class)
        .hasMessageContainingAll("1000 keys at most", "'more'");
    assertThat(sent).isEmpty();
  }

  @Test
  void anUnknownCommitSaysHowToRepeatItSafely() {
    timesOut = KvRequest::isWrite;

    assertThatThrownBy(() ->
            loop.run(tx -> {
              tx.add("n", 1);
              return null;
            }))
        .isInstanceOf(UnknownOutcomeException.class)
        .hasMessageContainingAll("too late", "twice", "marker key");
  }

  @Test
  void aTransactionIsNeverRetriedAfterAnUnknownOutcome() {
    timesOut = KvRequest::isWrite;
    Outcome<Integer> outcome =
        start(
                tx -> {
                  tx.add("n", 1);
                  return ++runs;
                })
            .join();
    assertThat(outcome).isInstanceOf(Outcome.Unknown.class);
    assertThat(runs).isOne();

    runs = 0;
    assertThatThrownBy(() ->
            loop.run(tx -> {
              throw new IllegalStateException(
                  tornRead(tx), new UnknownOutcomeException("of another write"));
            }))
        .hasCauseInstanceOf(UnknownOutcomeException.class);
    assertThat(runs).isOne();
  }

  @Test
  void conflictsEndAtTheTimeoutWithTheKeyAfterPausesThatGrowAndDiffer() {
    assertThatThrownBy(() ->
            loop.run(tx -> {
              tx.put("b", text(tx.get("hot")));
              store("hot", "again");
              return null;
            }))
        .isInstanceOfSatisfying(
            NotAppliedException.class,
            e -> assertThat(e.reason()).isEqualTo(Outcome.Reason.UNAVAILABLE))
        .hasMessageContainingAll("'hot'", "Nothing was written", "Request.txn");
    assertThat(nanos).isEqualTo(TIMEOUT_NANOS);
    assertThat(pauses).hasSizeBetween(20, 100).doesNotHaveDuplicates();
    assertThat(pauses.getFirst()).isLessThanOrEqualTo(2_000_000);
  }

  /** Another thread writes a key during the second run. Returns the requests from then on. */
  private List<String> meetRival(String key) {
    List<CompletableFuture<Integer>> rivals = new ArrayList<>();
    loop.run(tx -> {
      tx.put("b", text(tx.get("a")));
      if (++runs == 1) {
        store("a", "theirs");
      } else {
        sent.clear();
        Function<Transaction, Integer> write =
            other -> {
              other.put(key, "rival");
              return 1;
            };
        rivals.add(
            CompletableFuture.supplyAsync(() -> loop.run(write), Thread::startVirtualThread));
        CompletableFuture.anyOf(rivals.getFirst(), someoneWaits).join();
      }
      return null;
    });
    rivals.getFirst().join();
    return sent;
  }

  @Test
  void aTransactionThatHasLostAConflictIsNotOvertakenByANewOne() {
    assertThat(meetRival("a")).containsExactly("check a@1, put b", "put a");
  }

  @Test
  void aTransactionThatHasLostAConflictDelaysNoWriterOfOtherKeys() {
    assertThat(meetRival("c")).containsExactly("put c", "check a@1, put b");
  }

  /** Starts a function that gets its own future, and waits for the end of its thread. */
  private CompletableFuture<Outcome<Integer>> startAndEnd(
      Function<CompletableFuture<?>, Consumer<Transaction>> function) throws InterruptedException {
    CompletableFuture<CompletableFuture<?>> own = new CompletableFuture<>();
    CompletableFuture<Thread> thread = new CompletableFuture<>();
    CompletableFuture<Outcome<Integer>> future =
        start(tx -> {
          thread.complete(Thread.currentThread());
          runs++;
          function.apply(own.join()).accept(tx);
          return runs;
        });
    own.complete(future);
    thread.join().join();
    return future;
  }

  @Test
  void aCancelledTransactionWritesNothing() throws InterruptedException {
    CompletableFuture<?> future =
        startAndEnd(own ->
            tx -> {
              tx.put("a", "1");
              own.cancel(true);
            });

    assertThat(future).isCancelled();
    assertThat(sent).isEmpty();
  }

  @Test
  void aTransactionWhoseFutureHasTimedOutDoesNotGoOn() throws InterruptedException {
    var unused =
        startAndEnd(own ->
            tx -> {
              tx.put("b", text(tx.get("a")));
              store("a", "theirs");
              own.completeExceptionally(new IllegalStateException("too late"));
            });

    assertThat(sent).containsExactly("get a");
    assertThat(runs).isOne();
  }

  private Consumer<Transaction> cancelledDuringTheCommit(CompletableFuture<?> own) {
    timesOut = request -> request.isWrite() && own.cancel(true);
    return tx -> tx.put("b", text(tx.get("a")));
  }

  @Test
  void cancellingDuringTheCommitDoesNotChangeItsOutcome() throws InterruptedException {
    assertThat(startAndEnd(this::cancelledDuringTheCommit))
        .isCompletedWithValue(new Outcome.Applied<>(1));
  }

  @Test
  void cancellingDuringACommitThatConflictsPreventsTheNextRun() throws InterruptedException {
    CompletableFuture<Outcome<Integer>> future =
        startAndEnd(own -> cancelledDuringTheCommit(own).andThen(tx -> store("a", "theirs")));

    assertThat(future).isCompletedWithValueMatching(Outcome.NotApplied.class::isInstance);
    assertThat(runs).isOne();
  }

  @Test
  void waitingOnAThreadOfTheClientIsRefusedAndStopsTheTransaction() {
    List<ThrowingConsumer<CompletableFuture<?>>> waits =
        List.of(future -> future.get(0, TimeUnit.SECONDS), Future::get, CompletableFuture::join);
    CompletableFuture<Integer> gate = new CompletableFuture<>();
    for (ThrowingConsumer<CompletableFuture<?>> wait : waits) {
      CompletableFuture<?> future = loop.start(tx -> gate.join(), TransactionLoopTest::mayNotBlock);

      assertThatIllegalStateException()
          .isThrownBy(() -> wait.acceptThrows(future))
          .withMessage("may not block");
      assertThat(future).isCancelled();
    }
    gate.complete(1);
  }

  @Test
  void aRefusedWaitDuringTheCommitSaysThatTheOutcomeIsUnknown() {
    CompletableFuture<Boolean> committing = new CompletableFuture<>();
    CompletableFuture<Boolean> gate = new CompletableFuture<>();
    timesOut = request -> committing.complete(true) && gate.join();
    CompletableFuture<?> future =
        loop.start(
            tx -> {
              tx.put("a", "1");
              return 1;
            },
            TransactionLoopTest::mayNotBlock);
    committing.join();

    assertThatThrownBy(() -> future.get(0, TimeUnit.SECONDS))
        .isInstanceOf(UnknownOutcomeException.class);
    gate.complete(false);
  }

  private static void mayNotBlock() {
    throw new IllegalStateException("may not block");
  }

  @Test
  void anArrayMayBeReusedAfterPut() {
    byte[] buffer = {'1'};

    String kept =
        loop.run(tx -> {
          tx.put("a", buffer);
          buffer[0] = '2';
          return text(tx.get("a"));
        });

    assertThat(kept).isEqualTo("1");
  }

  @Test
  void misuseFailsClearly() {
    Transaction escaped = loop.run(tx -> tx);

    assertThatIllegalStateException()
        .isThrownBy(() -> escaped.put("a", "1"))
        .withMessageContaining("has ended");
    assertThatIllegalStateException().isThrownBy(() -> escaped.get("a"));
    assertThatIllegalStateException()
        .isThrownBy(() -> loop.run(tx -> loop.run(inner -> 1)))
        .withMessageContaining("within transact");
    assertThatIllegalStateException().isThrownBy(() -> loop.run(tx -> start(inner -> 1)));
    assertThatIllegalArgumentException()
        .isThrownBy(() -> escaped.write(Request.put("a", "1").ifAbsent()));
    assertThatIllegalArgumentException().isThrownBy(() -> Request.txn(Request.scan("a")));
    assertThatIllegalArgumentException()
        .isThrownBy(() -> Request.txn(Request.txn(Request.get("a"))));
    assertThatIllegalArgumentException()
        .isThrownBy(() -> Request.put("a", "1").ifAbsent().ifChangeRevision(1));
    assertThat(sent).isEmpty();
  }

  @Test
  void aReadAfterAnAddAcceptsEverySpellingOfALong() {
    for (String five : List.of("+5", "\u0665", "00000000000000000005")) {
      store("n", five);
      String sum =
          loop.run(tx -> {
            tx.add("n", 1);
            String read = tx.get("n").orElseThrow().text();
            // The put replaces the add, which a replica would refuse.
            tx.put("n", read);
            return read;
          });
      assertThat(sum).as(five).isEqualTo("6");
    }
  }

  @Test
  void aReadAfterAnAddRefusesAValueThatIsNotANumber() {
    for (String value : List.of("+", "5.0", "9223372036854775808", " 5", "")) {
      store("n", value);
      assertThatThrownBy(() ->
              loop.run(tx -> {
                tx.add("n", 1);
                return tx.get("n");
              }))
          .as(value)
          .hasMessageContaining("not a decimal 64-bit integer");
    }
  }
}
