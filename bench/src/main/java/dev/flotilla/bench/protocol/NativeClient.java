package dev.flotilla.bench.protocol;

import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.bench.driver.CallbackDriver;
import dev.flotilla.bench.driver.CheckedAnswer;
import dev.flotilla.bench.driver.LoadOperation;
import dev.flotilla.bench.driver.OperationFailure.Effect;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.NodeConnections;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.OutcomeCode;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.KvRequest.Consistency;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.common.operation.Conditions;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Put;
import java.util.List;
import java.util.function.Consumer;

/**
 * Sends benchmark operations directly to the nodes through the Java client's router, which forwards
 * each request to its group's leader. The simulated connections either share one router or have one
 * each. {@link CallbackDriver} adapts this class to a driver, the load generator's interface to a
 * database.
 */
final class NativeClient implements CallbackDriver.Client {

  /**
   * A router and its gRPC streams to the nodes. Each router appears to the nodes as a separate
   * client.
   */
  record RouterHandle(KvService database, NodeConnections streams) {}

  private final List<RouterHandle> routers;

  NativeClient(List<RouterHandle> routers) {
    this.routers = routers;
  }

  @Override
  public void call(int connection, LoadOperation operation, Consumer<CheckedAnswer> callback) {
    routers
        .get(connection % routers.size())
        .database()
        .execute(request(operation), CallOptions.DEFAULT)
        .thenAccept(result -> callback.accept(check(operation, result)));
  }

  private static KvRequest request(LoadOperation operation) {
    return switch (operation) {
      case LoadOperation.Set set -> write(put(set.key(), set.value()));
      case LoadOperation.SetIf set ->
          write(put(set.key(), set.value()).setCondition(Conditions.revisionIs(set.revision())));
      // The response may be as large as the expected value, or as the default size for small
      // values.
      case LoadOperation.Get get ->
          KvRequest.Read.ofValue(
              get.key(),
              Math.max(KvRequest.SMALL_RESPONSE_BYTES, get.expectedLength()),
              Consistency.LINEARIZABLE);
      case LoadOperation.TwoKeyTransaction _,
          LoadOperation.AccountTransfer _,
          LoadOperation.Pipeline _ ->
          throw new IllegalArgumentException("this driver sends no transactions or pipelines");
      case LoadOperation.Scan _ ->
          throw new IllegalArgumentException("a scan goes over all groups; streams go to one");
    };
  }

  private static Put.Builder put(byte[] key, byte[] value) {
    return Put.newBuilder()
        .setKey(UnsafeByteOperations.unsafeWrap(key))
        .setValue(UnsafeByteOperations.unsafeWrap(value));
  }

  private static KvRequest write(Put.Builder put) {
    return new KvRequest.Write(Command.newBuilder().setPut(put));
  }

  private static CheckedAnswer check(LoadOperation operation, KvAnswer response) {
    return switch (response) {
      case KvAnswer.Written written -> {
        long before = operation instanceof LoadOperation.SetIf set ? set.revision() : 0;
        yield written.revision() > before
            ? CheckedAnswer.succeeded(written.group(), written.revision())
            : CheckedAnswer.mismatch("revision " + written.revision() + " after " + before);
      }
      case KvAnswer.Found found when operation instanceof LoadOperation.Get get ->
          CheckedAnswer.ofValue(get, found.value().toByteArray(), found.group(), found.revision());
      case KvAnswer.ConditionFailed failed ->
          CheckedAnswer.conflict("the revision is " + failed.revision());
      case KvAnswer.Failed failed ->
          CheckedAnswer.failed(
              failed.code().name(),
              failed.outcome() == OutcomeCode.NOT_APPLIED ? Effect.NOT_APPLIED : Effect.UNKNOWN,
              failed.message());
      default -> CheckedAnswer.mismatch(response.toString());
    };
  }

  @Override
  public void close() {
    routers.forEach(router -> router.streams().close());
  }
}
