package dev.flotilla.redis.pubsub;

import com.google.protobuf.ByteString;
import dev.flotilla.client.history.TaskLoop;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.KvRequest.Consistency;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.level.Levels;
import dev.flotilla.redis.view.KeyEvent;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The cluster's {@code notify-keyspace-events}, which is the value of a key. Only the engine's loop
 * may refresh or change it, but any thread may ask.
 */
public final class NotificationSetting {

  public static final ByteString KEY =
      ByteString.copyFromUtf8("redis/settings/notify-keyspace-events");

  private static final int MAX_BYTES = 64;

  /** Each balancer refreshes it once a second. */
  private static final long SPREAD_NANOS = TimeUnit.MILLISECONDS.toNanos(1_200);

  private final KvService router;
  private final TaskLoop loop;
  private Runnable whenChanged = () -> {};

  /** Null while it is not set. */
  private volatile @Nullable EventFlags stored;

  private volatile boolean wantsNotes;

  /** From the first refresh until the first answer. */
  private volatile boolean isAwaited;

  private boolean isKnown;
  private boolean reading;

  /** How often it was changed here. A read from before a change must not undo that. */
  private long changes;

  NotificationSetting(KvService router, TaskLoop loop) {
    this.router = router;
    this.loop = loop;
  }

  void onChange(Runnable listener) {
    whenChanged = listener;
  }

  /** Whether commits must name their events. */
  public boolean wantsNotes() {
    return wantsNotes || (isAwaited && hasLevel());
  }

  private boolean hasLevel() {
    return router.layout().level() >= Levels.V0_5;
  }

  /** Whether it has been read, or cannot be set at the cluster's level. */
  boolean isKnown() {
    return isKnown || (router.knowsLevel() && !hasLevel());
  }

  /** Whether they must also say which keys they create. */
  public boolean wantsNewKeys() {
    return wantsNotes && flags().has(KeyEvent.NEW.flag());
  }

  EventFlags flags() {
    return Objects.requireNonNullElse(stored, EventFlags.UNSET);
  }

  /** As CONFIG GET gives it. */
  public String text() {
    EventFlags flags = stored;
    return flags == null ? EventFlags.WHILE_UNSET : flags.text();
  }

  /** Whether setting it to this would change nothing. */
  public boolean is(EventFlags wanted) {
    return flags().equals(wanted);
  }

  /** Whether a caller who cannot change it may take this for granted. */
  public boolean covers(EventFlags wanted) {
    return wanted.isOn()
        && (wanted.isWithin(EventFlags.WHILE_UNSET) || wanted.isWithin(flags().letters()));
  }

  /** Reads it again. Until the first answer, commits name their events in case they are wanted. */
  public void refresh() {
    isAwaited = !isKnown;
    if (reading || !hasLevel()) {
      return;
    }
    reading = true;

    long changesBefore = changes;
    KvRequest read = KvRequest.Read.ofValue(KEY.toByteArray(), MAX_BYTES, Consistency.LINEARIZABLE);
    loop.whenDone(
        router.execute(read, CallOptions.DEFAULT),
        (answer, _) -> {
          reading = false;
          if (changes == changesBefore && answer instanceof KvAnswer.Found found) {
            take(found.value() == null ? null : EventFlags.parse(found.value().toStringUtf8()));
          } else if (changes == changesBefore && answer instanceof KvAnswer.Absent) {
            take(null);
          }
        });
  }

  /** Gives the write's answer; after a success only when the other balancers should know. */
  public CompletableFuture<KvAnswer> change(EventFlags wanted) {
    CompletableFuture<KvAnswer> done = new CompletableFuture<>();
    Put.Builder put = Put.newBuilder().setKey(KEY).setValue(ByteString.copyFromUtf8(wanted.text()));
    loop.whenDone(
        router.execute(new KvRequest.Write(Command.newBuilder().setPut(put)), CallOptions.DEFAULT),
        (answer, bug) -> {
          if (bug != null) {
            done.completeExceptionally(bug);
          } else if (answer instanceof KvAnswer.Written) {
            changes++;
            take(wanted);
            loop.after(SPREAD_NANOS, () -> done.complete(answer));
          } else {
            done.complete(answer);
          }
        });
    return done;
  }

  private void take(@Nullable EventFlags flags) {
    isKnown = true;
    stored = flags;
    wantsNotes = flags().needsNotes();
    isAwaited = false;
    whenChanged.run();
  }
}
