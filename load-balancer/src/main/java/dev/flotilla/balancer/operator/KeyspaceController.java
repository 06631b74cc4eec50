package dev.flotilla.balancer.operator;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.etcd.KeyspaceBrowser;
import dev.flotilla.balancer.etcd.KeyspaceBrowser.Page;
import dev.flotilla.balancer.http.HttpProblem;
import dev.flotilla.balancer.http.JsonBody;
import dev.flotilla.balancer.http.QueryString;
import dev.flotilla.balancer.http.WebRequest;
import dev.flotilla.balancer.http.WebResponse;
import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.client.routing.request.MvccService;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.proto.mvcc.v1.KeyValue;
import io.grpc.StatusRuntimeException;
import java.util.Base64;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/** Serves the keys, leases and locks of an etcd keyspace page by page, for the dashboard. */
@RestController
public final class KeyspaceController {
  private static final int DEFAULT_LIMIT = 25;
  private static final int MAX_LIMIT = 100;
  private static final int SHOWN_VALUE_BYTES = 256;
  private static final int OPENED_VALUE_BYTES = 256 << 10;
  private static final Set<String> LEASE_PARAMETERS = Set.of("group", "limit", "cursor");
  private static final Set<String> KEY_PARAMETERS = Set.of("group", "limit", "cursor", "prefix");
  private static final Set<String> VALUE_PARAMETERS =
      Set.of("group", "limit", "cursor", "prefix", "whole");

  private final KvService service;
  private final MvccService keyspaces;

  KeyspaceController(KvService service, OperatorServices operator) {
    this.service = service;
    this.keyspaces = operator.keyspaces();
  }

  @GetMapping("/api/keyspace/keys")
  ObjectNode keys(WebRequest request) {
    QueryString query = QueryString.parse(request.query(), VALUE_PARAMETERS);
    int shownBytes = shownBytes(query, SHOWN_VALUE_BYTES);
    return page(
        request,
        query,
        "keys",
        browser -> browser.keys(range(query), limit(query)),
        (kv, json) -> addKey(kv, json, shownBytes));
  }

  private static void addKey(KeyValue kv, ObjectNode json, int shownBytes) {
    ByteString value = kv.getValue();
    json.put("keyBase64", kv.getKey().toByteArray())
        .put("valueBase64", value.substring(0, Math.min(value.size(), shownBytes)).toByteArray())
        .put("size", value.size())
        .put("revision", kv.getModRevision())
        .put("version", kv.getVersion())
        .put("lease", kv.getLease() == 0 ? null : formatLeaseId(kv.getLease()));
  }

  @GetMapping("/api/keyspace/locks")
  ObjectNode locks(WebRequest request) {
    QueryString query = QueryString.parse(request.query(), KEY_PARAMETERS);
    return page(
        request,
        query,
        "locks",
        browser -> browser.locks(range(query), limit(query)),
        (lock, json) ->
            json.put("nameBase64", lock.name().toByteArray())
                .put("lease", formatLeaseId(lock.holder().getLease()))
                .put("token", lock.holder().getCreateRevision())
                .put("waiters", lock.waiters()));
  }

  @GetMapping("/api/keyspace/leases")
  ObjectNode leases(WebRequest request) {
    QueryString query = QueryString.parse(request.query(), LEASE_PARAMETERS);
    return page(
        request,
        query,
        "leases",
        browser -> browser.leases(leaseCursor(query), limit(query)),
        (lease, json) -> {
          json.put("id", formatLeaseId(lease.id()))
              .put("owner", lease.info().getOwner().isEmpty() ? null : lease.info().getOwner())
              .put("grantedSeconds", lease.info().getGrantedSeconds())
              .put("remainingSeconds", lease.info().getRemainingSeconds())
              .put("moreKeys", lease.moreKeys());
          ArrayNode keys = json.putArray("keysBase64");
          lease.keys().forEach(key -> keys.add(key.toByteArray()));
        });
  }

