package dev.flotilla.launcher.connect;

import com.google.protobuf.ByteString;
import dev.flotilla.common.text.OneLine;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.transfer.CopyOutcome;
import dev.flotilla.transfer.CopyReport;
import dev.flotilla.transfer.KeyTarget;
import dev.flotilla.transfer.SourceKey;
import dev.flotilla.transfer.cluster.StoredLibraries;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * Checks for the data that an export omits, and for imported keys that may be evicted by a quota (a
 * size limit on a key prefix).
 */
public final class CopyWarnings {

  private final HttpApi balancer;

  public CopyWarnings(HttpApi balancer) {
    this.balancer = balancer;
  }

  /** Reports an etcd keyspace that an export leaves out, unless it is known to be empty. */
  public void reportKeyspace(String name, CopyReport report) {
    JsonNode page = get(balancer, "/api/keyspace/keys" + HttpApi.query("group", name, "limit", 1));
    String advice = "copy it with flotilla import --etcd, and export with --without-etcd";
    if (page == null) {
      report.add(CopyOutcome.UNKNOWN, "whether the keyspace " + name + " has keys", advice);
    } else if (!page.path("keys").isEmpty() || page.hasNonNull("cursor")) {
      report.omit("the keyspace " + name, advice);
    }
  }

  /** Reports the keys that a copy into Redis leaves out, unless it is known that there are none. */
  public void reportNonRedisKeys(CopyReport report) {
    String advice = "export them as JSON lines, and give this copy the prefix redis/";
    List<Optional<Boolean>> answers =
        List.of(
            hasKeys("/v1/kv" + HttpApi.query("end", "redis/", "limit", 1)),
            hasKeys("/v1/kv" + HttpApi.query("start", "redis0", "limit", 1)));
    if (answers.contains(Optional.of(true))) {
      report.omit("the keys outside redis/", advice);
    } else if (answers.contains(Optional.<Boolean>empty())) {
      report.add(CopyOutcome.UNKNOWN, "whether there are keys outside redis/", advice);
    }
  }

  /**
   * Returns a warning if the prefix excludes the internal key that stores the Redis function
   * libraries.
   */
  public Optional<String> omittedFunctionsWarning(String prefix) {
    String key = StoredLibraries.KEY.toStringUtf8();
    return !key.startsWith(prefix)
            && hasKeys("/v1/kv" + HttpApi.query("prefix", key, "limit", 1)).orElse(true)
        ? Optional.of("warning: functions are exported only without a PREFIX.")
        : Optional.empty();
  }

  /**
   * Returns a warning for each evicting quota on a prefix within a Redis database. Redis's INFO
   * command does not show such quotas.
   */
  public List<String> redisQuotaWarnings() {
    return evictingQuotas(CopyReport.silent()).keySet().stream()
        .filter(prefix -> prefix.toStringUtf8().matches("(?s)redis/\\d+/.+"))
        .map(CopyWarnings::evictionWarning)
        .toList();
  }

  /** Reports it if the quotas cannot be read. */
  public void reportUnknownQuotas(CopyReport report) {
    var _ = evictingQuotas(report);
  }

  private static String evictionWarning(ByteString prefix) {
    return "warning: the quota of %s evicts, so it may not keep all of its keys."
        .formatted(OneLine.ofBytes(prefix.toByteArray()));
  }

  /**
   * Wraps an import's destination so that, on completion, it reports the evicting quotas that cover
   * any written key.
   */
  public KeyTarget withQuotaCheck(KeyTarget target, CopyReport report) {
    Map<ByteString, JsonNode> quotas = evictingQuotas(report);
    return quotas.isEmpty() ? target : new QuotaCheckingTarget(target, quotas, report);
  }

  /**
   * Returns the evicting quotas by prefix. If they are unknown, it reports that and returns none.
   */
  private Map<ByteString, JsonNode> evictingQuotas(CopyReport report) {
    JsonNode document = get(balancer, "/api/quotas");
    if (document == null) {
      report.add(
          CopyOutcome.UNKNOWN,
          "whether a quota evicts these keys",
          "reading the quotas needs a balancer and the privilege observe; or add --skip-quota-check");
      return Map.of();
    }
    Map<ByteString, JsonNode> quotas = new LinkedHashMap<>();
    for (JsonNode quota : document.path("quotas")) {
      if (quota.path("evicts").asBoolean(false)) {
        quotas.put(ByteString.copyFromUtf8(quota.path("prefix").asString("")), quota);
      }
    }
    return quotas;
  }

  /** Returns whether a listing has any keys, or empty if that is unknown. */
  private Optional<Boolean> hasKeys(String listing) {
    return Optional.ofNullable(get(balancer, listing)).map(page -> !page.path("keys").isEmpty());
  }

  /**
   * Fetches a document, which is empty if the cluster lacks the feature. Returns null after any
   * other failure, such as a missing permission.
   */
  private static @Nullable JsonNode get(HttpApi balancer, String path) {
    try {
      HttpApi.Response response = balancer.send("GET", path);
      return response.status() == 200 || response.status() == 404 ? response.document() : null;
    } catch (CommandFailure e) {
      return null;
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
    public void raiseRevisions(long highest) {
      target.raiseRevisions(highest);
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
      Map<ByteString, JsonNode> quotasAfter = evictingQuotas(report);
      importedBytes.forEach((prefix, bytes) -> {
        JsonNode old = Objects.requireNonNull(quotasBefore.get(prefix));
        JsonNode current = quotasAfter.getOrDefault(prefix, old);
        String quota = "the quota of " + OneLine.ofBytes(prefix.toByteArray());
        // If the import skipped keys that already existed, its byte count overstates what was
        // stored, and is ignored.
        if (current.path("evictedKeys").asLong(0) > old.path("evictedKeys").asLong(0)
            || Math.max(
                    report.total(CopyOutcome.KEPT) == 0 ? bytes : 0,
                    current.path("usedBytes").asLong(0))
                > current.path("limitBytes").asLong(0)) {
          report.add(
              CopyOutcome.UNKNOWN,
              "not all keys stay",
              quota + " is full, and evicts. Raise or remove it, and repeat the command.");
        } else {
          report.printNotice(evictionWarning(prefix));
        }
      });
    }
  }
}
