package dev.flotilla.balancer.etcd;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.flotilla.balancer.admission.Permit;
import dev.flotilla.balancer.admission.TrackedOperation;
import dev.flotilla.balancer.etcd.MethodTable.UnaryHandler;
import dev.flotilla.balancer.load.CallerProtocol;
import dev.flotilla.balancer.load.OperationOutcome;
import dev.flotilla.common.operation.KeyRangeAccess;
import dev.flotilla.proto.etcd.v3.CampaignRequest;
import dev.flotilla.proto.etcd.v3.CompactionRequest;
import dev.flotilla.proto.etcd.v3.LeaderRequest;
import dev.flotilla.proto.etcd.v3.LeaseGrantRequest;
import dev.flotilla.proto.etcd.v3.LeaseRevokeRequest;
import dev.flotilla.proto.etcd.v3.LockRequest;
import dev.flotilla.proto.etcd.v3.ProclaimRequest;
import dev.flotilla.proto.etcd.v3.ResignRequest;
import dev.flotilla.proto.etcd.v3.UnlockRequest;
import dev.flotilla.proto.mvcc.v1.DeleteRangeRequest;
import dev.flotilla.proto.mvcc.v1.PutRequest;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.proto.mvcc.v1.TxnRequest;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Records etcd calls for the load statistics and the slow log. Each call counts as one operation,
 * regardless of how many requests it sends to the group.
 */
final class EtcdCallRecorder {
  private static final Set<Status.Code> SERVER_FAULTS =
      EnumSet.of(
          Status.Code.UNAVAILABLE,
          Status.Code.DEADLINE_EXCEEDED,
          Status.Code.RESOURCE_EXHAUSTED,
          Status.Code.INTERNAL);

  /** The keys that a request refers to, and whether it writes. */
  private record KeyAccess(List<ByteString> keys, boolean writes) {
    static KeyAccess reading(ByteString key) {
      return new KeyAccess(List.of(key), /* writes= */ false);
    }

    static KeyAccess writing(ByteString key) {
      return new KeyAccess(List.of(key), /* writes= */ true);
    }
  }

  private final int group;

  EtcdCallRecorder(int group) {
    this.group = group;
  }

  <Q, A> UnaryHandler<Q, A> instrument(MethodDescriptor<Q, A> method, UnaryHandler<Q, A> handler) {
    String name = nameOf(method);
    return (request, call) -> {
      TrackedOperation operation = begin(name, request, call.permit());
      return handler
          .handle(request, call.withOperation(operation))
          .whenComplete((answer, error) -> {
            if (error == null) {
              operation.end(OperationOutcome.OK, "", sizeOf(answer));
            } else {
              Status.Code code = EtcdErrors.statusOf(error).getCode();
              // A rejection by admission control counts as the client's fault.
              boolean isServerFault =
                  SERVER_FAULTS.contains(code) && !call.permit().wasLastRefused();
              operation.end(
                  isServerFault ? OperationOutcome.FAILED : OperationOutcome.REJECTED,
                  code.name(),
                  0);
            }
          });
    };
  }

  /** Records a call at once, without its duration, which suits calls that mostly wait. */
  void count(MethodDescriptor<?, ?> method, Object request, Permit permit) {
    begin(nameOf(method), request, permit).end(OperationOutcome.OK, "", 0);
  }

  /** Returns the method's name in snake case, such as {@code delete_range}. */
  private static String nameOf(MethodDescriptor<?, ?> method) {
    return String.valueOf(method.getBareMethodName())
        .replaceAll("(?<=[a-z])(?=[A-Z])", "_")
        .toLowerCase(Locale.ROOT);
  }

  private TrackedOperation begin(String name, Object request, Permit permit) {
    KeyAccess access = keyAccessOf(request);
    return permit
        .beginOperation(CallerProtocol.ETCD, name, access.writes)
        .withKeys(group, access.keys, sizeOf(request));
  }

  private static long sizeOf(@Nullable Object message) {
    return message instanceof MessageLite sized ? sized.getSerializedSize() : 0;
  }

  private static KeyAccess keyAccessOf(Object request) {
    return switch (request) {
      case RangeRequest range -> KeyAccess.reading(range.getKey());
      case PutRequest put -> KeyAccess.writing(put.getKey());
      case DeleteRangeRequest delete -> KeyAccess.writing(delete.getKey());
      case TxnRequest txn -> {
        List<KeyRangeAccess> uses = TrackedOperation.usesOf(txn);
        yield new KeyAccess(
            TrackedOperation.distinctKeys(uses), uses.stream().anyMatch(KeyRangeAccess::writes));
      }
      case LockRequest lock -> KeyAccess.writing(lock.getName());
      case UnlockRequest unlock -> KeyAccess.writing(unlock.getKey());
      case CampaignRequest campaign -> KeyAccess.writing(campaign.getName());
      case ProclaimRequest proclaim -> KeyAccess.writing(proclaim.getLeader().getKey());
      case ResignRequest resign -> KeyAccess.writing(resign.getLeader().getKey());
      case LeaderRequest leader -> KeyAccess.reading(leader.getName());
      case LeaseGrantRequest _, LeaseRevokeRequest _, CompactionRequest _ ->
          new KeyAccess(List.of(), /* writes= */ true);
      default -> new KeyAccess(List.of(), /* writes= */ false);
    };
  }
}
