package dev.flotilla.balancer.load;

import dev.flotilla.balancer.admission.AdmissionControl;
import dev.flotilla.client.routing.LatencyPhase;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;

/** Keeps a line for each operation, such as {@code http put [a] write ok}. */
public final class RecordedLines implements OperationListener {
  public final List<String> lines = new CopyOnWriteArrayList<>();
  public final List<Long> nanos = new CopyOnWriteArrayList<>();
  public final List<Map<LatencyPhase, Long>> parts = new CopyOnWriteArrayList<>();
  public final List<Long> sentBytes = new CopyOnWriteArrayList<>();

  public static RecordedLines of(AdmissionControl gate) {
    RecordedLines recorded = new RecordedLines();
    gate.recorder().addListener(recorded);
    return recorded;
  }

  @Override
  public void onOperationEnd(OperationRecord operation) {
    List<String> keys =
        IntStream.range(0, operation.keyCount())
            .mapToObj(i -> operation.keyPrefix().concat(operation.key(i)).toStringUtf8())
            .toList();
    parts.add(operation.timeSpent().nanos());
    nanos.add(operation.nanos());
    sentBytes.add(operation.sentBytes());
    lines.add(
        String.join(
                " ",
                operation.protocol().text(),
                operation.command(),
                keys.toString(),
                operation.writes() ? "write" : "read",
                operation.outcome().text(),
                operation.error() + Objects.toString(operation.script(), ""))
            .strip());
  }
}
