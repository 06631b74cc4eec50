package dev.flotilla.balancer.etcd;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.access.AccessControl;
import dev.flotilla.balancer.access.AccessSource;
import dev.flotilla.balancer.admission.AdmissionControl;
import dev.flotilla.balancer.admission.AdmissionLimits;
import dev.flotilla.balancer.admission.AuditTrail;
import dev.flotilla.balancer.admission.NoGroups;
import dev.flotilla.balancer.admission.TestGates;
import dev.flotilla.client.connection.ThreadTimer;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.common.net.Network;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.memory.MemoryPlan;
import dev.flotilla.memory.MemoryPool;
import dev.flotilla.proto.etcd.v3.KVGrpc;
import dev.flotilla.proto.mvcc.v1.PutRequest;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.SynchronizationContext;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.SecureRandom;
import java.util.concurrent.Executor;

/** The services over a keyspace in memory, on a port of this machine. */
final class TestEtcd implements AutoCloseable {
  private final ThreadTimer timer = new ThreadTimer("test-timer");
  private final Network network = new Network(1);
  private final Executor loop =
      new SynchronizationContext((thread, error) -> {
        throw new AssertionError(error);
      });
  final LocalKeyspace keyspace = new LocalKeyspace();
  final FakeHostCluster host = new FakeHostCluster();
  final AdmissionControl gate;
  final EtcdServices services;
  final ManagedChannel channel;
  final KVGrpc.KVBlockingStub kv;
  private final Server server;

  TestEtcd() {
    this(AccessSource.OPEN);
  }

  TestEtcd(AccessSource access) {
    this(access, TestGates.LIMITS, AuditTrail.Options.DEFAULT, _ -> {});
  }

  TestEtcd(
      AccessSource access,
      AdmissionLimits limits,
      AuditTrail.Options audit,
      AuditTrail.Sink lines) {
    SimpleMeterRegistry meters = new SimpleMeterRegistry();
    gate =
        new AdmissionControl(
            new NoGroups(),
            limits,
            TestGates.queue(),
            new AccessControl(access, null),
            new AuditTrail(audit, lines, meters),
            meters);
    services =
        new EtcdServices(
            keyspace,
            LocalKeyspace.GROUP,
            "test",
            "http://127.0.0.1:2379",
            host,
            gate.access(),
            new RouterEnvironment(System::nanoTime, timer, new SecureRandom()),
            loop,
            network,
            new MemoryPool(MemoryPlan.SMALLEST));
    NettyServerBuilder builder =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .intercept(new AdmissionInterceptor(gate));
    services.definitions().forEach(builder::addService);
    try {
      server = builder.build().start();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    channel =
        NettyChannelBuilder.forAddress(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), server.getPort()))
            .usePlaintext()
            .build();
    kv = KVGrpc.newBlockingStub(channel);
  }

  /** Returns the revision of the put. */
  long put(String key, String value) {
    return kv.put(
            PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(ByteString.copyFromUtf8(value))
                .build())
        .getHeader()
        .getRevision();
  }

  /** The store's newest revision. */
  long revision() {
    RangeRequest any = RangeRequest.newBuilder().setKey(KeyInterval.UNBOUNDED).build();
    return kv.range(any).getHeader().getRevision();
  }

  @Override
  public void close() {
    channel.shutdownNow();
    services.close();
    server.shutdownNow();
    timer.close();
    network.close();
    keyspace.close();
  }
}
