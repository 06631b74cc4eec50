package dev.flotilla.server.node;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.proto.client.v1.ErrorCode;
import dev.flotilla.proto.client.v1.Outcome;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.client.v1.Request;
import dev.flotilla.proto.client.v1.RequestBatch;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Delete;
import dev.flotilla.proto.kv.v1.Get;
import dev.flotilla.proto.kv.v1.InvalidCause;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.raft.ClientChannel;
import dev.flotilla.raft.NodeHandler;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.Tuning;
import dev.flotilla.server.json.Json;
import dev.flotilla.server.layout.CurrentLayout;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A text protocol for use with {@code nc}: {@code SET key value}, {@code GET key} and {@code DELETE
 * key}. The response is one line of JSON.
 *
 * <p>The node serves the groups it leads. For other groups it returns the address of the leader or
 * of another member. A request is retried while its slot is migrating. Otherwise commands are never
 * retried, so the outcome of a failed write may be unknown.
 */
final class LineProtocol {
  private static final int TIMEOUT_MILLIS = 5_000;
  private static final Map<String, String> OK = Map.of("status", "OK");

  /** The delay before retrying a request whose slot is migrating. */
  private static final long RETRY_DELAY_MILLIS = 10;

  private static final int MAX_REJECTION_BYTES = 1_024;

  private final Supplier<CurrentLayout> layout;

  private final ClusterConfig.Node self;
  private final NodeHandler node;
  private final Tuning.Limits limits;

  LineProtocol(Supplier<CurrentLayout> layout, ClusterConfig.Node self, NodeHandler node) {
    this.layout = layout;
    this.self = self;
    this.node = node;
    this.limits = layout.get().config().tuning().limits();
  }

  /** Returns the maximum length of a valid command line. */
  int maxLineBytes() {
    return Math.toIntExact("DELETE  \r\n".length() + limits.keyBytes() + limits.maxValueBytes());
  }

  static Map<String, ?> tooLong() {
    return error("TOO_LARGE", "the line is longer than any command");
  }

  static Map<String, ?> denied(NodeHttpAccess.Caller caller) {
    return error(
        "UNAUTHENTICATED",
        caller == NodeHttpAccess.Caller.WITHOUT_SECRET
            ? "this node requires the cluster's secret; send keys to a balancer, with a token"
            : "this port needs TLS and a certificate of admin or a client");
  }

  static Map<String, ?> tooManyRequests() {
    return error("OVERLOADED", "too many requests");
  }

  /**
   * Executes a command line. The future completes at most shortly after the timeout, and never
   * exceptionally. {@code reserveMemory} returns false if there is no memory for a large value.
   */
  CompletableFuture<Map<String, ?>> execute(ByteString line, BooleanSupplier reserveMemory) {
    if (!line.isValidUtf8()) {
      return reject("BAD_REQUEST", "expected text in UTF-8");
    }
    String[] args = line.toStringUtf8().split(" ", 3);
    String verb = args[0].toUpperCase(Locale.ROOT);
    boolean set = verb.equals("SET");
    boolean get = verb.equals("GET");
    if (!(set || get || verb.equals("DELETE")) || args.length != (set ? 3 : 2)) {
      return reject("BAD_REQUEST", "expected SET key value, GET key or DELETE key");
    }
    ByteString key = ByteString.copyFromUtf8(args[1]);
    ByteString value = set ? ByteString.copyFromUtf8(args[2]) : ByteString.EMPTY;
    if (key.isEmpty()) {
      return reject("BAD_REQUEST", "the key is empty");
    }
    if (key.size() > limits.keyBytes() || value.size() > limits.maxValueBytes()) {
      return reject(
          "TOO_LARGE",
          "a key has at most %d bytes and a value %d"
              .formatted(limits.keyBytes(), limits.maxValueBytes()));
    }
    long deadlineNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(TIMEOUT_MILLIS);
    if (get) {
      return read(key, KvRequest.SMALL_RESPONSE_BYTES, reserveMemory, deadlineNanos);
    }
    Command.Builder command = Command.newBuilder();
    if (set) {
      command.setPut(Put.newBuilder().setKey(key).setValue(value));
    } else {
      command.setDelete(Delete.newBuilder().setKey(key));
    }
    return sendToOwner(
            key, Request.newBuilder().setCommand(command.build().toByteString()), deadlineNanos)
        .thenApply(reply ->
            isApplied(reply)
                ? writeResponse(parse(CommandResult.parser(), reply))
                : failureResponse(reply));
  }

  /**
   * Reads a key. If the value exceeds {@code maxValueBytes}, the result contains only its size, and
   * a second read fetches the value after reserving memory.
   */
  private CompletableFuture<Map<String, ?>> read(
      ByteString key, int maxValueBytes, BooleanSupplier reserveMemory, long deadlineNanos) {
    Get get = Get.newBuilder().setKey(key).setMaxValueBytes(maxValueBytes).build();
    ByteString query = Query.newBuilder().setGet(get).build().toByteString();
    return sendToOwner(key, Request.newBuilder().setQuery(query), deadlineNanos)
        .thenCompose(reply -> {
          if (!isApplied(reply)) {
            return completed(failureResponse(reply));
          }
          QueryResult result = parse(QueryResult.parser(), reply);
          if (result.getValueBytes() == 0 || maxValueBytes >= limits.maxValueBytes()) {
            return completed(readResponse(result));
          }
          return reserveMemory.getAsBoolean()
              ? read(key, limits.maxValueBytes(), reserveMemory, deadlineNanos)
              : completed(tooManyRequests());
        });
  }

