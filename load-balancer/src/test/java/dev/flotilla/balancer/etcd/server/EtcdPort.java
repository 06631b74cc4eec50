package dev.flotilla.balancer.etcd.server;

import dev.flotilla.balancer.access.AccessControl;
import dev.flotilla.balancer.access.AccessSource;
import dev.flotilla.balancer.admission.AdmissionControl;
import dev.flotilla.balancer.admission.AdmissionLimits;
import dev.flotilla.balancer.admission.AuditTrail;
import dev.flotilla.balancer.admission.NoGroups;
import dev.flotilla.balancer.admission.TestGates;
import dev.flotilla.balancer.etcd.EtcdServices;
import dev.flotilla.balancer.etcd.FakeHostCluster;
import dev.flotilla.balancer.etcd.LocalKeyspace;
import dev.flotilla.balancer.http.HttpOptions;
import dev.flotilla.client.connection.ThreadTimer;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.common.net.Network;
import dev.flotilla.memory.MemoryPlan;
import dev.flotilla.memory.MemoryPool;
import io.grpc.BindableService;
import io.grpc.ServerServiceDefinition;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** A real port over a keyspace in memory. */
public final class EtcdPort implements AutoCloseable {
  public final LocalKeyspace keyspace = new LocalKeyspace();
  final FakeHostCluster host = new FakeHostCluster();
  final SimpleMeterRegistry registry = new SimpleMeterRegistry();
  private final Network network = new Network(1, /* maxBufferBytes= */ 16 << 20);
  private final ThreadTimer timer = new ThreadTimer("test-timer");
  final AdmissionControl gate;
  private final EtcdServices services;
  private final EtcdServer server;

  /**
   * @param replacements serve instead of the real services of the same name
   */
  public EtcdPort(BindableService... replacements) {
    this(AccessSource.OPEN, replacements);
  }

  public EtcdPort(AccessSource access, BindableService... replacements) {
    this(new AccessControl(access, null), replacements);
  }

  EtcdPort(AccessControl access, BindableService... replacements) {
    this(access, TestGates.LIMITS, replacements);
  }

  EtcdPort(AccessControl access, AdmissionLimits limits, BindableService... replacements) {
    this.gate =
        new AdmissionControl(
            new NoGroups(),
            limits,
            TestGates.queue(),
            access,
            new AuditTrail(AuditTrail.Options.DEFAULT, _ -> {}, registry),
            registry);
    this.services =
        new EtcdServices(
            keyspace,
            LocalKeyspace.GROUP,
            "test",
            "http://127.0.0.1:2379",
            host,
            gate.access(),
            new RouterEnvironment(System::nanoTime, timer, new SecureRandom()),
            network.nextLoop(),
            network,
            new MemoryPool(MemoryPlan.SMALLEST));
    List<ServerServiceDefinition> definitions = new ArrayList<>(services.definitions());
    for (BindableService replacement : replacements) {
      ServerServiceDefinition definition = replacement.bindService();
      definitions.removeIf(each -> name(each).equals(name(definition)));
      definitions.add(definition);
    }
    try {
      server =
          EtcdServer.start(
              HttpOptions.of("127.0.0.1", 0, Duration.ofSeconds(1)),
              services,
              definitions,
              gate,
              network,
              registry);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String name(ServerServiceDefinition service) {
    return service.getServiceDescriptor().getName();
  }

  public int port() {
    return server.port();
  }

  /** The first step of {@link #close}. */
  void closeServices() {
    services.close();
  }

  @Override
  public void close() {
    services.close();
    server.close();
    network.close();
    timer.close();
    keyspace.close();
  }
}
