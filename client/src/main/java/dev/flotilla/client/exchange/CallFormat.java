package dev.flotilla.client.exchange;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.KvRequest.Consistency;
import dev.flotilla.client.routing.request.MvccRequest;
import dev.flotilla.common.operation.Conditions;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.proto.client.v1.ReadConsistency;
import dev.flotilla.proto.exchange.v1.Call;
import dev.flotilla.proto.exchange.v1.KeyRange;
import dev.flotilla.proto.exchange.v1.KeyspaceCommand;
import dev.flotilla.proto.exchange.v1.KeyspaceQuery;
import dev.flotilla.proto.exchange.v1.PinCall;
import dev.flotilla.proto.exchange.v1.ReadPinCall;
import dev.flotilla.proto.exchange.v1.ScanKeys;
import dev.flotilla.proto.exchange.v1.TxnOperations;
import dev.flotilla.proto.kv.v1.Add;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Condition;
import dev.flotilla.proto.kv.v1.Delete;
import dev.flotilla.proto.kv.v1.Pin;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.kv.v1.Touch;
import java.util.ArrayList;
import java.util.List;

/**
 * The codec for the calls of {@code POST /v1/exchange}, the Java client's protocol with balancers.
 * The client encodes each request as a call, and the balancer decodes and sanitizes it.
 */
public final class CallFormat {
  public static final String PATH = "/v1/exchange";
  public static final String CONTENT_TYPE = "application/x-protobuf";

  /** The maximum number of calls in one HTTP request. */
  public static final int MAX_CALLS = 128;

  /** The size of the largest transaction that a cluster can allow, plus encoding overhead. */
  public static final int MAX_BODY_BYTES = 5 << 20;

  private static final int MAX_SCAN_KEYS = 1_000;
  private static final UnknownFieldSet NO_FIELDS = UnknownFieldSet.getDefaultInstance();

  private CallFormat() {}

  static Call.Builder encode(KvRequest request) {
    Call.Builder call = Call.newBuilder();
    return switch (request) {
      case KvRequest.Write write -> {
        if (!write.operation().isSingleKey()) {
          throw unsupported(request);
        }
        yield call.setWrite(write.message());
      }
      case KvRequest.Read read ->
          switch (read.operation()) {
            case GET -> call.setGet(read.key()).setConsistency(consistency(read.consistency()));
            default -> throw unsupported(request);
          };
      // A scan that names slots returns their keys slot by slot instead of in key order. knowsTypes
      // declares that this client handles Redis collections as well as strings.
      case KvRequest.Scan scan ->
          call.setScan(
              (scan.slots() == null
                      ? ScanKeys.newBuilder()
                      : ScanKeys.newBuilder().setSlots(scan.slots()))
                  .setRange(range(scan.range()))
                  .setLimit(scan.limit())
                  .setWithValues(scan.maxValueBytes() > 0)
                  .setNamesOnly(scan.namesOnly())
                  .setKnowsTypes(true));
      case KvRequest.Txn txn -> call.setTxn(encodeOps(txn.ops()));
      case KvRequest.Pinning pinning ->
          call.setPin(PinCall.newBuilder().setGroup(pinning.group()).setPin(pinning.pin()));
      case KvRequest.PinnedRead read ->
          call.setReadPin(
              ReadPinCall.newBuilder()
                  .setGroup(read.group())
                  .setMember(read.member())
                  .setRead(read.read()));
      case KvRequest.RevisionRaise raise -> call.setRaiseRevisions(raise.raise());
      // The protocol has no calls for the remaining requests.
      case KvRequest.WriteProbe unused -> throw unsupported(request);
      case KvRequest.ExpiredFieldKeys unused -> throw unsupported(request);
      case KvRequest.Count unused -> throw unsupported(request);
      case KvRequest.Sizes unused -> throw unsupported(request);
    };
  }

  private static TxnOperations.Builder encodeOps(List<Command> ops) {
    TxnOperations.Builder txn = TxnOperations.newBuilder();
    for (Command op : ops) {
      if (op.getPut().getUnixTime()) {
        txn.addUnixTimePuts(txn.getOpsCount()).addOps(withUnixTime(op, false));
      } else {
        txn.addOps(op);
      }
    }
    return txn;
  }

