package dev.flotilla.balancer.api;

import dev.flotilla.balancer.calls.KvCalls;
import dev.flotilla.balancer.http.JsonBytes;
import dev.flotilla.client.routing.request.KvAnswer;
import java.util.OptionalLong;

/** Writes the JSON fields that the results of batches and transactions have in common. */
final class OperationResults {
  private OperationResults() {}

  /** Appends a key's remaining TTL after a comma, if there is one. */
  static void appendRemainingTtl(JsonBytes json, OptionalLong millis) {
    if (millis.isPresent()) {
      json.raw(",\"expires_in_millis\":").number(millis.getAsLong());
    }
  }

  /** Appends an applied operation's fields, each after a comma, and a counter's new value. */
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
