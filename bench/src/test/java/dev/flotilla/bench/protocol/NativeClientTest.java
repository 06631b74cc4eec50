package dev.flotilla.bench.protocol;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.bench.driver.CheckedAnswer;
import dev.flotilla.bench.driver.LoadOperation;
import dev.flotilla.bench.driver.OperationFailure;
import dev.flotilla.bench.driver.OperationFailure.Effect;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.NodeConnections;
import dev.flotilla.client.routing.NodeConnections.NodeChannel;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvAnswer.OutcomeCode;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.common.operation.Conditions;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Tests how the benchmark validates the responses of Flotilla's native client. */
class NativeClientTest {

  private static final LoadOperation SET = new LoadOperation.Set(bytes("k"), bytes("v"));
  private static final LoadOperation SET_IF = new LoadOperation.SetIf(bytes("k"), bytes("v"), 5);
  private static final LoadOperation GET = new LoadOperation.Get(bytes("k"), bytes("00"), 4);

  private final List<KvRequest> asked = new ArrayList<>();

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }

  private CheckedAnswer check(LoadOperation operation, KvAnswer answer) {
    List<CheckedAnswer> checked = new ArrayList<>();
    NativeClient client =
        new NativeClient(
            List.of(new NativeClient.RouterHandle(answering(answer), new NoStreams())));
    client.call(3, operation, checked::add);
    client.close();
    assertThat(checked).hasSize(1);
    return checked.getFirst();
  }

  private static String code(CheckedAnswer answer) {
    return answer.failure() == null ? "" : answer.failure().code();
  }

  @Test
  void aWriteRaisesTheRevision() {
    assertThat(check(SET, new KvAnswer.Written(2, 1, 7, false)))
        .isEqualTo(CheckedAnswer.succeeded(2, 7));
    assertThat(code(check(SET_IF, new KvAnswer.Written(2, 1, 6, true)))).isEmpty();
    assertThat(code(check(SET_IF, new KvAnswer.Written(2, 1, 5, true)))).isEqualTo("MISMATCH");
    assertThat(code(check(SET_IF, new KvAnswer.ConditionFailed(2, 1, 9)))).isEqualTo("CONFLICT");
    assertThat(((KvRequest.Write) asked.getLast()).message().getPut().getCondition())
        .isEqualTo(Conditions.revisionIs(5));
  }

  @Test
  void aReadFindsTheValueOfItsKey() {
    assertThat(check(GET, found("0012"))).isEqualTo(CheckedAnswer.succeeded(2, 7));
    assertThat(code(check(GET, found("0112")))).isEqualTo("MISMATCH");
    assertThat(code(check(GET, found("00123")))).isEqualTo("MISMATCH");
    assertThat(code(check(GET, new KvAnswer.Absent(2, 1)))).isEqualTo("MISMATCH");
  }

  private static KvAnswer found(String value) {
    return new KvAnswer.Found(2, 1, 7, ByteString.copyFromUtf8(value), value.length(), 0, 0);
  }

  @Test
  void aFailureKeepsItsCodeAndOutcome() {
    assertThat(
            check(SET, new KvAnswer.Failed(2, 1, FailureCode.TIMEOUT, OutcomeCode.UNKNOWN, "late"))
                .failure())
        .isEqualTo(new OperationFailure("TIMEOUT", Effect.UNKNOWN, "late"));
    assertThat(
            check(
                    SET,
                    new KvAnswer.Failed(2, 1, FailureCode.NO_LEADER, OutcomeCode.NOT_APPLIED, ""))
                .failure())
        .isEqualTo(new OperationFailure("NO_LEADER", Effect.NOT_APPLIED, ""));
  }

  private KvService answering(KvAnswer answer) {
    return new KvService() {
      @Override
      public CompletableFuture<KvAnswer> execute(KvRequest request, CallOptions options) {
        asked.add(request);
        return CompletableFuture.completedFuture(answer);
      }

      @Override
      public List<GroupView> groups() {
        throw new UnsupportedOperationException();
      }

      @Override
      public Layout layout() {
        throw new UnsupportedOperationException();
      }
    };
  }

  private static final class NoStreams implements NodeConnections {
    @Override
    public NodeChannel to(int node) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void close() {}
  }
}
