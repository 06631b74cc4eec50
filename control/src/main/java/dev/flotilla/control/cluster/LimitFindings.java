package dev.flotilla.control.cluster;

import com.google.protobuf.ByteString;
import dev.flotilla.control.cluster.ClusterEvent.Severity;
import dev.flotilla.control.cluster.Finding.Runbook;
import dev.flotilla.control.load.RecentRefusals;
import dev.flotilla.proto.load.v1.LimitRefusal;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;

/**
 * Creates a {@link Diagnosis}'s findings about Redis commands that were recently refused for
 * exceeding a limit. These are only warnings, because the cluster still serves all other commands.
 */
final class LimitFindings {
  private static final int MAX_SHOWN_KEY_BYTES = 200;

  private LimitFindings() {}

  static List<Finding> of(ClusterView view) {
    return view.refusals().stream().map(LimitFindings::warning).toList();
  }

  private static Finding warning(LimitRefusal refusal) {
    String cause =
        "%s%s exceeded a limit at %s in the last %s minutes%s"
            .formatted(
                refusal.getCommand().toUpperCase(Locale.ROOT).replace('|', ' '),
                describeKey(refusal),
                refusal.getBalancer(),
                RecentRefusals.RETENTION_MINUTES,
                refusal.getError().isEmpty() ? "" : " (" + refusal.getError() + ")");
    return new Finding(
        Severity.WARN,
        List.of(),
        List.of("the Redis port"),
        Phrase.plain(cause.replaceAll("\\p{C}", "?")),
        Phrase.plain(remedy(refusal.getLimit())),
        List.of(),
        Runbook.LIMIT_EXCEEDED,
        0);
  }

  private static String remedy(String limit) {
    return switch (limit) {
      case "memory" -> "give the balancers more memory, with -Xmx in FLOTILLA_JAVA_OPTS";

      case "key_size" -> "use a shorter key";
      case "value_size" -> "split the value, or raise limits.value-bytes if it is below 4 MiB";
      case "time" -> "split the work into smaller commands";
      default -> "see docs/reference/limits.md";
    };
  }

  private static String describeKey(LimitRefusal refusal) {
    if (!refusal.hasKey()) {
      return " on a key that you may not read";
    }
    return refusal.getKey().isEmpty() ? "" : " on the key " + quoted(refusal.getKey());
  }

  /** Quotes a key in the syntax of redis-cli, so that a binary name is exact and safe to print. */
  private static String quoted(ByteString key) {
    StringBuilder text = new StringBuilder("\"");
    for (int i = 0; i < Math.min(key.size(), MAX_SHOWN_KEY_BYTES); i++) {
      byte next = key.byteAt(i);
      if (next < ' ' || next > '~') {
        text.append("\\x").append(HexFormat.of().toHexDigits(next));
      } else {
        text.append(next == '"' || next == '\\' ? "\\" : "").append((char) next);
      }
    }
    return text.append(key.size() > MAX_SHOWN_KEY_BYTES ? "\"..." : "\"").toString();
  }
}
