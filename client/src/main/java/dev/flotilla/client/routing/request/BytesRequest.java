package dev.flotilla.client.routing.request;

import com.google.protobuf.ByteString;
import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.client.routing.CallOptions.CallerIdentity;
import dev.flotilla.client.routing.request.KvRequest.Consistency;
import dev.flotilla.common.task.BackgroundKind;
import dev.flotilla.proto.client.v1.Reply;
import org.jspecify.annotations.Nullable;

/** Adapts a {@link RawRequest} to the router. The request's and response's bytes pass unchanged. */
public record BytesRequest(RawRequest request) implements GroupRequest<RawAnswer> {
  @Override
  public int group(SlotTable slots) {
    return request.group();
  }

  @Override
  public Op op() {
    return request instanceof RawRequest.Command ? Op.RAW_COMMAND : Op.RAW_QUERY;
  }

  @Override
  public @Nullable BackgroundKind background() {
    return request.background();
  }

  @Override
  public boolean largeAnswer() {
    return request instanceof RawRequest.Query query && query.large();
  }

  @Override
  public int bytes() {
    return request.body().size();
  }

  @Override
  public Consistency consistency() {
    return request instanceof RawRequest.Query query
        ? query.consistency()
        : Consistency.LINEARIZABLE;
  }

  @Override
  public ByteString encode(@Nullable CallerIdentity identity) {
    return request.body();
  }

  @Override
  public RawAnswer decode(int group, Reply reply) {
    return new RawAnswer.Answered(group, reply.getTerm(), reply.getIndex(), reply.getResult());
  }

  @Override
  public RawAnswer failed(KvAnswer.Failed failure) {
    return failure;
  }
}
