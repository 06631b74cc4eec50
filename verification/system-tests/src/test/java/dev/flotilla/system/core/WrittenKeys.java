package dev.flotilla.system.core;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.client.FlotillaClient;
import dev.flotilla.proto.etcd.v3.KVGrpc;
import dev.flotilla.proto.mvcc.v1.KeyValue;
import dev.flotilla.proto.mvcc.v1.PutRequest;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.system.cluster.SuiteSecurity;
import dev.flotilla.system.cluster.SuiteSecurity.Party;
import dev.flotilla.system.e2e.Ledger;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.time.Duration;
import org.awaitility.Awaitility;

/**
 * Keys that an HTTP, a Java and an etcd client write in one step. The same clients must read them
 * back after whatever the step does to the cluster.
 */
final class WrittenKeys implements AutoCloseable {
  private final String prefix;
  private final Ledger ledger;
  private final FlotillaClient java;
  private final ManagedChannel etcd;
  private final long javaRevision;
  private final long etcdRevision;

  /**
   * Writes one key with the Java client and one through the etcd API, and starts HTTP clients that
   * write until they are stopped.
   *
   * @param prefix the key prefix, which no other step may use
   */
  WrittenKeys(SharedCluster cluster, String prefix) {
    this.prefix = prefix;
    java = cluster.client();
    javaRevision = java.put(prefix + "java", "1");
    etcd = SuiteSecurity.channel(cluster.etcdAddress(), Party.USER);
    PutRequest put = PutRequest.newBuilder().setKey(etcdKey()).setValue(etcdKey()).build();
    etcdRevision = keyspace().put(put).getHeader().getRevision();
    ledger = new Ledger(cluster.balancerAddress()).start(4, prefix);
  }

  private ByteString etcdKey() {
    return ByteString.copyFromUtf8(prefix + "etcd");
  }

  private KVGrpc.KVBlockingStub keyspace() {
    return KVGrpc.newBlockingStub(etcd)
        .withWaitForReady()
        .withDeadlineAfter(SharedCluster.PATIENCE);
  }

  /** Waits until this many more writes over HTTP are acknowledged. */
  void awaitMore(int writes) {
    long wanted = ledger.ackedCount() + writes;
    Awaitility.await("acknowledged writes")
        .atMost(Duration.ofSeconds(120))
        .pollInterval(Duration.ofMillis(20))
        .until(() -> ledger.ackedCount() >= wanted);
  }

  void stopWriting() {
    ledger.close();
  }

  /** Stops the writers and reads all keys back. */
  void assertNothingIsLost() throws IOException {
    stopWriting();
    ledger.assertNothingIsLost();
    assertThat(java.get(prefix + "java"))
        .map(value -> value.text() + "@" + value.revision())
        .contains("1@" + javaRevision);
    assertThat(keyspace().range(RangeRequest.newBuilder().setKey(etcdKey()).build()).getKvsList())
        .singleElement()
        .returns(etcdKey(), KeyValue::getValue)
        .returns(etcdRevision, KeyValue::getModRevision);
  }

  @Override
  public void close() {
    stopWriting();
    java.close();
    etcd.shutdownNow();
  }
}
