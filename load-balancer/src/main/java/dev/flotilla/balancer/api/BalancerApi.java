package dev.flotilla.balancer.api;

import dev.flotilla.balancer.calls.KvCalls;
import dev.flotilla.balancer.http.Routes.Route;
import dev.flotilla.balancer.watch.KeyFeeds;
import java.util.ArrayList;
import java.util.List;

/** Assembles the balancer's HTTP routes for data: form posts, the REST API and the layout. */
public final class BalancerApi {
  private BalancerApi() {}

  public static List<Route> routes(KvCalls calls, KeyFeeds feeds) {
    List<Route> routes = new ArrayList<>();
    routes.add(new FormApi(calls).route());
    routes.addAll(new KvApi(calls).routes());
    routes.add(new ListApi(calls).route());
    routes.add(new PrefixDeleteApi(calls).route());
    routes.add(new BatchApi(calls).route());
    routes.add(new TxnApi(calls).route());
    routes.add(new WatchApi(calls, feeds).route());
    routes.add(new LayoutApi(calls.service()).route());
    return routes;
  }
}
