package dev.flotilla.balancer.api;

import dev.flotilla.balancer.access.Level;
import dev.flotilla.balancer.gate.Caller;
import dev.flotilla.balancer.gate.Gate;
import dev.flotilla.balancer.http.HttpProblem;
import dev.flotilla.balancer.http.Routes.Route;
import dev.flotilla.balancer.http.WebRequest;
import dev.flotilla.balancer.http.WebResponse;
import dev.flotilla.balancer.view.ClusterWatch;
import dev.flotilla.balancer.view.Feed;
import dev.flotilla.client.routing.KvService;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/**
 * Server-sent events for the dashboard (WHATWG HTML, section 9.2). {@code past} comes first, with
 * the last minutes; {@code cluster} carries a snapshot, {@code feed} one event. A slow reader
 * misses snapshots; the server's write timeout disconnects one that stops reading.
 */
final class EventStream {
  /** Pause before the browser reconnects. */
  private static final int RETRY_MILLIS = 1_000;

  private final Gate gate;
  private final ClusterWatch watch;
  private final DashboardJson json;

  EventStream(KvService service, Gate gate, String clusterId, OperatorServices operator) {
    this.gate = gate;
    this.watch = operator.watch();
    this.json = new DashboardJson(clusterId, service.slots().epoch(), operator);
  }

  Route route() {
    return Route.page("/api/events", this::events);
  }

  private WebResponse events(WebRequest request) {
    ClusterWatch.Watcher watcher =
        watch
            .watch(lastItem(request))
            .orElseThrow(() ->
                HttpProblem.overloaded(
                    503, "too many event streams are open, or the balancer is shutting down"));
    return new WebResponse(200)
            .header("X-Accel-Buffering", "no") // disables buffering in proxies
            .stream("text/event-stream", out -> send(watcher, request.caller(), out));
  }

  /** Streams events until the watch closes or the caller loses permission. */
  private void send(ClusterWatch.Watcher watcher, Caller caller, OutputStream out)
      throws IOException {
    try (watcher) {
      out.write(utf8("retry: " + RETRY_MILLIS + "\n\n"));
      event(out, "event: past", DashboardJson.of(watcher.past()));
      out.flush();
      for (Optional<ClusterWatch.Update> update = watcher.next();
          update.isPresent() && gate.permits(caller, Level.OBSERVE);
          update = watcher.next()) {
        send(update.get(), out);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void send(ClusterWatch.Update update, OutputStream out) throws IOException {
    for (Feed.Item item : update.items()) {
      event(out, "event: feed\nid: " + item.id(), DashboardJson.of(item));
    }
    ClusterWatch.Snapshot snapshot = update.snapshot();
    if (snapshot != null) {
      event(out, "event: cluster", json.of(snapshot));
    }
    out.flush();
  }

  private static void event(OutputStream out, String head, byte[] line) throws IOException {
    out.write(utf8(head + "\ndata: "));
    out.write(line);
    out.write(utf8("\n\n"));
  }

  /** The last event a reconnecting browser has received; 0 = none. */
  private static long lastItem(WebRequest request) {
    String seen = request.header("Last-Event-ID");
    return seen != null && seen.matches("[0-9]{1,18}") ? Long.parseLong(seen) : 0;
  }

  private static byte[] utf8(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
