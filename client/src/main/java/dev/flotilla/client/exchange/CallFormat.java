package dev.flotilla.client.exchange;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.client.routing.KvRequest;
import dev.flotilla.client.routing.KvRequest.Consistency;
import dev.flotilla.client.routing.KvRequest.Precondition;
import dev.flotilla.client.routing.MvccRequest;
import dev.flotilla.proto.client.v1.ReadConsistency;
import dev.flotilla.proto.exchange.v1.Call;
import dev.flotilla.proto.exchange.v1.KeyRange;
import dev.flotilla.proto.exchange.v1.KeyspaceCommand;
import dev.flotilla.proto.exchange.v1.KeyspaceQuery;
import dev.flotilla.proto.exchange.v1.ScanKeys;
import dev.flotilla.proto.kv.v1.Add;
import dev.flotilla.proto.kv.v1.Condition;
import dev.flotilla.proto.kv.v1.Delete;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.kv.v1.Touch;
import dev.flotilla.range.KeyInterval;

/** Requests as the calls of an exchange. The client writes them and the balancer reads them. */
public final class CallFormat {
  public static final String PATH = "/v1/exchange";
  public static final String CONTENT_TYPE = "application/x-protobuf";

  /** Calls in one HTTP request. */
  public static final int MAX_CALLS = 128;

  /** The largest value that a cluster can allow, with room for its key. */
  public static final int MAX_BODY_BYTES = 5 << 20;

  private static final int MAX_SCAN_KEYS = 1_000;

  private CallFormat() {}

  static Call.Builder call(KvRequest request) {
    Call.Builder call = Call.newBuilder();
    return switch (request) {
      case KvRequest.Put put ->
          call.setPut(
              Put.newBuilder()
                  .setKey(wrap(put.key()))
                  .setValue(wrap(put.value()))
                  .setCondition(condition(put.precondition()))
                  .setTtlMillis(put.ttlMillis())
                  .setRestoredRevision(put.restoredRevision()));
      case KvRequest.Delete delete ->
          call.setDelete(
              Delete.newBuilder()
                  .setKey(wrap(delete.key()))
                  .setCondition(condition(delete.precondition()))
                  .setReturnValue(delete.returnValue()));
      case KvRequest.Add add ->
          call.setAdd(
              Add.newBuilder()
                  .setKey(wrap(add.key()))
                  .setDelta(add.delta())
                  .setMin(add.min())
                  .setMax(add.max())
                  .setTtlMillis(add.ttlMillis()));
      case KvRequest.Touch touch ->
          call.setTouch(
              Touch.newBuilder()
                  .setKey(wrap(touch.key()))
                  .setCondition(condition(touch.precondition()))
                  .setTtlMillis(touch.ttlMillis())
                  .setReturnValue(touch.returnValue()));
      case KvRequest.Get get ->
          call.setGet(wrap(get.key())).setConsistency(consistency(get.consistency()));
      case KvRequest.Scan scan ->
          call.setScan(
              ScanKeys.newBuilder()
                  .setRange(range(scan.range()))
                  .setLimit(scan.limit())
                  .setWithValues(scan.maxValueBytes() > 0));
      case KvRequest.Probe probe ->
          throw new IllegalArgumentException("an exchange has no probes: " + probe);
    };
  }

  static Call.Builder call(MvccRequest request) {
    return switch (request) {
      case MvccRequest.Execute execute ->
          Call.newBuilder()
              .setKeyspaceCommand(
                  KeyspaceCommand.newBuilder()
                      .setGroup(execute.group())
                      .setCommand(execute.command()));
      case MvccRequest.Read read ->
          Call.newBuilder()
              .setConsistency(consistency(read.consistency()))
              .setKeyspaceQuery(
                  KeyspaceQuery.newBuilder()
                      .setGroup(read.group())
                      .setQuery(read.query())
                      .setMinIndex(read.minIndex()));
    };
  }

