package dev.flotilla.balancer.redis;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.access.Principal;
import dev.flotilla.balancer.admission.Caller;
import dev.flotilla.balancer.load.CallerProtocol;
import dev.flotilla.balancer.load.OperationOutcome;
import dev.flotilla.balancer.load.OperationRecord;
import dev.flotilla.balancer.load.TimeSpent;
import dev.flotilla.client.routing.LatencyPhase;
import dev.flotilla.client.routing.PhaseTimer;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.command.KeyPositions;
import dev.flotilla.redis.job.JobResult;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.session.PendingCommand;
import dev.flotilla.redis.view.RedisKeys;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A Redis command in a connection's queue. Once answered, the same object serves as the command's
 * record for the slow log and the load statistics.
 */
final class ReceivedCommand extends PendingCommand implements OperationRecord {
  /** The prefix of the error for a command whose outcome is unknown. */
  private static final Pattern SCRIPT_NAME = Pattern.compile("\\w{1,64}");

  /** The command's table entry, or null if it is unknown or was rejected before decoding. */
  final @Nullable PortCommand command;

  final long heapBytes;
  final long receivedNanos;

  /**
   * Null until admission control checks the command, just before it starts. This field and the key
   * prefix are captured that late because earlier commands may change user and database.
   */
  private @Nullable Caller caller;

  private ByteString keyPrefix = ByteString.EMPTY;
  private boolean admissionRefused;

  /** The keys, or null if they are a regular range of the arguments, which needs no list. */
  private @Nullable List<ByteString> keys = List.of();

  /** Whether the load statistics have already counted the keys, as for an EXEC. */
  private boolean keysAlreadyCounted;

  private int keyCount;

  private final RedisClient client;
  private Reply reply = Reply.OK;
  private long sentBytes;
  private long endNanos;
  private long latencyNanos;
  private boolean wasMostlyQueued;

  ReceivedCommand(
      RedisClient client,
      @Nullable PortCommand command,
      List<ByteString> args,
      long heapBytes,
      long receivedNanos) {
    super(command == null ? null : command.spec, args);
    this.client = client;
    this.command = command;
    this.heapBytes = heapBytes;
    this.receivedNanos = receivedNanos;
  }

  /** Records the caller, the keys and the decision of admission control. */
  void recordAdmission(CommandSpec spec, boolean refused) {
    caller = client.identity.caller();
    keyPrefix = RedisKeys.prefix(client.session.database());
    admissionRefused = refused;
    if (spec.keyPositions() instanceof KeyPositions.Range range) {
      keys = null;
      keyCount = range.count(arguments.size());
    } else {
      keys = spec.keys(arguments);
      keyCount = keys.size();
    }
  }

  /** Attributes a transaction's keys, which include their database prefix, to this EXEC. */
  void setMultiKeys(List<ByteString> storedKeys) {
    keyPrefix = ByteString.EMPTY;
    keys = storedKeys;
    keyCount = storedKeys.size();
    keysAlreadyCounted = true;
  }

  /**
   * Records the reply and the latency, and whether most of that was spent waiting for the
   * connection's earlier commands.
   */
  void recordReply(
      Reply sent, long bytes, long durationNanos, long nowNanos, boolean mostlyQueued) {
    reply = sent;
    sentBytes = bytes;
    latencyNanos = durationNanos;
    endNanos = nowNanos;
    wasMostlyQueued = mostlyQueued;
  }

  private Caller caller() {
    return caller != null ? caller : client.identity.caller();
  }

  @Override
  public CallerProtocol protocol() {
    return CallerProtocol.REDIS;
  }

  @Override
  public String command() {
    return command == null ? "unknown" : command.spec.name();
  }

  @Override
  public boolean writes() {
    return command != null && command.writes;
  }

  @Override
  public @Nullable String user() {
    Principal principal = caller().principal();
    return principal == null ? null : principal.user();
  }

