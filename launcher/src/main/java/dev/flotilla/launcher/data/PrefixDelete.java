package dev.flotilla.launcher.data;

import dev.flotilla.client.routing.scan.RangeDelete;
import dev.flotilla.launcher.connect.HttpApi;
import dev.flotilla.launcher.exit.CommandFailure;
import tools.jackson.databind.JsonNode;

/** Deletes all keys with a prefix, in bounded requests so that none of them times out. */
final class PrefixDelete {
  private PrefixDelete() {}

  /** Deletes the keys with the prefix, or all keys if it is empty, and returns their number. */
  static long run(HttpApi api, String prefix) {
    long deleted = 0;
    String cursor = "";
    do {
      JsonNode page = deletePage(api, prefix, cursor, deleted);
      deleted += page.path("deleted").asLong();
      cursor = page.path("cursor").isString() ? page.path("cursor").asString() : "";
    } while (!cursor.isEmpty());
    return deleted;
  }

  private static JsonNode deletePage(HttpApi api, String prefix, String cursor, long deleted) {
    String query =
        HttpApi.query(
            "prefix",
            prefix,
            "all",
            prefix.isEmpty() ? "true" : null,
            "limit",
            RangeDelete.MAX_STEP_KEYS,
            "cursor",
            cursor);
    try {
      JsonNode page = api.send("DELETE", "/v1/kv" + query).orFail("").document();
      if (!page.path("deleted").isIntegralNumber()) {
        throw CommandFailure.failed(
            "The answer is not a count of keys.", "Check the URL of the balancer.");
      }
      return page;
    } catch (CommandFailure e) {
      if (deleted == 0) {
        throw e;
      }
      throw new CommandFailure(
          e.exitCode(),
          "Stopped after " + deleted + " deleted keys. " + e.getMessage(),
          "Run the command again to delete the rest.",
          e);
    }
  }
}