  private static List<Command> decodeOps(TxnOperations txn) {
    List<Command> ops = new ArrayList<>(txn.getOpsList());
    for (int index : txn.getUnixTimePutsList()) {
      if (index < 0 || index >= ops.size() || !ops.get(index).hasPut()) {
        throw new IllegalArgumentException("operation " + index + " is not a put");
      }
      ops.set(index, withUnixTime(ops.get(index), true));
    }
    return ops;
  }

  private static Command withUnixTime(Command op, boolean unixTime) {
    return op.toBuilder().setPut(op.getPut().toBuilder().setUnixTime(unixTime)).build();
  }

  private static IllegalArgumentException unsupported(KvRequest request) {
    return new IllegalArgumentException("an exchange has no " + request.op().text());
  }

  /** Encodes a request to a keyspace (an etcd-compatible MVCC store in one Raft group). */
  static Call.Builder encode(MvccRequest request) {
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
   * Decodes a call for sharded keys. Unknown fields are stripped from a write, because admission
   * control cannot check them, and replicas of different versions would interpret them differently.
   *
   * @throws IllegalArgumentException when the call is of another kind, or a number is out of range
   */
  public static KvRequest decode(Call call) {
    return switch (call.getOpCase()) {
      case PUT -> new KvRequest.Write(Command.newBuilder().setPut(sanitize(call.getPut())));
      case DELETE ->
          new KvRequest.Write(Command.newBuilder().setDelete(sanitize(call.getDelete())));
      case ADD -> new KvRequest.Write(Command.newBuilder().setAdd(sanitize(call.getAdd())));
      case TOUCH -> new KvRequest.Write(Command.newBuilder().setTouch(sanitize(call.getTouch())));
      case WRITE -> new KvRequest.Write(sanitize(call.getWrite()));
      case TXN -> transaction(decodeOps(call.getTxn()));
      case GET ->
          KvRequest.Read.ofValue(
              call.getGet().toByteArray(), KvRequest.SMALL_RESPONSE_BYTES, consistency(call));
      case PIN -> {
        Pin pin = call.getPin().getPin();
        yield new KvRequest.Pinning(
            call.getPin().getGroup(),
            Pin.newBuilder()
                .setKind(pin.getKind())
                .setId(pin.getId())
                .setPrefix(pin.getPrefix())
                .build());
      }
      case READ_PIN -> {
        ReadPinCall read = call.getReadPin();
        yield new KvRequest.PinnedRead(read.getGroup(), read.getMember(), read.getRead());
      }
      case RAISE_REVISIONS ->
          new KvRequest.RevisionRaise(
              call.getRaiseRevisions().toBuilder().setUnknownFields(NO_FIELDS).build());
      case SCAN -> {
        ScanKeys scan = call.getScan();
        if (scan.hasSlots()) {
          yield KvRequest.Scan.ofSlots(keys(scan.getRange()), scan.getSlots());
        }
        if (scan.getLimit() < 1 || scan.getLimit() > MAX_SCAN_KEYS) {
          throw new IllegalArgumentException("a page has 1 to " + MAX_SCAN_KEYS + " keys");
        }
        yield scan.getNamesOnly()
            ? KvRequest.Scan.names(keys(scan.getRange()), scan.getLimit())
            : new KvRequest.Scan(keys(scan.getRange()), scan.getLimit(), scan.getWithValues());
      }
      default -> throw new IllegalArgumentException("this balancer does not know the operation");
    };
  }

  /** Thrown for a transaction that cannot be decoded because of one operation. */
  public static final class MalformedOperation extends IllegalArgumentException {
    private static final long serialVersionUID = 1;

    public final int index;

    MalformedOperation(int index, IllegalArgumentException cause) {
      super(cause.getMessage(), cause);
      this.index = index;
    }
  }

  private static KvRequest.Txn transaction(List<Command> sent) {
    List<Command> ops = new ArrayList<>();
    for (Command op : sent) {
      try {
        if (hasUnknownFields(op)) {
          throw new IllegalArgumentException("it has a field that this balancer does not know");
        }
        ops.add(sanitize(op));
      } catch (IllegalArgumentException e) {
        throw new MalformedOperation(ops.size(), e);
      }
    }
    return new KvRequest.Txn(ops);
  }

  private static boolean hasUnknownFields(Object value) {
    if (value instanceof Command op && op.hasPut() && op.getPut().getEditsCount() == 0) {
      // A fast path for puts without edits: an import sends millions, and the generic traversal
      // uses reflection.
      return !op.getUnknownFields().isEmpty()
          || !op.getPut().getUnknownFields().isEmpty()
          || !op.getPut().getCondition().getUnknownFields().isEmpty();
    }
    if (value instanceof List<?> repeated) {
      return repeated.stream().anyMatch(CallFormat::hasUnknownFields);
    }
    return value instanceof Message message
        && (!message.getUnknownFields().isEmpty()
            || message.getAllFields().values().stream().anyMatch(CallFormat::hasUnknownFields));
  }

  private static Command sanitize(Command op) {
    Command.Builder known = Command.newBuilder();
    switch (op.getOpCase()) {
      case PUT -> known.setPut(sanitize(op.getPut()));
      case DELETE -> known.setDelete(sanitize(op.getDelete()));
      case ADD -> known.setAdd(sanitize(op.getAdd()));
      case TOUCH -> known.setTouch(sanitize(op.getTouch()));
      case CHECK -> known.setCheck(op.getCheck());
      case READ -> known.setRead(op.getRead());
      default -> throw new IllegalArgumentException("it is not an operation on one key");
    }
    return known.build();
  }

  private static Put.Builder sanitize(Put put) {
    requireNotNegative(put.getTtlMillis());
    requireNotNegative(put.getRestoredRevision());
    Put.Builder known = put.toBuilder().setUnknownFields(NO_FIELDS);
    // An empty condition would waste space in the log.
    Condition condition = sanitize(put.getCondition());
    return condition.getTestCase() == Condition.TestCase.TEST_NOT_SET
        ? known.clearCondition()
        : known.setCondition(condition);
  }

  private static Delete.Builder sanitize(Delete delete) {
    return delete.toBuilder()
        .setUnknownFields(NO_FIELDS)
        .setCondition(sanitize(delete.getCondition()));
  }

  /**
   * Sets the minimum and maximum of a counter increment explicitly, as balancers of all releases
   * do. A group recognises a retry by comparing fields, so a retry through another balancer must
   * have the same fields set.
   */
  private static Add.Builder sanitize(Add add) {
    requireNotNegative(add.getTtlMillis());
    Add.Builder known =
        add.toBuilder()
            .setUnknownFields(NO_FIELDS)
            .setMin(add.hasMin() ? add.getMin() : Long.MIN_VALUE)
            .setMax(add.hasMax() ? add.getMax() : Long.MAX_VALUE);
    return add.hasCondition() ? known.setCondition(sanitize(add.getCondition())) : known;
  }

  /** Sanitizes a touch, which changes only a key's TTL. */
  private static Touch.Builder sanitize(Touch touch) {
    requireNotNegative(touch.getTtlMillis());
    return touch.toBuilder()
        .setUnknownFields(NO_FIELDS)
        .setCondition(sanitize(touch.getCondition()));
  }

  /**
   * Normalises a condition. A call may set {@code absent} or {@code present} to false, which means
   * the same as true. A group would reject false, so it is replaced.
   */
  private static Condition sanitize(Condition condition) {
    if (condition.getAbsentSince() != 0) {
      throw new IllegalArgumentException("only the Redis port may test the mark of an absent key");
    }
    return switch (condition.getTestCase()) {
      case REVISION_IS -> Conditions.revisionIs(condition.getRevisionIs());
      case CHANGE_REVISION_IS -> Conditions.changeRevisionIs(condition.getChangeRevisionIs());
      case ABSENT -> Conditions.ABSENT;
      case PRESENT -> Conditions.PRESENT;
      case TEST_NOT_SET -> Conditions.NONE;
    };
  }

  private static void requireNotNegative(long number) {
    if (number < 0) {
      throw new IllegalArgumentException("a time to live or a revision is out of range");
    }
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
}
