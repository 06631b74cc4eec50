package dev.flotilla.balancer.operator;

import dev.flotilla.balancer.access.Permissions;
import dev.flotilla.balancer.access.Privilege;
import dev.flotilla.balancer.admission.AdmissionControl;
import dev.flotilla.balancer.admission.Caller;
import dev.flotilla.balancer.http.HttpProblem;
import dev.flotilla.balancer.http.WebRequest;
import dev.flotilla.balancer.view.ClusterWatch;
import dev.flotilla.balancer.view.Feed;
import dev.flotilla.client.routing.request.KvService;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.Executor;
import org.springframework.http.MediaType;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/**
 * Streams the cluster's status to the dashboard as server-sent events (WHATWG HTML, section 9.2).
 * The first event, {@code past}, carries samples of the recent status. After that, each {@code
 * cluster} event carries a status snapshot, and each {@code feed} event one entry of the cluster's
 * event log. A slow client skips snapshots, and the server's write timeout disconnects a client
 * that stops reading.
 */
@RestController
public final class EventsController {
  /** The delay before the browser reconnects. */
  private static final int RETRY_MILLIS = 1_000;

  private final AdmissionControl admission;

  private final ClusterWatch watch;

  private final DashboardJson json;

  /** The scheduler on which streams block while they wait for updates. */
  private final Scheduler blocking;

  EventsController(
      KvService service, AdmissionControl admission, OperatorServices operator, Executor threads) {
    this.admission = admission;
    this.watch = operator.watch();
    this.json = new DashboardJson(service, operator);
    this.blocking = Schedulers.fromExecutor(threads);
  }

  @GetMapping("/api/events")
  ResponseEntity<Flux<byte[]>> events(WebRequest request) {
    Flux<byte[]> events =
        Flux.using(
            () -> open(lastEventId(request)),
            watcher ->
                updates(watcher, request.caller()).startWith(Mono.just(initialMessages(watcher))),
            ClusterWatch.Watcher::close);
    return ResponseEntity.ok()
        .contentType(MediaType.TEXT_EVENT_STREAM)
        .header("X-Accel-Buffering", "no") // disables buffering in proxies
        .body(events.subscribeOn(blocking));
  }

  private ClusterWatch.Watcher open(long lastEventId) {
    return watch
        .watch(lastEventId)
        .orElseThrow(() ->
            HttpProblem.unavailable(
                "too many event streams are open, or the balancer is shutting down"));
  }

  private static byte[] initialMessages(ClusterWatch.Watcher watcher) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.writeBytes(utf8("retry: " + RETRY_MILLIS + "\n\n"));
    writeEvent(out, "event: past", DashboardJson.of(watcher.initialHistory()));
    return out.toByteArray();
  }

  /** Returns the updates, until the subscription is closed or the caller loses permission. */
  private Flux<byte[]> updates(ClusterWatch.Watcher watcher, Caller caller) {
    return Flux.generate(sink -> {
      try {
        watcher
            .next()
            .filter(_ -> admission.permits(caller, Privilege.OBSERVE))
            .map(update -> messages(update, caller))
            .ifPresentOrElse(sink::next, sink::complete);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        sink.complete();
      }
    });
  }

  private byte[] messages(ClusterWatch.Update update, Caller caller) {
    Permissions reader = caller.permissions(admission.access().rules());
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    for (Feed.Item item : update.items()) {
      writeEvent(out, "event: feed\nid: " + item.id(), DashboardJson.of(item, reader));
    }
    ClusterWatch.Snapshot snapshot = update.snapshot();
    if (snapshot != null) {
      writeEvent(out, "event: cluster", json.of(snapshot, reader));
    }
    return out.toByteArray();
  }

  private static void writeEvent(ByteArrayOutputStream out, String head, byte[] line) {
    out.writeBytes(utf8(head + "\ndata: "));
    out.writeBytes(line);
    out.writeBytes(utf8("\n\n"));
  }

  /** Returns the id of the last event that a reconnecting browser has received, or else 0. */
  private static long lastEventId(WebRequest request) {
    String seen = request.header("Last-Event-ID");
    return seen != null && seen.matches("[0-9]{1,18}") ? Long.parseLong(seen) : 0;
  }

  private static byte[] utf8(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
