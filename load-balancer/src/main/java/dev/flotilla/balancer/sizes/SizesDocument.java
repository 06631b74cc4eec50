package dev.flotilla.balancer.sizes;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.http.HttpProblem;
import dev.flotilla.balancer.http.JsonBody;
import dev.flotilla.proto.kv.v1.SizedKey;
import dev.flotilla.proto.operation.ValueTypes;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Builds the JSON response of {@code /api/sizes}, in which sub-prefixes are called "folders".
 *
 * @param limit the maximum number of sub-prefixes to list
 * @param restricted whether some keys are excluded because the caller may not read them
 */
record SizesDocument(ByteString prefix, int limit, boolean restricted) {
  /** The maximum total size of the listed sub-prefixes. The list is truncated at this size. */
  private static final int MAX_NAMES_BYTES = 512 << 10;

  ObjectNode of(SizeTally tally) {
    ObjectNode json = amount(named(JsonBody.object(), "prefix", prefix), tally.total());
    json.put("restricted", restricted);
    ArrayNode folders = json.putArray("folders");
    Amount others = tally.total().minus(tally.direct());
    int namesBytes = 0;
    for (SizeTally.Folder folder : tally.folders(limit)) {
      ByteString name = prefix.concat(folder.name());
      namesBytes += name.size();
      if (namesBytes > MAX_NAMES_BYTES) {
        break;
      }
      amount(named(folders.addObject(), "prefix", name), folder.amount())
          .put("exact", folder.lostBytes() == 0);
      others = others.minus(folder.amount());
    }
    amount(json.putObject("otherFolders"), others);
    amount(json.putObject("direct"), tally.direct());
    ArrayNode largest = json.putArray("largest");
    for (SizedKey key : tally.largest()) {
      named(largest.addObject(), "key", key.getKey())
          .put("type", ValueTypes.name(key.getType()))
          .put("bytes", key.getBytes());
    }
    return json;
  }

  static ObjectNode progress(double share, Amount soFar) {
    return amount(JsonBody.object().put("progress", Math.floor(share * 1_000) / 1_000), soFar);
  }

  static ObjectNode error(HttpProblem problem) {
    ObjectNode json = JsonBody.object();
    json.putObject("error")
        .put("status", problem.status())
        .put("code", problem.code())
        .put("detail", problem.detail());
    return json;
  }

  private static ObjectNode amount(ObjectNode json, Amount amount) {
    return json.put("keys", amount.keys())
        .put("bytes", amount.bytes())
        .put("keysWithTtl", amount.keysWithTtl());
  }

  private static ObjectNode named(ObjectNode json, String field, ByteString name) {
    return name.isValidUtf8()
        ? json.put(field, name.toStringUtf8())
        : json.put(field + "Base64", name.toByteArray());
  }
}
