package dev.flotilla.launcher.connect;

import dev.flotilla.control.load.SlowReport;
import dev.flotilla.control.load.TopReport;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A client for a balancer's load statistics ({@code /api/top}) and slow operation log. */
public record LoadApi(HttpApi http) {
  private static final String SLOW_LOG_PATH = "/api/slow";

  public TopReport top(int rows) {
    return read(http.send("GET", "/api/top?limit=" + rows), TopReport.class);
  }

  public SlowReport slowLog(int entries) {
    return read(http.send("GET", SLOW_LOG_PATH + "?limit=" + entries), SlowReport.class);
  }

  /** Changes the slow log's settings. A null argument leaves its setting unchanged. */
  public SlowReport configureSlowLog(@Nullable String slowerThan, @Nullable Integer maxEntries) {
    Map<String, String> settings = new HashMap<>();
    if (slowerThan != null) {
      settings.put("slowerThan", slowerThan);
    }
    if (maxEntries != null) {
      settings.put("maxEntries", maxEntries.toString());
    }
    return read(http.post(SLOW_LOG_PATH, settings), SlowReport.class);
  }

  public SlowReport resetSlowLog() {
    return read(http.send("DELETE", SLOW_LOG_PATH), SlowReport.class);
  }

  /** Parses a response. Fails on a 404, which comes from a release that lacks the endpoint. */
  private static <T> T read(HttpApi.Response response, Class<T> type) {
    return TopologyApi.read(response.status() == 404 ? response.orFail("") : response, type);
  }
}
