package dev.flotilla.client.history;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.client.history.HistoryReader.Batch;
import dev.flotilla.client.history.HistoryReader.Compacted;
import dev.flotilla.client.history.HistoryReader.Cursor;
import dev.flotilla.client.history.HistoryReader.Result;
import dev.flotilla.client.history.HistoryReader.Unanswered;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.MvccAnswer;
import dev.flotilla.client.routing.request.MvccRequest;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.proto.mvcc.v1.QueryResult;
import dev.flotilla.proto.mvcc.v1.Status;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Reads a revision of ten pages, each with one key of a kilobyte. */
final class HistoryReaderTest {
  private static final long REVISION = 5;
  private static final int PAGES = 10;

  private final Queue<Runnable> answers = new ArrayDeque<>();

  private CompletableFuture<MvccAnswer> execute(MvccRequest request) {
    int next = ((MvccRequest.Read) request).query().getEvents().getOffset() + 1;
    QueryResult.Builder result =
        QueryResult.newBuilder().setStatus(Status.STATUS_OK).setRevision(REVISION);
    result
        .getEventsBuilder()
        .setNextRevision(REVISION + next / PAGES)
        .setNextOffset(next % PAGES)
        .addEventsBuilder()
        .getKvBuilder()
        .setKey(ByteString.copyFrom(new byte[1_000]));
    CompletableFuture<MvccAnswer> answer = new CompletableFuture<>();
    answers.add(() -> answer.complete(new MvccAnswer.Read(1, 1, 1, result.build())));
    return answer;
  }

  private CompletableFuture<Result> read(RevisionMemory memory) {
    return new HistoryReader(
            (request, unused) -> execute(request), 1, CallOptions.DEFAULT, EventFilter.NONE, memory)
        .read(new Cursor(REVISION, 1, false), KeyInterval.ALL, /* withPrevious= */ false);
  }

  private void answerAll() {
    while (!answers.isEmpty()) {
      answers.remove().run();
    }
  }

  @Test
  void aRevisionThatCannotFitIsReportedAsMissed() {
    CompletableFuture<Result> result = read(new RevisionMemory(5_000));
    answerAll();

    assertThat(((Compacted) result.join()).oldest().next()).isEqualTo(REVISION + 1);
  }

  @Test
  void readsThatFitOnlyOneAtATimeTakeTurns() {
    RevisionMemory memory = new RevisionMemory(15_000);
    CompletableFuture<Result> first = read(memory);
    CompletableFuture<Result> second = read(memory);
    answerAll();
    CompletableFuture<Result> retry = read(memory);
    answerAll();

    assertThat(List.<Class<?>>of(first.join().getClass(), second.join().getClass()))
        .containsExactlyInAnyOrder(Batch.class, Unanswered.class);
    assertThat(((Batch) retry.join()).events()).hasSize(PAGES);
  }
}
