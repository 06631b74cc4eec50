package dev.flotilla.client.routing.request;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.KvRequest.Consistency;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.proto.kv.v1.Status;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class SlotRequestTest {
  private static KvAnswer.Found found(QueryResult.Builder result) throws IOException {
    return (KvAnswer.Found)
        new SlotRequest(KvRequest.Read.ofValue(new byte[] {'k'}, 100, Consistency.LINEARIZABLE))
            .decode(
                1,
                Reply.newBuilder()
                    .setResult(result.setStatus(Status.STATUS_OK).build().toByteString())
                    .build());
  }

  @Test
  void theAnswerToAReadSaysWhetherItHoldsTheValue() throws IOException {
    KvAnswer.Found whole =
        found(QueryResult.newBuilder().setValue(ByteString.copyFromUtf8("value")));
    assertThat(whole.complete()).isTrue();
    assertThat(whole.valueBytes()).isEqualTo(5);
    KvAnswer.Found leftOut = found(QueryResult.newBuilder().setValueBytes(101));
    assertThat(leftOut.complete()).isFalse();
    assertThat(leftOut.valueBytes()).isEqualTo(101);
    assertThat(found(QueryResult.newBuilder()).complete()).isTrue();
  }
}
