package dev.flotilla.server.node;

import dev.flotilla.proto.admin.v1.EventKind;
import dev.flotilla.proto.admin.v1.NodeEvent;
import dev.flotilla.server.json.Json;
import java.time.Instant;
import java.util.Locale;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes a node's audit events as one line of JSON each: elections, changes of leader, membership
 * and configuration, and administrative commands with their caller and result. {@link LogFiles}
 * directs the logger {@value #LOGGER} to a file. An event's number orders it among the node's
 * events.
 */
final class AuditLog implements Consumer<NodeEvent> {
  static final String LOGGER = "flotilla.audit";

  private static final Logger AUDIT = LoggerFactory.getLogger(LOGGER);

  private final String node;

  AuditLog(String node) {
    this.node = node;
  }

  @Override
  public void accept(NodeEvent event) {
    if (AUDIT.isInfoEnabled()) {
      AUDIT.info(Json.text(document(event)));
    }
  }

  Map<String, @Nullable Object> document(NodeEvent event) {
    Map<String, @Nullable Object> document =
        Json.object(
            "at", Instant.ofEpochMilli(event.getAtMillis()).toString(),
            "number", event.getNumber(),
            "node", node,
            "event", kind(event));
    if (event.getGroup() != 0) {
      document.put("group", event.getGroupName());
      document.put("term", event.getTerm());
      document.put("leader", event.getLeader() == 0 ? null : "n" + event.getLeader());
    }
    document.put("text", event.getText());
    if (event.getKind() == EventKind.EVENT_KIND_ADMIN) {
      document.put("caller", event.getCaller());
      document.put("result", event.getResult());
    } else if (event.getKind() == EventKind.EVENT_KIND_MASS_DELETION) {
      document.put("caller", event.getCaller());
    }
    return document;
  }

  /** Returns the event's kind in kebab case, such as {@code no-leader}. */
  private static String kind(NodeEvent event) {
    String name = event.getKind().name().replace("EVENT_KIND_", "");
    return name.toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