  /**
   * The request of a call for sharded keys.
   *
   * @throws IllegalArgumentException when it is another call, or a number is out of range
   */
  public static KvRequest request(Call call) {
    return switch (call.getOpCase()) {
      case PUT -> {
        Put put = call.getPut();
        yield new KvRequest.Put(
            put.getKey().toByteArray(),
            put.getValue().toByteArray(),
            precondition(put.getCondition()),
            notNegative(put.getTtlMillis()),
            notNegative(put.getRestoredRevision()));
      }
      case DELETE -> {
        Delete delete = call.getDelete();
        yield new KvRequest.Delete(
            delete.getKey().toByteArray(),
            precondition(delete.getCondition()),
            delete.getReturnValue());
      }
      case ADD -> {
        Add add = call.getAdd();
        yield new KvRequest.Add(
            add.getKey().toByteArray(),
            add.getDelta(),
            add.hasMin() ? add.getMin() : Long.MIN_VALUE,
            add.hasMax() ? add.getMax() : Long.MAX_VALUE,
            notNegative(add.getTtlMillis()));
      }
      case TOUCH -> {
        Touch touch = call.getTouch();
        yield new KvRequest.Touch(
            touch.getKey().toByteArray(),
            precondition(touch.getCondition()),
            notNegative(touch.getTtlMillis()),
            touch.getReturnValue());
      }
      case GET ->
          new KvRequest.Get(
              call.getGet().toByteArray(), KvRequest.Get.INLINE_BYTES, consistency(call));
      case SCAN -> {
        ScanKeys scan = call.getScan();
        if (scan.getLimit() < 1 || scan.getLimit() > MAX_SCAN_KEYS) {
          throw new IllegalArgumentException("a page has 1 to " + MAX_SCAN_KEYS + " keys");
        }
        yield new KvRequest.Scan(keys(scan.getRange()), scan.getLimit(), scan.getWithValues());
      }
      default -> throw new IllegalArgumentException("this balancer does not know the operation");
    };
  }

  private static long notNegative(long number) {
    if (number < 0) {
      throw new IllegalArgumentException("a time to live or a revision is out of range");
    }
    return number;
  }

  static KeyRange range(KeyInterval keys) {
    KeyRange.Builder range = KeyRange.newBuilder().setStart(keys.start());
    ByteString end = keys.end();
    return (end == null ? range : range.setEnd(end)).build();
  }

  public static KeyInterval keys(KeyRange range) {
    return new KeyInterval(range.getStart(), range.hasEnd() ? range.getEnd() : null);
  }

  public static Consistency consistency(Call call) {
    return switch (call.getConsistency()) {
      case READ_CONSISTENCY_LEASE -> Consistency.LEASE;
      case READ_CONSISTENCY_STALE -> Consistency.STALE;
      default -> Consistency.LINEARIZABLE;
    };
  }

  private static ReadConsistency consistency(Consistency consistency) {
    return switch (consistency) {
      case LINEARIZABLE -> ReadConsistency.READ_CONSISTENCY_LINEARIZABLE;
      case LEASE -> ReadConsistency.READ_CONSISTENCY_LEASE;
      case STALE -> ReadConsistency.READ_CONSISTENCY_STALE;
    };
  }

  private static Condition.Builder condition(Precondition precondition) {
    Condition.Builder condition = Condition.newBuilder();
    return switch (precondition) {
      case Precondition.None() -> condition;
      case Precondition.RevisionIs(long revision) -> condition.setRevisionIs(revision);
      case Precondition.Absent() -> condition.setAbsent(true);
      case Precondition.Present() -> condition.setPresent(true);
    };
  }

  private static Precondition precondition(Condition condition) {
    return switch (condition.getTestCase()) {
      case REVISION_IS -> new Precondition.RevisionIs(condition.getRevisionIs());
      case ABSENT -> Precondition.ABSENT;
      case PRESENT -> Precondition.PRESENT;
      case TEST_NOT_SET -> Precondition.NONE;
    };
  }

  private static ByteString wrap(byte[] bytes) {
    return UnsafeByteOperations.unsafeWrap(bytes);
  }
}
