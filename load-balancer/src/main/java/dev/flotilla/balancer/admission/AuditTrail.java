package dev.flotilla.balancer.admission;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.google.protobuf.ByteString;
import dev.flotilla.common.audit.DeletionLogLimiter;
import dev.flotilla.common.audit.MassDeletions;
import dev.flotilla.common.task.PeriodicTask;
import dev.flotilla.common.task.Tasks;
import dev.flotilla.control.cluster.ClusterEvent;
import dev.flotilla.proto.admin.v1.MassDeletion;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * The audit log, one JSON line per event. Failed logins, denied operations, mass deletions and
 * administrative actions are always logged; reads and writes optionally. Keys are logged, values
 * never.
 *
 * <p>Lines wait in a bounded queue, so a slow disk delays no request. When the queue is full, the
 * line is dropped, and a later line has the count; if the log is required, the action is refused.
 * Thread-safe.
 */
public final class AuditTrail implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(AuditTrail.class);
  private static final JsonMapper JSON = new JsonMapper();
  private static final int MAX_QUEUED_LINES = 8_192;

  /** Further room in the queue, which a flood of denials or operations cannot take from actions. */
  private static final int RESERVED_LINES = 1_024;

  private static final long LOSS_REPORT_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long RETRY_MILLIS = 1_000;
  private static final long CLOSE_MILLIS = 1_000;
  private static final long DELETION_SUMMARY_CHECK_MILLIS = 5_000;

  /** The limit per user or anonymous address. A flood would rotate older lines out of the log. */
  private static final int MAX_DENIALS_PER_SECOND = 20;

  /** Longer keys are truncated. */
  private static final int MAX_KEY_BYTES = 1 << 10;

  /** Keys logged per transaction, which may have thousands. */
  private static final int MAX_KEYS = 128;

  // Lower limits for denials: any user can cause them and could flood the log.
  private static final int MAX_DENIAL_KEYS = 4;
  private static final int MAX_DENIAL_BYTES = 128;

  /** Which permitted operations are logged. */
  public enum Operations {
    @JsonProperty("none")
    NONE,
    @JsonProperty("writes")
    WRITES,
    @JsonProperty("all")
    ALL
  }

  /** The settings of the log. If it is required, an action that cannot be logged is rejected. */
  public record Options(Operations operations, boolean required) {
    public static final Options DEFAULT = new Options(Operations.NONE, /* required= */ false);
  }

  /** The destination of audit lines. */
  public interface Sink {
    /** Writes one line, which is retried after an {@link IOException}. */
    void write(String line) throws IOException;
  }

  private final Options options;
  private final Sink sink;
  private final BlockingQueue<String> lines =
      new ArrayBlockingQueue<>(MAX_QUEUED_LINES + RESERVED_LINES);
  private final Counter dropped;

  /** The dropped lines that the log does not mention yet. */
  private final AtomicLong unreported = new AtomicLong();

  private final DeletionLogLimiter deletions;

  private final Thread writer = Thread.ofVirtual().name("audit").unstarted(this::writeAll);

  private final PeriodicTask writeTask = Tasks.PROCESS.named("audit-log");

  private volatile boolean failing;

  public AuditTrail(Options options, Sink sink, MeterRegistry registry) {
    this(options, sink, _ -> {}, registry);
  }

  /** Starts the writer thread. {@code onDeletion} gets each mass deletion and must not block. */
  public AuditTrail(
      Options options, Sink sink, Consumer<MassDeletion> onDeletion, MeterRegistry registry) {
    this.options = options;
    this.sink = sink;
    this.dropped =
        Counter.builder("flotilla_balancer_audit_dropped")
            .description("Audit log lines dropped because the queue was full.")
            .register(registry);
    this.deletions =
        new DeletionLogLimiter(
            System::nanoTime,
            deletion -> {
              offer(lineOf(deletion));
              onDeletion.accept(deletion);
            });
    writer.start();
  }

  /** Logs a failed authentication. */
  public void logFailedLogin(Caller caller, String reason) {
    logDenial(caller, event("log-in-refused", caller.name()).put("text", reason));
  }

  /** Logs a denied request, whose text is the operation or the path. */
  public void logDenial(Caller caller, String text, List<ByteString> keys) {
    String truncated = text.substring(0, Math.min(text.length(), MAX_DENIAL_BYTES));
    ObjectNode event = event("denied", caller.name()).put("text", truncated);
    logDenial(caller, withKeys(event, keys, MAX_DENIAL_KEYS, MAX_DENIAL_BYTES));
  }

  private void logDenial(Caller caller, ObjectNode event) {
    if (caller.usage.denials.tryAcquire(MAX_DENIALS_PER_SECOND, System.nanoTime())) {
      offerUnlessCrowded(event);
    } else {
      drop();
    }
  }

  /** Logs an administrative action, such as {@code step-down g1}, with a one-sentence result. */
  public void logAdminAction(Caller caller, String text, String result) {
    offer(event("admin", caller.name()).put("text", text).put("result", result));
  }

  /** Logs a cluster event observed by this balancer, in the same format as nodes do. */
  public void logClusterEvent(ClusterEvent event) {
    ObjectNode line =
        JSON.createObjectNode()
            .put("at", Instant.ofEpochMilli(event.atMillis()).toString())
            .put("event", event.kind().text());
    if (event.group() != null) {
      line.put("group", event.group()).put("term", event.term());
    }
    if (event.node() != null) {
      line.put("node", event.node());
    }
    offer(line.put("text", event.text()));
  }

  /**
   * Logs a mass deletion. Must be called before the first key is deleted. Returns false if the
   * deletion must be rejected because it cannot be logged.
   */
  public boolean logMassDeletion(Caller caller, MassDeletion.Builder deletion) {
    if (mustRejectActions()) {
      return false;
    }
    // Record a time just before the deletion, to which a point-in-time restore can return.
    long atMillis = MassDeletions.restorePoint(System.currentTimeMillis());
    deletions.add(deletion.setAtMillis(atMillis).setCaller(caller.name()).build());
    return true;
  }

  private static ObjectNode lineOf(MassDeletion deletion) {
    return JSON.createObjectNode()
        .put("at", Instant.ofEpochMilli(deletion.getAtMillis()).toString())
        .put("node", "balancer")
        .put("event", MassDeletions.EVENT)
        .put("text", MassDeletions.describe(deletion))
        .put("caller", deletion.getCaller());
  }

  /** Returns whether permitted writes, or else permitted reads, are logged. */
  public boolean logsOperations(boolean writes) {
    return switch (options.operations) {
      case NONE -> false;
      case WRITES -> writes;
      case ALL -> true;
    };
  }

  /** Logs a permitted operation before it runs. If this returns false, it must be rejected. */
  public boolean logOperation(Caller caller, String text, List<ByteString> keys) {
    if (options.required && failing) {
      return false;
    }
    ObjectNode event = event("operation", caller.name()).put("text", text);
    boolean queued = offerUnlessCrowded(withKeys(event, keys, MAX_KEYS, MAX_KEY_BYTES));
    return queued || !options.required;
  }

  /** Whether an administrative action must be refused, because it cannot be logged. */
  public boolean mustRejectActions() {
    return options.required && (failing || lines.remainingCapacity() == 0);
  }

  private static ObjectNode event(String event, String caller) {
    return JSON.createObjectNode()
        .put("at", Instant.now().toString())
        .put("event", event)
        .put("caller", caller);
  }

  /** Adds the keys, truncated. Keys that are not UTF-8 go into a separate list, as base64. */
  private static ObjectNode withKeys(
      ObjectNode event, List<ByteString> keys, int maxKeys, int maxKeyBytes) {
    if (keys.size() > maxKeys) {
      event.put("more_keys", keys.size() - maxKeys);
    }
    for (ByteString whole : keys.subList(0, Math.min(keys.size(), maxKeys))) {
      ByteString key = whole.substring(0, Math.min(whole.size(), maxKeyBytes));
      if (key.isValidUtf8()) {
        event.withArrayProperty("keys").add(key.toStringUtf8());
      } else {
        event.withArrayProperty("keys_base64").add(key.toByteArray());
      }
    }
    return event;
  }

  private boolean offerUnlessCrowded(ObjectNode event) {
    if (lines.size() < MAX_QUEUED_LINES) {
      return offer(event);
    }
    drop();
    return false;
  }

  private boolean offer(ObjectNode event) {
    boolean queued = lines.offer(JSON.writeValueAsString(event));
    if (!queued) {
      drop();
    }
    return queued;
  }

  private void drop() {
    dropped.increment();
    unreported.incrementAndGet();
  }

  private String takeLossReport() {
    return JSON.writeValueAsString(
        JSON.createObjectNode()
            .put("at", Instant.now().toString())
            .put("event", "lines-dropped")
            .put("text", "lines that were left out: " + unreported.getAndSet(0)));
  }

  private void writeAll() {
    long reportedNanos = System.nanoTime();
    try {
      while (true) {
        String line = lines.poll(DELETION_SUMMARY_CHECK_MILLIS, TimeUnit.MILLISECONDS);
        if (line != null) {
          write(line);
        }
        if (unreported.get() > 0 && System.nanoTime() - reportedNanos >= LOSS_REPORT_NANOS) {
          reportedNanos = System.nanoTime();
          write(takeLossReport());
        }
        deletions.flushIfDue();
      }
    } catch (InterruptedException closed) {
      drainQueue();
    }
  }

  private void drainQueue() {
    try {
      for (String line = lines.poll(); line != null; line = lines.poll()) {
        sink.write(line);
      }
      if (unreported.get() > 0) {
        sink.write(takeLossReport());
      }
    } catch (IOException e) {
      log.error("event=audit-failing the last lines of the audit log are lost", e);
    }
  }

  private void write(String line) throws InterruptedException {
    while (!writeTask.run(() -> sink.write(line))) {
      if (!failing) {
        log.error("event=audit-failing the audit log cannot be written");
      }
      failing = true;
      Thread.sleep(RETRY_MILLIS); // the disk may be full for a while
    }
    failing = false;
  }

  /** Flushes the queue, waiting at most one second. */
  @Override
  public void close() {
    deletions.flush();
    writeTask.close();
    writer.interrupt();
    try {
      writer.join(CLOSE_MILLIS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
