package dev.flotilla.balancer.etcd.server;

import dev.flotilla.balancer.access.Privilege;
import dev.flotilla.balancer.etcd.EtcdServices;
import dev.flotilla.balancer.http.Handler;
import dev.flotilla.balancer.http.JsonBody;
import dev.flotilla.balancer.http.Routes.Route;
import dev.flotilla.balancer.http.WebRequest;
import dev.flotilla.balancer.http.WebResponse;
import dev.flotilla.proto.etcd.v3.StatusResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** etcd's HTTP endpoints for health, version and metrics. */
final class StatusEndpoints {

  private StatusEndpoints() {}

  static List<Route> routes(EtcdServices etcd) {
    return List.of(
        getRoute("/health", Privilege.ANYONE, request -> health(etcd, request)),
        // Liveness ignores the nodes, because restarting a balancer cannot fix their problems.
        getRoute(
            "/livez",
            Privilege.ANYONE,
            _ -> CompletableFuture.completedFuture(WebResponse.text(200, "ok\n"))),
        getRoute("/readyz", Privilege.ANYONE, request -> ready(etcd, request)),
        getRoute("/version", Privilege.ANYONE, _ -> version()),
        getRoute("/metrics", Privilege.OBSERVE, _ -> metrics(etcd)));
  }

  /** Returns a GET route without a body that is exempt from the limit on reads and writes. */
  private static Route getRoute(String path, Privilege privilege, Handler.Async handler) {
    return new Route("GET", path, 0, /* admitted= */ false, privilege, handler, JsonErrors::of);
  }

  /** Serves {@code /health}. As in etcd, a caller may ignore a full disk or a missing leader. */
  private static CompletableFuture<WebResponse> health(EtcdServices etcd, WebRequest request) {
    if (etcd.isDiskFull() && !hasParameter(request, "exclude=NOSPACE")) {
      return CompletableFuture.completedFuture(unhealthy("ALARM NOSPACE"));
    }
    return (hasParameter(request, "serializable=true")
            ? etcd.answersStaleReads()
            : etcd.isHealthy())
        .thenApply(healthy ->
            healthy ? WebResponse.text(200, "{\"health\":\"true\"}") : unhealthy("RAFT NO LEADER"));
  }

  private static WebResponse unhealthy(String reason) {
    return WebResponse.text(503, "{\"health\":\"false\",\"reason\":\"" + reason + "\"}");
  }

  private static CompletableFuture<WebResponse> ready(EtcdServices etcd, WebRequest request) {
    boolean stale = hasParameter(request, "exclude=linearizable_read");
    return (stale ? etcd.answersStaleReads() : etcd.isHealthy())
        .thenApply(ready ->
            ready
                ? WebResponse.text(200, "ok\n")
                : WebResponse.text(
                    503, "[-]" + (stale ? "serializable" : "linearizable") + "_read failed\n"));
  }

  /** Returns whether the query has this {@code name=value}. Tolerates repeated and unknown ones. */
  private static boolean hasParameter(WebRequest request, String parameter) {
    return ("&" + request.query() + "&").contains("&" + parameter + "&");
  }

  /** Both versions must have the form x.y.z, because clients parse them. */
  private static CompletableFuture<WebResponse> version() {
    String version = EtcdServices.VERSION;
    return CompletableFuture.completedFuture(
        WebResponse.json(
            200,
            JsonBody.object()
                .put("etcdserver", version)
                .put("etcdcluster", version.substring(0, version.lastIndexOf('.')) + ".0")));
  }

  /** The metrics that etcd dashboards need. The others are on the balancer's HTTP port. */
  private static CompletableFuture<WebResponse> metrics(EtcdServices etcd) {
    return etcd.status()
        .exceptionally(_ -> StatusResponse.getDefaultInstance())
        .thenApply(status ->
            WebResponse.text(
                200,
                """
                # TYPE etcd_server_has_leader gauge
                etcd_server_has_leader %s
                # TYPE etcd_server_proposals_committed_total gauge
                etcd_server_proposals_committed_total %s
                # TYPE etcd_server_proposals_applied_total gauge
                etcd_server_proposals_applied_total %s
                # TYPE etcd_mvcc_db_total_size_in_bytes gauge
                etcd_mvcc_db_total_size_in_bytes %s
                """
                    .formatted(
                        status.getLeader() == 0 ? 0 : 1,
                        status.getRaftIndex(),
                        status.getRaftAppliedIndex(),
                        status.getDbSize())));
  }
}
