package dev.flotilla.client;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.TextFormat;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.proto.kv.v1.Command;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;

/**
 * A retry session recognizes a retry by its fields, so each request must keep the fields that
 * release 0.3.0 sent.
 */
final class RequestTest {
  private static final Duration TTL = Duration.ofMillis(5);

  private static void sends(Request<?> request, String command) throws TextFormat.ParseException {
    assertThat(((KvRequest.Write) request.operation()).message())
        .isEqualTo(TextFormat.parse(command, Command.class));
  }

  @Test
  void aPutHasAConditionOnlyIfItWasGivenOne() throws Exception {
    sends(Request.put("k", "v"), "put { key: 'k' value: 'v' }");
    sends(
        Request.put("k", "v").restoreRevision(9).ttl(TTL).ifAbsent(),
        "put { key: 'k' value: 'v' ttl_millis: 5 restored_revision: 9 condition { absent: true } }");
  }

  @Test
  void aPutHasTheExpiryThatItWasGivenLast() throws Exception {
    Request.Put put = Request.put("k", "v").ttl(TTL).expireAt(Instant.ofEpochMilli(7));
    sends(put, "put { key: 'k' value: 'v' expires_at_millis: 7 unix_time: true }");
    sends(put.ttl(TTL), "put { key: 'k' value: 'v' ttl_millis: 5 }");
    sends(
        put.expireAt(Instant.EPOCH),
        "put { key: 'k' value: 'v' expires_at_millis: 1 unix_time: true }");
  }

  @Test
  void anAddAlwaysHasBothBounds() throws Exception {
    sends(
        Request.add("k", 2),
        "add { key: 'k' delta: 2 min: %d max: %d }".formatted(Long.MIN_VALUE, Long.MAX_VALUE));
    sends(
        Request.add("k", 2).ttl(TTL).between(0, 0),
        "add { key: 'k' delta: 2 min: 0 max: 0 ttl_millis: 5 }");
  }

  @Test
  void aDeleteOrTouchAsksForTheValueOnlyIfItReturnsIt() throws Exception {
    sends(Request.delete("k").ifRevision(3), "delete { key: 'k' condition { revision_is: 3 } }");
    sends(Request.getAndDelete("k"), "delete { key: 'k' condition {} return_value: true }");
    sends(
        Request.touch("k", TTL).ifRevision(3),
        "touch { key: 'k' ttl_millis: 5 condition { revision_is: 3 } }");
    sends(
        Request.getAndTouch("k", TTL),
        "touch { key: 'k' ttl_millis: 5 condition {} return_value: true }");
  }
}
