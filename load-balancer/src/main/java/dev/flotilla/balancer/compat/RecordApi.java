package dev.flotilla.balancer.compat;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.balancer.admission.Permit;
import dev.flotilla.balancer.calls.KvCalls;
import dev.flotilla.balancer.http.HttpProblem;
import dev.flotilla.balancer.http.JsonBody;
import dev.flotilla.balancer.http.Routes.Route;
import dev.flotilla.balancer.http.WebRequest;
import dev.flotilla.balancer.http.WebResponse;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.OutcomeCode;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.KvRequest.Consistency;
import dev.flotilla.common.operation.Conditions;
import dev.flotilla.proto.kv.v1.Command;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.node.ObjectNode;

/**
 * Appends numbered records: {@code POST /api/write {"data":"...","source":"..."}}.
 *
 * <p>Record N has the key {@code records/N}, with N padded to twenty digits. An append first
 * increments the counter {@code records.last} and then writes the record. A number is therefore
 * never reused, even by another balancer, after a restart, or after its record was deleted.
 *
 * <p>If the write is rejected, the number is released, unless another balancer has allocated the
 * next one meanwhile. Gaps occur only in that case, or when a balancer stops or a write has an
 * unknown outcome between the two steps.
 */
public final class RecordApi {
  private static final int MAX_BODY_BYTES = 1 << 20;

  private static final Logger LOG = LoggerFactory.getLogger(RecordApi.class);
  private static final byte[] COUNTER_KEY = "records.last".getBytes(StandardCharsets.US_ASCII);

  /** Limits retries when a record's key already exists. */
  private static final int MAX_ATTEMPTS = 64;

  /** Caps the step of the exponential search for the last record, to prevent overflow. */
  private static final long MAX_STEP = 1L << 48;

  private static final long MAX_WAIT_SECONDS = 5;

  private final KvCalls calls;

  /** Serialises this balancer's appends, so that a rejected append can release its number. */
  private final ReentrantLock lock = new ReentrantLock(true);

  public RecordApi(KvCalls calls) {
    this.calls = calls;
  }

  public Route route() {
    return Route.data("POST", "/api/write", MAX_BODY_BYTES, this::write);
  }

  private WebResponse write(WebRequest request) {
    request.requireUnconditional();
    Map<String, String> fields = JsonBody.strings(request.body(), Set.of("data"), Set.of("source"));
    byte[] value =
        JsonBody.bytes(
            JsonBody.object()
                .put("data", fields.get("data"))
                .put("source", fields.getOrDefault("source", "")));
    return append(request.permit(), value);
  }

  /**
   * Appends a record and waits for the result. A write whose outcome is unknown is not retried.
   *
   * @throws HttpProblem if the append fails
   */
  private WebResponse append(Permit permit, byte[] record) {
    if (!acquireLock()) {
      throw HttpProblem.overloaded("too many records wait to be appended");
    }
    try {
      for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
        long id = nextNumber(permit);
        if (put(permit, id, record) instanceof KvAnswer.Written written) {
          ObjectNode json = JsonBody.object().put("success", true).put("entryId", id);
          json.put("leader", calls.leaderOf(written.group()));
          return WebResponse.json(200, json).meta(calls.responseMeta(written));
        }
        skipRecordsAfter(permit, id);
      }
    } finally {
      lock.unlock();
    }
    throw HttpProblem.overloaded(
        "the next " + MAX_ATTEMPTS + " records were written by others; try again");
  }

  /**
   * Advances the counter past the consecutive records that follow an existing one, using
   * exponential search. Data in storage format 1 has records but no counter.
   */
  private void skipRecordsAfter(Permit permit, long existingId) {
    long last = existingId;
    long step = 1;
    for (; step < MAX_STEP && exists(permit, last + step); step *= 2) {
      last += step;
    }
    for (step /= 2; step > 0; step /= 2) {
      last += exists(permit, last + step) ? step : 0;
    }
    if (last > existingId) {
      // The bounds reject this if another balancer moved the counter. The next attempt rechecks.
      add(permit, last - existingId, last, last);
    }
  }

  private boolean exists(Permit permit, long id) {
    KvRequest read = KvRequest.Read.ofValue(key(id), 0, Consistency.LINEARIZABLE);
    return calls.execute(permit, read, CallOptions.DEFAULT) instanceof KvAnswer.Found;
  }

  private boolean acquireLock() {
    try {
      return lock.tryLock(MAX_WAIT_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  private long nextNumber(Permit permit) {
    KvAnswer answer = add(permit, 1, 1, Long.MAX_VALUE);
    if (answer instanceof KvAnswer.Written added) {
      return added.result().getNumber();
    }
    throw calls.problem(answer);
  }

  private KvAnswer put(Permit permit, long id, byte[] record) {
    Command.Builder put = Command.newBuilder();
    put.getPutBuilder()
        .setKey(ByteString.copyFrom(key(id)))
        .setValue(UnsafeByteOperations.unsafeWrap(record))
        .setCondition(Conditions.ABSENT);
    try {
      return calls.execute(permit, new KvRequest.Write(put), CallOptions.DEFAULT);
    } catch (HttpProblem e) {
      if (e.outcome() == OutcomeCode.NOT_APPLIED) {
        releaseNumber(permit, id);
      }
      throw e;
    }
  }

  /** Releases a number, unless a later one has been allocated. */
  private void releaseNumber(Permit permit, long id) {
    try {
      add(permit, -1, id - 1, id - 1);
    } catch (HttpProblem e) {
      LOG.info("event=record-number-unused number={} reason={}", id, e.getMessage());
    }
  }

  /** Adds {@code delta} to the counter, unless the result would be outside the bounds. */
  private KvAnswer add(Permit permit, long delta, long min, long max) {
    Command.Builder add = Command.newBuilder();
    add.getAddBuilder()
        .setKey(ByteString.copyFrom(COUNTER_KEY))
        .setDelta(delta)
        .setMin(min)
        .setMax(max);
    return calls.execute(permit, new KvRequest.Write(add), CallOptions.DEFAULT);
  }

  private static byte[] key(long id) {
    return ("records/" + String.format(Locale.ROOT, "%020d", id))
        .getBytes(StandardCharsets.US_ASCII);
  }
}
