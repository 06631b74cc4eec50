package dev.flotilla.system.soak;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.etcd.v3.KVGrpc;
import dev.flotilla.proto.mvcc.v1.PutRequest;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.system.cluster.SuiteSecurity;
import dev.flotilla.system.cluster.SuiteSecurity.Party;
import io.grpc.ManagedChannel;
import java.time.Duration;
import java.util.Optional;

/** A connection to the etcd port. */
record EtcdConnection(ManagedChannel channel) implements AutoCloseable {
  static final Duration TIMEOUT = Duration.ofSeconds(25);

  private static final long NO_LEASE = 0;

  static EtcdConnection open(String address) {
    return new EtcdConnection(SuiteSecurity.channel(address, Party.USER));
  }

  KVGrpc.KVBlockingStub kv() {
    return KVGrpc.newBlockingStub(channel).withDeadlineAfter(TIMEOUT);
  }

  void put(String key, String value) {
    put(key, value, NO_LEASE);
  }

  void put(String key, String value, long lease) {
    kv().put(
            PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(ByteString.copyFromUtf8(value))
                .setLease(lease)
                .build());
  }

  Optional<String> get(String key) {
    RangeRequest request = RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build();
    return kv().range(request).getKvsList().stream()
        .findFirst()
        .map(found -> found.getValue().toStringUtf8());
  }

  @Override
  public void close() {
    channel.shutdownNow();
  }
}
