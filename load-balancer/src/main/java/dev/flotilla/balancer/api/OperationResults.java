package dev.flotilla.balancer.api;

import dev.flotilla.balancer.calls.KvCalls;
import dev.flotilla.balancer.http.JsonBytes;
import dev.flotilla.client.routing.request.KvAnswer;
import java.util.OptionalLong;

/**
 * Writes the JSON fields that the per-operation results of batches and transactions have in common.
 */
final class OperationResults {
  private OperationResults() {}

  /** Appends a key's remaining TTL after a comma, if there is one. */
  static void appendRemainingTtl(JsonBytes json, OptionalLong millis) {
    if (millis.isPresent()) {
      json.raw(",\"expires_in_millis\":").number(millis.getAsLong());
    }
  }

  /**
   * Appends the fields of an operation that was applied, each after a comma. The change revision is
   * the revision of the last change to the key's value or expiry, whereas {@code revision} ignores
   * changes of the expiry.
   *
   * @param isAdd whether the operation incremented a counter, whose new value is then appended
   */
  static void appendApplied(JsonBytes json, KvAnswer answer, boolean isAdd) {
    if (!(answer instanceof KvAnswer.Absent)) {
      json.raw(",\"revision\":").number(KvCalls.revision(answer));
    }
    switch (answer) {
      case KvAnswer.Found found -> {
        json.raw(",\"change_revision\":").number(found.changeRevision());
        json.raw(",").bytes("value", found.value());
      }
      case KvAnswer.WrittenWithValue returned -> json.raw(",").bytes("value", returned.value());
      case KvAnswer.Written added when isAdd ->
          json.raw(",\"sum\":").number(added.result().getNumber());
      default -> {}
    }
  }
}
