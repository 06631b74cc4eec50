package dev.flotilla.balancer.etcd;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.flotilla.balancer.etcd.MethodTable.UnaryHandler;
import dev.flotilla.balancer.gate.OpenOperation;
import dev.flotilla.balancer.gate.Permit;
import dev.flotilla.balancer.load.CallerProtocol;
import dev.flotilla.balancer.load.OperationOutcome;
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
import dev.flotilla.proto.operation.KeyUse;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Records etcd calls for the load statistics and the slow log. Each call counts as one operation,
 * regardless of how many requests to the group it needs.
 */
final class RecordedCalls {
  private static final Set<Status.Code> FAILURES =
      EnumSet.of(
          Status.Code.UNAVAILABLE,
          Status.Code.DEADLINE_EXCEEDED,
          Status.Code.RESOURCE_EXHAUSTED,
          Status.Code.INTERNAL);

  /** The keys that a request refers to, and whether it writes. */
  private record Subject(List<ByteString> keys, boolean writes) {
    static Subject reading(ByteString key) {
      return new Subject(List.of(key), false);
    }

    static Subject writing(ByteString key) {
      return new Subject(List.of(key), true);
    }
  }

  private final int group;

  RecordedCalls(int group) {
    this.group = group;
  }

  <Q, A> UnaryHandler<Q, A> recorded(MethodDescriptor<Q, A> method, UnaryHandler<Q, A> handler) {
    String name = nameOf(method);
    return (request, call) -> {
      OpenOperation open = begin(name, request, call.permit());
      return handler
          .answer(request, call.of(open))
          .whenComplete((answer, error) -> {
            if (error == null) {
              open.end(OperationOutcome.OK, "", sizeOf(answer));
            } else {
              Status.Code code = EtcdErrors.statusOf(error).getCode();
              boolean ofCluster = FAILURES.contains(code) && !call.permit().hasRefused();
              open.end(
                  ofCluster ? OperationOutcome.FAILED : OperationOutcome.REJECTED, code.name(), 0);
            }
          });
    };
  }

  /**
   * Records a call immediately, without its duration. This suits calls that mostly wait, such as
   * those for a lock.
   */
  void count(MethodDescriptor<?, ?> method, Object request, Permit permit) {
    begin(nameOf(method), request, permit).end(OperationOutcome.OK, "", 0);
  }

  /** Returns the method's name in snake case, such as {@code delete_range}. */
  private static String nameOf(MethodDescriptor<?, ?> method) {
    return String.valueOf(method.getBareMethodName())
        .replaceAll("(?<=[a-z])(?=[A-Z])", "_")
        .toLowerCase(Locale.ROOT);
  }

  private OpenOperation begin(String name, Object request, Permit permit) {
    Subject subject = subjectOf(request);
    return permit
        .begin(CallerProtocol.ETCD, name, subject.writes)
        .using(group, subject.keys, sizeOf(request));
  }

  private static long sizeOf(@Nullable Object message) {
    return message instanceof MessageLite sized ? sized.getSerializedSize() : 0;
  }

  private static Subject subjectOf(Object request) {
    return switch (request) {
      case RangeRequest range -> Subject.reading(range.getKey());
      case PutRequest put -> Subject.writing(put.getKey());
      case DeleteRangeRequest delete -> Subject.writing(delete.getKey());
      case TxnRequest txn -> {
        List<KeyUse> uses = OpenOperation.usesOf(txn);
        yield new Subject(OpenOperation.namesOf(uses), uses.stream().anyMatch(KeyUse::writes));
      }
      case LockRequest lock -> Subject.writing(lock.getName());
      case UnlockRequest unlock -> Subject.writing(unlock.getKey());
      case CampaignRequest campaign -> Subject.writing(campaign.getName());
      case ProclaimRequest proclaim -> Subject.writing(proclaim.getLeader().getKey());
      case ResignRequest resign -> Subject.writing(resign.getLeader().getKey());
      case LeaderRequest leader -> Subject.reading(leader.getName());
      case LeaseGrantRequest _, LeaseRevokeRequest _, CompactionRequest _ ->
          new Subject(List.of(), true);
      default -> new Subject(List.of(), false);
    };
  }
}
