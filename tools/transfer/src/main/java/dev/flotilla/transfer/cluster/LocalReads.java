package dev.flotilla.transfer.cluster;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Read;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.proto.kv.v1.StoredPart;
import dev.flotilla.proto.kv.v1.ValueType;
import java.util.List;
import java.util.function.Function;
import java.util.function.LongFunction;

/**
 * Serves reads of a Redis collection from local data, with the responses that a running group would
 * give. The group id and Raft term of each response are 0.
 */
public final class LocalReads {
  private LocalReads() {}

  /** Returns the read in a request, which must be a transaction with one operation. */
  public static Command operationOf(KvRequest request) {
    return ((KvRequest.Txn) request).ops().getFirst();
  }

  /** Returns a stand-in for a cluster that has one key with this value. */
  public static Function<KvRequest, KvAnswer> of(
      ValueType type, ByteString root, LongFunction<ByteString> parts) {
    return request -> response(operationOf(request).getRead(), type, root, parts);
  }

  /**
   * Builds the response to a read. Enforces the cluster's response size limit, so that the reader
   * requests fewer parts at a time if they are large.
   */
  private static KvAnswer response(
      Read read, ValueType type, ByteString root, LongFunction<ByteString> parts) {
    CommandResult.Builder result =
        CommandResult.newBuilder().setStatus(Status.STATUS_OK).setType(type).setValue(root);
    long bytes = 0;
    for (long number : read.getPartsList()) {
      if (bytes > TxnLimits.MAX_BYTES) {
        return KvAnswer.Failed.notApplied(
            0, 0, KvAnswer.FailureCode.TOO_LARGE, "the parts are too large");
      }
      ByteString content = parts.apply(number);
      bytes += content.size();
      result.addParts(StoredPart.newBuilder().setNumber(number).setContent(content));
    }
    return new KvAnswer.Committed(0, 0, List.of(result.build()));
  }

  public static KvAnswer response(Status status) {
    return new KvAnswer.Committed(
        0, 0, List.of(CommandResult.newBuilder().setStatus(status).build()));
  }
}
