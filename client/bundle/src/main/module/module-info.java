/**
 * The module descriptor of the client's shaded jar. An automatic module could not declare its dependencies on SLF4J and the JDK's modules, so they would not be resolved.
 */
open module dev.flotilla.client {
  requires java.logging;
  requires java.management;
  requires java.naming;
  requires java.net.http;
  requires jdk.management;
  requires jdk.unsupported;
  requires org.slf4j;
  requires static io.opentelemetry.api;
  requires static io.opentelemetry.context;
  requires static java.sql;
  requires static jdk.jfr;
  requires static micrometer.core;
  requires static net.javacrumbs.shedlock.core;

  exports dev.flotilla.client;
  exports dev.flotilla.client.opentelemetry;
  exports dev.flotilla.client.shedlock;

  // On the module path, these declarations replace META-INF/services.
  uses dev.flotilla.shaded.grpc.LoadBalancerProvider;
  uses dev.flotilla.shaded.grpc.ManagedChannelProvider;
  uses dev.flotilla.shaded.grpc.NameResolverProvider;
  uses dev.flotilla.shaded.grpc.ServerProvider;

  provides dev.flotilla.shaded.grpc.LoadBalancerProvider with
      dev.flotilla.shaded.grpc.internal.PickFirstLoadBalancerProvider,
      dev.flotilla.shaded.grpc.util.OutlierDetectionLoadBalancerProvider,
      dev.flotilla.shaded.grpc.util.RandomSubsettingLoadBalancerProvider,
      dev.flotilla.shaded.grpc.util.SecretRoundRobinLoadBalancerProvider$Provider;
  provides dev.flotilla.shaded.grpc.ManagedChannelProvider with
      dev.flotilla.shaded.grpc.netty.NettyChannelProvider,
      dev.flotilla.shaded.grpc.netty.UdsNettyChannelProvider;
  provides dev.flotilla.shaded.grpc.NameResolverProvider with
      dev.flotilla.shaded.grpc.internal.DnsNameResolverProvider,
      dev.flotilla.shaded.grpc.netty.UdsNameResolverProvider;
  provides dev.flotilla.shaded.grpc.ServerProvider with
      dev.flotilla.shaded.grpc.netty.NettyServerProvider;
}
