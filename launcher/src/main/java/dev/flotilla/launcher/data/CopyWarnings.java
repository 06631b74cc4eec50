package dev.flotilla.launcher.data;

import com.google.protobuf.ByteString;
import dev.flotilla.launcher.connect.HttpApi;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.server.json.Json;
import dev.flotilla.text.OneLine;
import dev.flotilla.transfer.CopyReport;
import dev.flotilla.transfer.KeyTarget;
import dev.flotilla.transfer.SourceKey;
import dev.flotilla.transfer.cluster.StoredLibraries;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import tools.jackson.databind.JsonNode;

/**
 * Produces warnings for export and import: about data that an export omits, and about imported keys
 * that may be evicted by a quota (a size limit on a key prefix).
 */
final class CopyWarnings {
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  private final HttpApi balancer;

  CopyWarnings(HttpApi balancer) {
    this.balancer = balancer;
  }

  Optional<String> etcdKeysWarning() {
    return hasKeys("/api/keyspace/keys" + HttpApi.query("limit", 1))
        ? Optional.of(
            "note: the separate keyspace of etcd's clients has keys, which are not exported.")
        : Optional.empty();
  }

  Optional<String> nonRedisKeysWarning() {
    return hasKeys("/v1/kv" + HttpApi.query("end", "redis/", "limit", 1))
            || hasKeys("/v1/kv" + HttpApi.query("start", "redis0", "limit", 1))
        ? Optional.of("warning: the keys outside redis/ stay behind. Export them as JSON lines.")
        : Optional.empty();
  }

  /**
   * Returns a warning if the prefix excludes the internal key that stores the Redis function
   * libraries.
   */
  Optional<String> omittedFunctionsWarning(String prefix) {
    String key = StoredLibraries.KEY.toStringUtf8();
    return !key.startsWith(prefix) && hasKeys("/v1/kv" + HttpApi.query("prefix", key, "limit", 1))
        ? Optional.of("warning: functions are exported only without a PREFIX.")
        : Optional.empty();
  }

  /**
   * Returns a warning for each evicting quota on a prefix within a Redis database. Redis's INFO
   * command does not show such quotas.
   */
  List<String> redisQuotaWarnings() {
    return evictingQuotas().keySet().stream()
        .filter(prefix -> prefix.toStringUtf8().matches("(?s)redis/\\d+/.+"))
        .map(CopyWarnings::evictionWarning)
        .toList();
  }

  private static String evictionWarning(ByteString prefix) {
    return "warning: the quota of %s evicts, so it may not keep all of its keys."
        .formatted(OneLine.ofBytes(prefix.toByteArray()));
  }

  /**
   * Wraps an import's destination so that, on completion, it reports the evicting quotas that cover
   * any written key.
   */
  KeyTarget withQuotaCheck(KeyTarget target, CopyReport report) {
    Map<ByteString, JsonNode> quotas = evictingQuotas();
    return quotas.isEmpty() ? target : new QuotaCheckingTarget(target, quotas, report);
  }

  private Map<ByteString, JsonNode> evictingQuotas() {
    Map<ByteString, JsonNode> quotas = new LinkedHashMap<>();
    for (JsonNode quota : get(balancer, "/api/quotas").path("quotas")) {
      if (quota.path("evicts").asBoolean(false)) {
        quotas.put(ByteString.copyFromUtf8(quota.path("prefix").asString("")), quota);
      }
    }
    return quotas;
  }

  private boolean hasKeys(String path) {
    return !get(balancer.withMaxTimeout(TIMEOUT), path).path("keys").isEmpty();
  }

  /**
   * Fetches a document, or returns a missing node on failure. The user may lack permission for the
   * query, which must not fail the copy.
   */
  private static JsonNode get(HttpApi balancer, String path) {
    try {
      return balancer.get(path);
    } catch (CommandFailure e) {
      return Json.MAPPER.missingNode();
    }
  }

  private final class QuotaCheckingTarget implements KeyTarget {
    private final KeyTarget target;
    private final Map<ByteString, JsonNode> quotasBefore;
    private final CopyReport report;
    private final Map<ByteString, Long> importedBytes = new LinkedHashMap<>();

    QuotaCheckingTarget(
        KeyTarget target, Map<ByteString, JsonNode> quotasBefore, CopyReport report) {
      this.target = target;
      this.quotasBefore = quotasBefore;
      this.report = report;
    }

    @Override
    public void write(SourceKey key) {
      long[] bytes = {key.name().size()};
      target.write(key.withObserver(element -> bytes[0] += element.bytes()));
      quotasBefore.keySet().stream()
          .filter(key.name()::startsWith)
          .forEach(prefix -> importedBytes.merge(prefix, bytes[0], Long::sum));
    }

    @Override
    public void writeLibrary(ByteString code) {
      target.writeLibrary(code);
    }

    @Override
    public void flush() {
      target.flush();
    }

    /**
     * Finishes the import and checks the quotas. Eviction lags behind the writes, so the sizes are
     * checked in addition to the eviction counter.
     */
    @Override
    public void finish() {
      target.finish();
      Map<ByteString, JsonNode> quotasAfter = evictingQuotas();
      importedBytes.forEach((prefix, bytes) -> {
        JsonNode old = Objects.requireNonNull(quotasBefore.get(prefix));
        JsonNode current = quotasAfter.getOrDefault(prefix, old);
        String quota = "the quota of " + OneLine.ofBytes(prefix.toByteArray());
        // If the import skipped keys that already existed, its byte count overstates what was
        // stored, and is ignored.
        if (current.path("evictedKeys").asLong(0) > old.path("evictedKeys").asLong(0)
            || Math.max(report.keptExisting() == 0 ? bytes : 0, current.path("usedBytes").asLong(0))
                > current.path("limitBytes").asLong(0)) {
          report.fail(
              "not all keys stay: "
                  + quota
                  + " is full, and evicts. Raise or remove it, and import again.");
        } else {
          report.printNotice(evictionWarning(prefix));
        }
      });
    }
  }
}
