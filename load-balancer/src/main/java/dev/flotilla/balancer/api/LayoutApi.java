package dev.flotilla.balancer.api;

import dev.flotilla.balancer.access.Privilege;
import dev.flotilla.balancer.http.Routes.Route;
import dev.flotilla.balancer.http.WebResponse;
import dev.flotilla.client.discovery.BalancerSource;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.request.KvService;

/** Serves the layout to clients ({@link BalancerSource}), which then connect to the nodes. */
record LayoutApi(KvService service) {

  /** Returns the route, which is served even under overload, and to any user. */
  Route route() {
    return Route.operatorGet(BalancerSource.PATH, _ -> layout()).withPrivilege(Privilege.USER);
  }

  private WebResponse layout() {
    Layout layout = service.layout();
    return new WebResponse(200)
        .body(BalancerSource.CONTENT_TYPE, layout.toProto().toByteString().asReadOnlyByteBuffer());
  }
}