  private <T> ObjectNode page(
      WebRequest request,
      QueryString query,
      String field,
      Function<KeyspaceBrowser, Page<T, ?>> read,
      BiConsumer<T, ObjectNode> describe) {
    // Excludes the metadata group, which stores the hashes of tokens and passwords.
    List<GroupView> groups =
        service.groups().stream()
            .filter(group -> group.kind() == GroupKind.MVCC && !group.isMeta())
            .toList();
    GroupView chosen =
        groups.stream()
            .filter(group -> query.text("group").map(group.name()::equals).orElse(true))
            .findFirst()
            .orElseThrow(() -> HttpProblem.notFound("the cluster has no such etcd keyspace"));
    Page<T, ?> page;
    try {
      page = read.apply(new KeyspaceBrowser(keyspaces, chosen.id(), request.permit()));
    } catch (StatusRuntimeException e) {
      throw problem(e);
    }
    ObjectNode json = JsonBody.object().put("group", chosen.name());
    groups.stream().map(GroupView::name).forEach(json.putArray("groups")::add);
    ArrayNode items = json.putArray(field);
    page.items().forEach(item -> describe.accept(item, items.addObject()));
    return json.put(
        "cursor",
        switch (page.next()) {
          case ByteString key ->
              Base64.getUrlEncoder().withoutPadding().encodeToString(key.toByteArray());
          case Long lease -> formatLeaseId(lease);
          case null, default -> null;
        });
  }

  /** Formats a lease id as etcdctl does. */
  private static String formatLeaseId(long lease) {
    return "%016x".formatted(lease);
  }

  private static KeyInterval range(QueryString query) {
    try {
      byte[] from = Base64.getUrlDecoder().decode(query.bytes("cursor"));
      return KeyInterval.ofPrefix(ByteString.copyFrom(query.bytes("prefix")))
          .intersect(new KeyInterval(ByteString.copyFrom(from), null));
    } catch (IllegalArgumentException e) {
      throw badCursor();
    }
  }

  private static @Nullable Long leaseCursor(QueryString query) {
    try {
      return query.text("cursor").map(text -> Long.parseUnsignedLong(text, 16)).orElse(null);
    } catch (NumberFormatException e) {
      throw badCursor();
    }
  }

  private static HttpProblem badCursor() {
    return HttpProblem.badRequest("cursor must be that of the page before");
  }

  /** Returns how much of each value to send: the usual excerpt, or more of a single item. */
  static int shownBytes(QueryString query, int usual) {
    if (query.text("whole").isEmpty()) {
      return usual;
    }
    if (!query.text("whole").orElseThrow().equals("true") || limit(query) != 1) {
      throw HttpProblem.badRequest("whole must be true, and needs limit=1");
    }
    return OPENED_VALUE_BYTES;
  }

  static int limit(QueryString query) {
    String text = query.text("limit").orElse(String.valueOf(DEFAULT_LIMIT));
    if (!text.matches("[1-9][0-9]{0,2}") || Integer.parseInt(text) > MAX_LIMIT) {
      throw HttpProblem.badRequest("limit must be 1 to " + MAX_LIMIT);
    }
    return Integer.parseInt(text);
  }

  private static HttpProblem problem(StatusRuntimeException error) {
    String detail = String.valueOf(error.getStatus().getDescription()).replace("etcdserver: ", "");
    return switch (error.getStatus().getCode()) {
      case PERMISSION_DENIED ->
          HttpProblem.refused(403, "FORBIDDEN", "you may not read all keys with this prefix");
      case INVALID_ARGUMENT -> HttpProblem.badRequest(detail);
      case RESOURCE_EXHAUSTED -> HttpProblem.overloaded(detail);
      case UNAVAILABLE, DEADLINE_EXCEEDED -> HttpProblem.unavailable(detail);
      default -> HttpProblem.internal(WebResponse.ResponseMeta.NONE, detail);
    };
  }
}