  /** Sends a request to the key's group, and retries while the key's slot is migrating. */
  private CompletableFuture<Reply> sendToOwner(
      ByteString key, Request.Builder request, long deadlineNanos) {
    CurrentLayout current = layout.get();
    GroupView owner =
        current
            .layout()
            .group(current.layout().slots().groupOf(Slots.of(key.toByteArray())))
            .orElseThrow();
    Reply.Builder redirect =
        Reply.newBuilder()
            .setOutcome(Outcome.OUTCOME_NOT_APPLIED)
            .setError(ErrorCode.ERROR_CODE_NOT_LEADER);
    owner.members().stream()
        .filter(member -> member.node() != self.id())
        .findFirst()
        .ifPresent(member -> redirect.getLeaderBuilder().setNode(member.node()));
    long remainingMillis = TimeUnit.NANOSECONDS.toMillis(deadlineNanos - System.nanoTime());
    return submit(
            request
                .setGroup(owner.id())
                .setTimeoutMillis(Math.clamp(remainingMillis, 1, TIMEOUT_MILLIS)))
        .thenCompose(reply -> {
          if (reply.getError() == ErrorCode.ERROR_CODE_UNKNOWN_GROUP) {
            return CompletableFuture.completedFuture(redirect.build());
          }
          if (remainingMillis <= RETRY_DELAY_MILLIS || !isMoving(request, reply)) {
            return CompletableFuture.completedFuture(reply);
          }
          return CompletableFuture.supplyAsync(
                  () -> sendToOwner(key, request, deadlineNanos),
                  CompletableFuture.delayedExecutor(RETRY_DELAY_MILLIS, TimeUnit.MILLISECONDS))
              .thenCompose(retry -> retry);
        });
  }

  /**
   * Returns whether the request was rejected because its slot is migrating or has migrated, which
   * the group may know before this node does. In both cases the request had no effect.
   */
  private static boolean isMoving(Request.Builder request, Reply reply) {
    // A rejection is short, so checking the size avoids parsing a large value twice.
    if (!isApplied(reply) || reply.getResult().size() > MAX_REJECTION_BYTES) {
      return false;
    }
    Status status =
        request.hasCommand()
            ? parse(CommandResult.parser(), reply).getStatus()
            : parse(QueryResult.parser(), reply).getStatus();
    return status == Status.STATUS_SLOT_MOVING || status == Status.STATUS_WRONG_SHARD;
  }

  private CompletableFuture<Reply> submit(Request.Builder request) {
    CompletableFuture<Reply> future = new CompletableFuture<>();
    node.submit(
        new ClientChannel() {
          @Override
          public void reply(Reply reply) {
            future.complete(reply);
          }

          @Override
          public void flush() {
            // Replies are not buffered.
          }
        },
        RequestBatch.newBuilder().addRequests(request.setId(1)).build());
    return future;
  }

  private static boolean isApplied(Reply reply) {
    return reply.getOutcome() == Outcome.OUTCOME_APPLIED;
  }

  private Map<String, ?> failureResponse(Reply reply) {
    return reply.getError() == ErrorCode.ERROR_CODE_NOT_LEADER
        ? notLeader(layout.get().config().findNode(reply.getLeader().getNode()).orElse(null))
        : error(
            reply.getError().name().replace("ERROR_CODE_", ""),
            reply.getMessage(),
            reply.getOutcome() == Outcome.OUTCOME_UNKNOWN ? "unknown" : "not_applied");
  }

  private static <M> M parse(Parser<M> parser, Reply reply) {
    try {
      return parser.parseFrom(reply.getResult());
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("the state machine's own answer cannot be read", e);
    }
  }

  private static Map<String, ?> writeResponse(CommandResult result) {
    return switch (result.getStatus()) {
      case STATUS_OK, STATUS_NOT_FOUND -> OK;
      default ->
          result.getCause() == InvalidCause.INVALID_CAUSE_VALUE_TOO_LONG
              ? error("TOO_LARGE", result.getMessage())
              : statusError(result.getStatus(), result.getMessage());
    };
  }

  private static Map<String, ?> readResponse(QueryResult result) {
    return switch (result.getStatus()) {
      case STATUS_NOT_FOUND -> Json.object("value", null);
      case STATUS_OK ->
          result.getValueBytes() > 0 // written before maxValueBytes was lowered
              ? error("TOO_LARGE", "the value has " + result.getValueBytes() + " bytes")
              : result.getValue().isValidUtf8()
                  ? Json.object("value", result.getValue().toStringUtf8())
                  : error("NOT_TEXT", "the value is not text; read it through the balancer");
      default -> statusError(result.getStatus(), result.getMessage());
    };
  }

  private static Map<String, ?> statusError(Status status, String message) {
    return error(status.name().replace("STATUS_", ""), message);
  }

  /** Returns a {@code NOT_LEADER} response, without a hint if {@code leader} is null. */
  private static Map<String, ?> notLeader(ClusterConfig.@Nullable Node leader) {
    String hint = leader == null ? null : leader.http().advertise().toString();
    return Json.object("error", "NOT_LEADER", "leader_hint", hint);
  }

  private static CompletableFuture<Map<String, ?>> reject(String code, String message) {
    return completed(error(code, message));
  }

  private static CompletableFuture<Map<String, ?>> completed(Map<String, ?> document) {
    return CompletableFuture.completedFuture(document);
  }

  private static Map<String, ?> error(String code, String message) {
    return error(code, message, "not_applied");
  }

  private static Map<String, ?> error(String code, String message, String outcome) {
    return Json.object("error", code, "outcome", outcome, "message", message);
  }
}
