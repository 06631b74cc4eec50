package dev.flotilla.client.routing.request;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.client.routing.CallOptions.CallerIdentity;
import dev.flotilla.client.routing.request.KvRequest.Consistency;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.CommandResult;
import dev.flotilla.proto.mvcc.v1.QueryResult;
import dev.flotilla.proto.mvcc.v1.Status;
import java.nio.ByteBuffer;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Routes and encodes a request to an etcd keyspace at a feature level, and decodes the response.
 */
public record KeyspaceRequest(MvccRequest request, int level) implements GroupRequest<MvccAnswer> {
  @Override
  public int group(SlotTable slots) {
    return request.group();
  }

  @Override
  public Op op() {
    return switch (request) {
      case MvccRequest.Execute unused -> Op.MVCC_COMMAND;
      case MvccRequest.Read read -> read.minIndex() > 0 ? Op.MVCC_WATCH : Op.MVCC_QUERY;
    };
  }

  @Override
  public boolean largeAnswer() {
    return request instanceof MvccRequest.Read read && read.large();
  }

  @Override
  public int bytes() {
    return switch (request) {
      case MvccRequest.Execute execute -> execute.command().getSerializedSize();
      case MvccRequest.Read read -> read.query().getSerializedSize();
    };
  }

  @Override
  public Consistency consistency() {
    return request instanceof MvccRequest.Read read ? read.consistency() : Consistency.LINEARIZABLE;
  }

  @Override
  public long minIndex() {
    return request instanceof MvccRequest.Read read ? read.minIndex() : 0;
  }

  /**
   * Returns true for stale reads except the long polls of watches ({@code minIndex > 0}), which
   * should see a change as soon as the leader has it.
   */
  @Override
  public boolean prefersNearReplica() {
    return request instanceof MvccRequest.Read read
        && read.consistency() == Consistency.STALE
        && read.minIndex() == 0
        && (read.query().hasRange() || read.query().hasTxn());
  }

  @Override
  public ByteString encode(@Nullable CallerIdentity identity) {
    return switch (request) {
      case MvccRequest.Execute execute -> {
        if (identity == null) {
          throw new IllegalArgumentException("a command without an identity could not be retried");
        }
        Command.Builder command = execute.command().toBuilder();
        // Replicas take the level from the command rather than from the cluster, so that an
        // entry logged before an upgrade has the same result when it is replayed afterwards.
        command.setLevel(level);
        if (command.hasGrantLease() && command.getGrantLease().getId() == 0) {
          command.getGrantLeaseBuilder().setId(leaseId(identity));
        }
        yield command
            .setClientIdHigh(identity.clientHigh())
            .setClientIdLow(identity.clientLow())
            .setSeq(identity.seq())
            .setAckedBelow(identity.ackedBelow())
            .build()
            .toByteString();
      }
      case MvccRequest.Read read -> read.query().toByteString();
    };
  }

  /**
   * Derives a positive etcd lease id from the command's identity, so that every retry gets the same
   * one. Client ids are random, so the lease id collides with no existing one, even if leases were
   * imported from another cluster. Hashing keeps the client id secret.
   */
  private static long leaseId(CallerIdentity identity) {
    ByteBuffer command =
        ByteBuffer.allocate(3 * Long.BYTES)
            .putLong(identity.clientHigh())
            .putLong(identity.clientLow())
            .putLong(identity.seq());
    UUID hash = UUID.nameUUIDFromBytes(command.array());
    return Math.max(1, (hash.getMostSignificantBits() ^ hash.getLeastSignificantBits()) >>> 1);
  }

  @Override
  public MvccAnswer decode(int group, Reply reply) throws InvalidProtocolBufferException {
    long term = reply.getTerm();
    return switch (request) {
      case MvccRequest.Read unused ->
          new MvccAnswer.Read(
              group, term, reply.getIndex(), QueryResult.parseFrom(reply.getResult()));
      case MvccRequest.Execute unused -> {
        CommandResult result = CommandResult.parseFrom(reply.getResult());
        yield result.getStatus() == Status.STATUS_SESSION_EXPIRED
            ? SlotRequest.sessionExpired(group, term)
            : new MvccAnswer.Executed(group, term, reply.getIndex(), result);
      }
    };
  }

  @Override
  public MvccAnswer failed(KvAnswer.Failed failure) {
    return failure;
  }
}
