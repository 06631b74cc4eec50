package dev.flotilla.bench.protocol;

import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;
import dev.flotilla.bench.driver.CallbackDriver;
import dev.flotilla.bench.driver.CheckedAnswer;
import dev.flotilla.bench.driver.Driver;
import dev.flotilla.bench.driver.LoadOperation;
import dev.flotilla.bench.driver.OperationFailure.Effect;
import dev.flotilla.proto.etcd.v3.KVGrpc;
import dev.flotilla.proto.mvcc.v1.Compare;
import dev.flotilla.proto.mvcc.v1.PutRequest;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.proto.mvcc.v1.RangeResponse;
import dev.flotilla.proto.mvcc.v1.RequestOp;
import dev.flotilla.proto.mvcc.v1.ResponseHeader;
import dev.flotilla.proto.mvcc.v1.TxnRequest;
import dev.flotilla.proto.mvcc.v1.TxnResponse;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * The load generator's gRPC client for etcd's KV service. Each simulated connection always uses the
 * same channel. Results report the Raft group as 0 (unknown).
 */
public record EtcdClient(List<ManagedChannel> channels, Duration timeout)
    implements CallbackDriver.Client {

  /**
   * Returns a factory of drivers, each of which runs the simulated connections of one load thread.
   *
   * @param separate whether each simulated connection gets a dedicated channel, and so a dedicated
   *     TCP connection
   */
  public static Driver.Factory drivers(
      InetSocketAddress server, boolean separate, Duration timeout) {
    return count ->
        new CallbackDriver(count, new EtcdClient(channels(server, separate ? count : 1), timeout));
  }

  /** Opens channels whose callbacks run on the event loop, and so must not block. */
  public static List<ManagedChannel> channels(InetSocketAddress server, int count) {
    return IntStream.range(0, count)
        .<ManagedChannel>mapToObj(
            _ -> NettyChannelBuilder.forAddress(server).usePlaintext().directExecutor().build())
        .toList();
  }

  @Override
  public void call(int connection, LoadOperation operation, Consumer<CheckedAnswer> callback) {
    KVGrpc.KVFutureStub stub =
        KVGrpc.newFutureStub(channels.get(connection % channels.size())).withDeadlineAfter(timeout);
    ByteString key = ByteString.copyFrom(operation.key());
    switch (operation) {
      case LoadOperation.Set set ->
          completeWhenDone(
              stub.put(put(key, set.value())), put -> checkWrite(put.getHeader()), callback);
      case LoadOperation.SetIf set ->
          completeWhenDone(stub.txn(putIf(key, set)), EtcdClient::checkTransaction, callback);
      case LoadOperation.Get get ->
          completeWhenDone(
              stub.range(RangeRequest.newBuilder().setKey(key).build()),
              response -> check(get, response),
              callback);
      case LoadOperation.TwoKeyTransaction _,
          LoadOperation.AccountTransfer _,
          LoadOperation.Pipeline _ ->
          throw new IllegalArgumentException("this driver sends no transactions or pipelines");
      case LoadOperation.Scan scan ->
          completeWhenDone(
              stub.range(range(key, scan)), response -> check(scan, response), callback);
    }
  }

  private static PutRequest put(ByteString key, byte[] value) {
    return PutRequest.newBuilder().setKey(key).setValue(ByteString.copyFrom(value)).build();
  }

  private static TxnRequest putIf(ByteString key, LoadOperation.SetIf set) {
    return TxnRequest.newBuilder()
        .addCompare(
            Compare.newBuilder()
                .setTarget(Compare.CompareTarget.MOD)
                .setKey(key)
                .setModRevision(set.revision()))
        .addSuccess(RequestOp.newBuilder().setRequestPut(put(key, set.value())))
        .build();
  }

  private static RangeRequest range(ByteString prefix, LoadOperation.Scan scan) {
    byte[] end = scan.key().clone();
    end[end.length - 1]++; // cannot overflow: UTF-8 text has no 0xFF byte
    return RangeRequest.newBuilder()
        .setKey(scan.cursor().isEmpty() ? prefix : ByteString.copyFromUtf8(scan.cursor()))
        .setRangeEnd(ByteString.copyFrom(end))
        .setLimit(scan.limit())
        .setKeysOnly(true)
        .build();
  }

  private static <T> void completeWhenDone(
      ListenableFuture<T> response,
      Function<T, CheckedAnswer> check,
      Consumer<CheckedAnswer> callback) {
    response.addListener(
        () ->
            callback.accept(
                response.state() == Future.State.SUCCESS
                    ? check.apply(response.resultNow())
                    : failed(Status.fromThrowable(response.exceptionNow()))),
        Runnable::run);
  }

  private static CheckedAnswer failed(Status status) {
    return CheckedAnswer.failed(status.getCode().name(), Effect.UNKNOWN, status.toString());
  }

  /** Validates a write's response, which must carry the store's new revision. */
  private static CheckedAnswer checkWrite(ResponseHeader header) {
    return header.getRevision() > 0
        ? CheckedAnswer.succeeded(0, header.getRevision())
        : CheckedAnswer.mismatch("an answer without a revision");
  }

  private static CheckedAnswer checkTransaction(TxnResponse response) {
    return response.getSucceeded()
        ? checkWrite(response.getHeader())
        : CheckedAnswer.conflict("another revision");
  }

  private static CheckedAnswer check(LoadOperation.Get get, RangeResponse response) {
    return response.getKvsCount() == 1
        ? CheckedAnswer.ofValue(
            get,
            response.getKvs(0).getValue().toByteArray(),
            0,
            response.getKvs(0).getModRevision())
        : CheckedAnswer.mismatch(response.getKvsCount() + " values");
  }

  private static CheckedAnswer check(LoadOperation.Scan scan, RangeResponse response) {
    int count = response.getKvsCount();
    if (count > scan.limit() || response.getMore() && count < scan.limit()) {
      return CheckedAnswer.mismatch(count + " keys");
    }
    // The cursor is the smallest key after the last one returned.
    String cursor =
        response.getMore() ? response.getKvs(count - 1).getKey().toStringUtf8() + '\0' : null;
    // A successful scan has a cursor, but no group, revision or failure.
    return new CheckedAnswer(0, 0, cursor, null);
  }

  @Override
  public void close() {
    channels.forEach(ManagedChannel::shutdownNow);
  }
}
