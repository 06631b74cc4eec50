package dev.flotilla.balancer.load;

import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.LatencyPhase;
import dev.flotilla.control.load.SlowReport;
import dev.flotilla.proto.load.v1.SlowEntry;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.LongSummaryStatistics;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Builds the slow log report for one user, with key names redacted by that user's permissions. */
record SlowReports(KeyNames names) {

  SlowReport build(ClusterLoad.MergedSlowLog slowLog, int limit) {
    Map<LatencyPhase, LongSummaryStatistics> byCause = new EnumMap<>(LatencyPhase.class);
    for (SlowEntry entry : slowLog.entries()) {
      byCause
          .computeIfAbsent(causeOf(entry), _ -> new LongSummaryStatistics())
          .accept(entry.getMicros());
    }
    return new SlowReport(
        slowLog.slowLogSettings().getSlowerThanMicros(),
        slowLog.slowLogSettings().getMaxEntries(),
        slowLog.entries().size(),
        byCause.entrySet().stream()
            .map(cause ->
                new SlowReport.Cause(
                    cause.getKey().text(),
                    (int) cause.getValue().getCount(),
                    cause.getValue().getSum()))
            .sorted(Comparator.comparingLong(SlowReport.Cause::micros).reversed())
            .toList(),
        slowLog.entries().stream().limit(limit).map(this::toReportEntry).toList(),
        slowLog.sources());
  }

  /** Returns the time spent in a phase, whose wire name is "part". */
  private static long microsOf(SlowEntry entry, LatencyPhase phase) {
    return entry.getPartMicrosOrDefault(phase.text(), 0);
  }

  private static LatencyPhase causeOf(SlowEntry entry) {
    return Collections.max(
        List.of(LatencyPhase.values()), Comparator.comparingLong(phase -> microsOf(entry, phase)));
  }

  private SlowReport.Entry toReportEntry(SlowEntry entry) {
    Map<String, Long> phaseMicros = new LinkedHashMap<>();
    for (LatencyPhase phase : LatencyPhase.values()) {
      if (microsOf(entry, phase) > 0) {
        phaseMicros.put(phase.text(), microsOf(entry, phase));
      }
    }
    return new SlowReport.Entry(
        entry.getId(),
        // The id is also the end time in microseconds since the epoch.
        entry.getId() / 1_000,
        entry.getMicros(),
        entry.getProtocol(),
        entry.getCommand(),
        emptyToNull(entry.getScript()),
        entry.getKeysList().stream().map(key -> names.show(entry.getKeyspace(), key)).toList(),
        entry.getKeyCount(),
        entry.hasUser() ? entry.getUser() : null,
        entry.getConnection(),
        emptyToNull(entry.getConnectionName()),
        entry.getBalancer(),
        entry.getOutcome(),
        emptyToNull(entry.getError()),
        phaseMicros,
        causeOf(entry).text(),
        entry.getRestarts(),
        explain(entry));
  }

  private static @Nullable String emptyToNull(String text) {
    return text.isEmpty() ? null : text;
  }

  private String explain(SlowEntry entry) {
    LatencyPhase cause = causeOf(entry);
    String group = names.group(entry.getGroup()).map(GroupView::name).orElse("its group");
    String activity =
        switch (cause) {
          case QUEUED -> "waiting behind other commands";
          case READING -> "reading";
          case COMPUTING -> entry.getScript().isEmpty() ? "computing" : "running its script";
          case LOCK -> "waiting for a key that others had locked or kept changing";
          case LEADER -> "waiting for a leader of " + group;
          case MOVE -> "waiting for its slot to move";
          case COMMITTING -> "committing";
        };
    int restarts = entry.getRestarts();
    return String.format(
        Locale.ROOT,
        "It spent %d %% %s%s.",
        Math.round(100.0 * microsOf(entry, cause) / Math.max(1, entry.getMicros())),
        activity,
        restarts == 0 ? "" : ", and began again " + (restarts == 1 ? "once" : restarts + " times"));
  }
}