  /** Returns the client's IP address. */
  @Override
  public String address() {
    return caller().address();
  }

  /** Returns the client's IP address and port. */
  @Override
  public String connection() {
    return client.address();
  }

  @Override
  public String connectionName() {
    return client.name;
  }

  @Override
  public int argumentCount() {
    return arguments.size();
  }

  /**
   * Returns the function's name or the script's SHA-1. The first argument is a name (FCALL), a
   * SHA-1 (EVALSHA) or a source (EVAL), which must be hashed. A single word is never a valid
   * source.
   */
  @Override
  public @Nullable String script() {
    if (command == null || !command.runsScript || caller == null || admissionRefused) {
      return null;
    }
    ByteString first = arguments.get(1);
    return first.size() <= 64 && SCRIPT_NAME.matcher(first.toStringUtf8()).matches()
        ? first.toStringUtf8()
        : digest(first);
  }

  private static String digest(ByteString script) {
    try {
      MessageDigest sha1 = MessageDigest.getInstance("SHA-1");
      sha1.update(script.asReadOnlyByteBuffer());
      return HexFormat.of().formatHex(sha1.digest());
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java platform has SHA-1", e);
    }
  }

  @Override
  public int keyspace() {
    return SHARDED;
  }

  @Override
  public int keyCount() {
    return keyCount;
  }

  @Override
  public ByteString key(int index) {
    if (keys != null) {
      return keys.get(index);
    }
    var range = (KeyPositions.Range) Objects.requireNonNull(command).spec.keyPositions();
    return arguments.get(range.first() + index * range.step());
  }

  @Override
  public ByteString keyPrefix() {
    return keyPrefix;
  }

  @Override
  public boolean keysAlreadyCounted() {
    return keysAlreadyCounted;
  }

  @Override
  public long receivedBytes() {
    long bytes = 0;
    for (int i = 0; i < arguments.size(); i++) {
      bytes += arguments.get(i).size();
    }
    return bytes;
  }

  @Override
  public long sentBytes() {
    return reply instanceof Reply.Bulk bulk ? bulk.value().size() : sentBytes;
  }

  /** Returns the bytes that scripts read from each key, from the result of the job. */
  @Override
  public Map<ByteString, Long> scriptReads() {
    JobResult result = result();
    return result == null ? Map.of() : result.scriptReads();
  }

  /**
   * Classifies the reply for the statistics, whereas {@code commandOutcome()} says whether the
   * command took effect and may be retried.
   */
  @Override
  public OperationOutcome outcome() {
    if (!(reply instanceof Reply.Failure failure)) {
      return OperationOutcome.OK;
    }
    boolean isServerFault = commandOutcome().isTransientFailure() || failure.isError("TIMEOUT");
    return isServerFault && !admissionRefused ? OperationOutcome.FAILED : OperationOutcome.REJECTED;
  }

  /**
   * Returns the error code. A script can return arbitrary error text, so its errors are reported as
   * ERR unless the cluster failed.
   */
  @Override
  public String error() {
    if (!(reply instanceof Reply.Failure failure)) {
      return "";
    }
    boolean isScriptDefined =
        command != null && command.runsScript && outcome() != OperationOutcome.FAILED;
    return isScriptDefined ? "ERR" : failure.code();
  }

  @Override
  public long endNanos() {
    return endNanos;
  }

  @Override
  public long nanos() {
    return latencyNanos;
  }

  /**
   * Returns the latency by phase. Without measured phases, the whole latency counts as queueing or
   * as reading data.
   */
  @Override
  public TimeSpent timeSpent() {
    JobResult result = result();
    PhaseTimer timer = result == null ? null : result.timer();
    return timer != null
        ? TimeSpent.of(timer, latencyNanos, endNanos)
        : TimeSpent.ofSinglePhase(
            wasMostlyQueued ? LatencyPhase.QUEUED : LatencyPhase.READING, latencyNanos);
  }
}
