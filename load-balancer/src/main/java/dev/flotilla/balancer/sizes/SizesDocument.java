package dev.flotilla.balancer.sizes;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.http.HttpProblem;
import dev.flotilla.balancer.http.JsonBody;
import dev.flotilla.common.operation.ValueTypes;
import dev.flotilla.proto.kv.v1.SizedKey;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Builds the JSON response of {@code /api/sizes}, which totals the keys under a prefix. The
 * response calls sub-prefixes "folders", and keys without a sub-prefix "direct".
 *
 * @param limit the maximum number of sub-prefixes to list
 * @param restricted whether some keys are excluded because the caller may not read them
 */
record SizesDocument(ByteString prefix, int limit, boolean restricted) {
  /** The maximum total size of the listed sub-prefixes. The list is truncated at this size. */
  private static final int MAX_NAMES_BYTES = 512 << 10;

  /**
   * Returns the final result. The accumulator uses lossy counting, so a sub-prefix's size may be
   * too low by up to {@code maxErrorBytes}.
   */
  ObjectNode toJson(SizeAccumulator accumulator) {
    ObjectNode json = putTotals(putName(JsonBody.object(), "prefix", prefix), accumulator.total());
    json.put("restricted", restricted);
    ArrayNode folders = json.putArray("folders");
    KeyTotals others = accumulator.total().minus(accumulator.direct());
    int namesBytes = 0;
    for (SizeAccumulator.PrefixEntry entry : accumulator.prefixes(limit)) {
      ByteString name = prefix.concat(entry.name());
      namesBytes += name.size();
      if (namesBytes > MAX_NAMES_BYTES) {
        break;
      }
      putTotals(putName(folders.addObject(), "prefix", name), entry.totals())
          .put("exact", entry.maxErrorBytes() == 0);
      others = others.minus(entry.totals());
    }
    putTotals(json.putObject("otherFolders"), others);
    putTotals(json.putObject("direct"), accumulator.direct());
    ArrayNode largest = json.putArray("largest");
    for (SizedKey key : accumulator.largest()) {
      putName(largest.addObject(), "key", key.getKey())
          .put("type", ValueTypes.name(key.getType()))
          .put("bytes", key.getBytes());
    }
    return json;
  }

  static ObjectNode progress(double fraction, KeyTotals soFar) {
    return putTotals(
        JsonBody.object().put("progress", Math.floor(fraction * 1_000) / 1_000), soFar);
  }

  static ObjectNode error(HttpProblem problem) {
    ObjectNode json = JsonBody.object();
    json.putObject("error")
        .put("status", problem.status())
        .put("code", problem.code())
        .put("detail", problem.detail());
    return json;
  }

  private static ObjectNode putTotals(ObjectNode json, KeyTotals totals) {
    return json.put("keys", totals.keys())
        .put("bytes", totals.bytes())
        .put("keysWithTtl", totals.keysWithTtl());
  }

  private static ObjectNode putName(ObjectNode json, String field, ByteString name) {
    return name.isValidUtf8()
        ? json.put(field, name.toStringUtf8())
        : json.put(field + "Base64", name.toByteArray());
  }
}
