package dev.flotilla.balancer.api;

import dev.flotilla.balancer.access.Privilege;
import dev.flotilla.balancer.http.Routes.Route;
import dev.flotilla.balancer.http.WebResponse;
import dev.flotilla.client.discovery.BalancerSource;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.request.KvService;

/**
 * Serves the cluster layout (the groups, their members' addresses and the slot assignment) to
 * clients, which then connect to the nodes directly. {@link BalancerSource} is the client side of
 * this endpoint.
 */
record LayoutApi(KvService service) {

  /**
   * Returns the route. Like the routes for operators, it is served even under overload, but any
   * user may call it.
   */
  Route route() {
    return Route.operatorGet(BalancerSource.PATH, _ -> layout()).withPrivilege(Privilege.USER);
  }

  private WebResponse layout() {
    Layout layout = service.layout();
    return new WebResponse(200)
        .body(BalancerSource.CONTENT_TYPE, layout.toProto().toByteString().asReadOnlyByteBuffer());
  }
}
