package dev.flotilla.balancer.api;

import dev.flotilla.balancer.compat.RecordApi;
import dev.flotilla.balancer.gate.Gate;
import dev.flotilla.balancer.http.Routes;
import dev.flotilla.balancer.http.Routes.Route;
import dev.flotilla.balancer.watch.KeyFeeds;
import dev.flotilla.client.routing.KvService;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.util.ArrayList;
import java.util.List;

/** All HTTP routes of a balancer. */
public final class BalancerApi {
  private BalancerApi() {}

  public static Routes routes(
      KvService service,
      String clusterId,
      Gate gate,
      PrometheusMeterRegistry registry,
      KeyFeeds feeds,
      OperatorServices operator) {
    KvCalls calls = new KvCalls(service, gate);
    List<Route> routes = new ArrayList<>();
    routes.add(new FormApi(calls).route());
    routes.addAll(new KvApi(calls).routes());
    routes.add(new ListApi(calls).route());
    routes.add(new BatchApi(calls).route());
    routes.add(new WatchApi(calls, feeds).route());
    routes.add(new RecordApi(calls).route());
    routes.addAll(new StatusApi(service, gate.access(), clusterId, operator, registry).routes());
    routes.addAll(new PlacementApi(calls).routes());
    routes.addAll(new OperatorApi(calls, operator).routes());
    routes.addAll(new AccessApi(gate).routes());
    routes.addAll(new LogInApi(gate).routes());
    routes.add(new EventStream(service, gate, clusterId, operator).route());
    routes.addAll(new StaticFiles().routes());
    return new Routes(routes);
  }
}
