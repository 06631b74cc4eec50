package dev.flotilla.balancer.etcd.server;

import dev.flotilla.balancer.access.Level;
import dev.flotilla.balancer.etcd.EtcdServices;
import dev.flotilla.balancer.http.Handler;
import dev.flotilla.balancer.http.JsonBody;
import dev.flotilla.balancer.http.Routes.Route;
import dev.flotilla.balancer.http.WebResponse;
import dev.flotilla.proto.etcd.v3.StatusResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** etcd's HTTP endpoints for health, version and metrics. */
final class StatusEndpoints {

  private StatusEndpoints() {}

  static List<Route> routes(EtcdServices etcd) {
    return List.of(
        page("/health", Level.ANYONE, _ -> etcd.isHealthy().thenApply(StatusEndpoints::health)),
        page("/version", Level.ANYONE, _ -> version()),
        page("/metrics", Level.OBSERVE, _ -> metrics(etcd)));
  }

  private static Route page(String path, Level level, Handler.Async handler) {
    return new Route("GET", path, 0, false, level, handler, JsonErrors::of);
  }

  private static WebResponse health(boolean healthy) {
    return WebResponse.text(healthy ? 200 : 503, "{\"health\":\"" + healthy + "\"}");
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
                etcd_server_has_leader %d
                # TYPE etcd_server_proposals_committed_total gauge
                etcd_server_proposals_committed_total %d
                # TYPE etcd_server_proposals_applied_total gauge
                etcd_server_proposals_applied_total %d
                # TYPE etcd_mvcc_db_total_size_in_bytes gauge
                etcd_mvcc_db_total_size_in_bytes %d
                """
                    .formatted(
                        status.getLeader() == 0 ? 0 : 1,
                        status.getRaftIndex(),
                        status.getRaftAppliedIndex(),
                        status.getDbSize())));
  }
}
