package dev.flotilla.redis.lane;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.CommandSpec;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Tells the audit log of the keys that only a run has found, before the commit. */
final class UnnamedKeys {
  private UnnamedKeys() {}

  /** False if the job must not take effect, because the log cannot be written. */
  static boolean audit(Job job) {
    if (job.result.unnamed.isEmpty()) {
      return true;
    }
    // Writes come first, because a line of the log has room for only so many keys.
    Map<CommandSpec, Set<ByteString>> lines = new LinkedHashMap<>();
    job.result.unnamed.stream()
        .filter(access -> !job.audited.contains(access))
        .sorted(Comparator.comparing(access -> !access.write()))
        .forEach(access ->
            lines.computeIfAbsent(access.command(), _ -> new LinkedHashSet<>()).add(access.key()));
    job.audited = job.result.unnamed;
    return lines.entrySet().stream()
        .allMatch(line -> job.caller.auditor.audit(line.getKey(), List.copyOf(line.getValue())));
  }
}
