package dev.flotilla.balancer.etcd.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.flotilla.proto.etcd.v3.AlarmMember;
import dev.flotilla.proto.etcd.v3.AlarmType;
import dev.flotilla.proto.etcd.v3.AuthUserAddRequest;
import dev.flotilla.proto.etcd.v3.HashKVResponse;
import dev.flotilla.proto.etcd.v3.LeaseGrantRequest;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.proto.mvcc.v1.KeyValue;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.proto.mvcc.v1.ResponseHeader;
import dev.flotilla.proto.mvcc.v1.TxnRequest;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class JsonMessagesTest {
  private static final RangeRequest RANGE = RangeRequest.getDefaultInstance();

  @Test
  void numbersOf64BitsAreStringsAndDefaultsAreLeftOut() {
    ResponseHeader header =
        ResponseHeader.newBuilder().setClusterId(-1).setRevision(Long.MAX_VALUE).build();
    assertThat(write(HashKVResponse.newBuilder().setHeader(header).setHash(-1).build()))
        .isEqualTo(
            "{\"header\":{\"cluster_id\":\"18446744073709551615\","
                + "\"revision\":\"9223372036854775807\"},\"hash\":4294967295}");
  }

  @Test
  void bytesAreBase64AndTheFirstEnumValueIsLeftOut() {
    KeyValue pair = KeyValue.newBuilder().setKey(ByteString.copyFromUtf8("??>")).build();
    assertThat(write(Event.newBuilder().setType(Event.EventType.DELETE).setKv(pair).build()))
        .isEqualTo("{\"type\":\"DELETE\",\"kv\":{\"key\":\"Pz8+\"}}");
    assertThat(write(Event.newBuilder().setKv(pair).build()))
        .isEqualTo("{\"kv\":{\"key\":\"Pz8+\"}}");
    assertThat(write(AlarmMember.newBuilder().setAlarmValue(77).build()))
        .isEqualTo("{\"alarm\":77}");
    assertThat(write(AlarmMember.newBuilder().setAlarm(AlarmType.CORRUPT).build()))
        .isEqualTo("{\"alarm\":\"CORRUPT\"}");
  }

  @Test
  void readsNamesInBothSpellingsAndNumbersInBothForms() {
    RangeRequest expected =
        RangeRequest.newBuilder()
            .setRangeEnd(ByteString.copyFrom(new byte[1]))
            .setLimit(-5)
            .setSortOrder(RangeRequest.SortOrder.DESCEND)
            .build();
    assertThat(read("{\"range_end\":\"AA==\",\"limit\":-5,\"sort_order\":\"DESCEND\"}", RANGE))
        .containsExactly(expected);
    assertThat(read("{\"rangeEnd\":\"AA==\",\"limit\":\"-5\",\"sortOrder\":2}", RANGE))
        .containsExactly(expected);
  }

  @Test
  void unknownFieldsAndNullsAreIgnored() {
    assertThat(read("{\"nope\":{\"a\":[1,{}]},\"limit\":null,\"key\":\"YQ==\"}", RANGE))
        .containsExactly(RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("a")).build());
  }

  @Test
  void messagesMayFollowEachOther() {
    assertThat(read("{\"ID\":1}{\"ID\":\"2\"}\n {} ", LeaseGrantRequest.getDefaultInstance()))
        .extracting(LeaseGrantRequest::getID)
        .containsExactly(1L, 2L, 0L);
    assertThat(read(" ", RANGE)).isEmpty();
  }

  @Test
  void inputAfterTheRequestedNumberOfMessagesIsIgnored() {
    assertThat(JsonMessages.read(bytes("{\"limit\":1} nonsense"), RANGE, 1)).hasSize(1);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{",
        "[]",
        "5",
        "\"x\"",
        "{\"key\":5}",
        "{\"key\":\"!\"}",
        "{\"key\":[\"YQ==\"]}",
        "{\"limit\":1.5}",
        "{\"limit\":\"\"}",
        "{\"limit\":true}",
        "{\"limit\":{}}",
        "{\"limit\":9223372036854775808}",
        "{\"keys_only\":1}",
        "{\"sort_order\":\"UP\"}",
        "{\"sort_order\":99999999999}",
        "{'key':1}",
        "{\"key\"}",
        "\u0000"
      })
  void malformedMessagesAreRefused(String text) {
    assertThatThrownBy(() -> read(text, RANGE)).isInstanceOf(JsonMessages.MalformedException.class);
  }

  @Test
  void anUnpairedSurrogateInAStringIsRefused() {
    AuthUserAddRequest user = AuthUserAddRequest.getDefaultInstance();
    assertThat(read("{\"name\":\"\\ud83d\\ude00\"}", user).getFirst().getName()).isEqualTo("😀");
    assertThatThrownBy(() -> read("{\"name\":\"a\\ud83d\"}", user))
        .isInstanceOf(JsonMessages.MalformedException.class);
  }

  @Test
  void aTextThatNestsTooDeeplyIsRefused() {
    String known = "{\"success\":[{\"request_txn\":".repeat(50_000);
    assertThatThrownBy(() -> read(known, TxnRequest.getDefaultInstance()))
        .isInstanceOf(JsonMessages.MalformedException.class);
    assertThatThrownBy(() -> read("{\"x\":" + "[".repeat(1_000_000), RANGE))
        .isInstanceOf(JsonMessages.MalformedException.class);
  }

  @Test
  void aTextThatIsManySmallObjectsIsRefused() {
    String many = "{\"compare\":[" + "{},".repeat(900_000) + "{}]}";
    assertThatThrownBy(() -> read(many, TxnRequest.getDefaultInstance()))
        .isInstanceOf(JsonMessages.MalformedException.class);
  }

  private static <M extends Message> List<M> read(String text, M prototype) {
    return JsonMessages.read(bytes(text), prototype, Integer.MAX_VALUE);
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  private static String write(Message message) {
    return new String(JsonMessages.write(message), StandardCharsets.UTF_8);
  }
}
