package dev.flotilla.client.routing.call;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.flotilla.client.routing.GroupView.Leader;
import dev.flotilla.client.routing.ManualTime;
import dev.flotilla.client.routing.NodeConnections;
import dev.flotilla.client.routing.NodeConnections.NodeChannel;
import dev.flotilla.common.task.BackgroundKind;
import dev.flotilla.proto.client.v1.ErrorCode;
import dev.flotilla.proto.client.v1.LeaderHint;
import dev.flotilla.proto.client.v1.Outcome;
import dev.flotilla.proto.client.v1.ReadConsistency;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.proto.kv.v1.Status;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Nodes without a network: one leader and term per group, nodes that are down, frozen or behind,
 * and a state machine that keeps to the rules of exactly-once.
 */
public final class FakeNodes implements NodeConnections {

  /** A request that a node received, other than a probe. */
  record Asked(int node, Command command, Query query, long atMillis) {}

  private final ManualTime time;
  private final Map<Integer, Leader> leaderOf = new HashMap<>();
  private final Map<Integer, Leader> believed = new HashMap<>();
  private final Map<Integer, Long> applied = new HashMap<>();
  private final Set<Integer> down = new HashSet<>();
  private final Set<Integer> frozen = new HashSet<>();
  private final Map<Integer, Deque<Reply>> scripted = new HashMap<>();
  private final Map<String, CommandResult> sessions = new HashMap<>();
  private final List<Runnable> breakers = new ArrayList<>();
  final List<Asked> asked = new ArrayList<>();
  final List<Long> probesAt = new ArrayList<>();
  int effects;
  Map<Integer, String> wanted = new HashMap<>();

  /** The nodes that have lost contact with their leader. */
  final Set<Integer> cutOff = new HashSet<>();

  /** The nodes whose round trip is unknown until they are asked something. */
  final Set<Integer> unmeasured = new HashSet<>();

  private final Map<Integer, Duration> distances = new HashMap<>();
  private Duration toMajority = Duration.ZERO;
  private boolean silent;
  private Duration roundTrip = Duration.ofNanos(500_000);

  FakeNodes(ManualTime time) {
    this.time = time;
  }

  void lead(int group, int node, long term) {
    leaderOf.put(group, new Leader(node, term));
  }

  void noLeader(int group) {
    leaderOf.remove(group);
  }

  void answerAfter(Duration delay) {
    roundTrip = delay;
  }

  /**
   * Sets the round-trip times to nodes 1, 2, and so on. Requests that need a quorum also take
   * {@code toMajority}.
   */
  void place(Duration toMajority, int... millis) {
    this.toMajority = toMajority;
    for (int i = 0; i < millis.length; i++) {
      distances.put(i + 1, Duration.ofMillis(millis[i]));
    }
  }

  /** Sets the leader hint that the node returns when it is not the leader. */
  void believe(int node, Leader leader) {
    believed.put(node, leader);
  }

  void applyUpTo(int node, long index) {
    applied.put(node, index);
  }

  /** Refuses connections. */
  void down(int node) {
    down.add(node);
  }

  void up(int node) {
    down.remove(node);
    frozen.remove(node);
  }

  /** Takes requests and answers none. */
  void frozen(int node) {
    frozen.add(node);
  }

  /** Queues the replies to the node's next requests, excluding probes. */
  void script(int node, Reply... replies) {
    for (Reply reply : replies) {
      scripted.computeIfAbsent(node, n -> new ArrayDeque<>()).add(reply);
    }
  }

  /** From now on commands take effect but their answers are lost until {@link #breakStreams}. */
  void loseAnswers() {
    silent = true;
  }

  /** Fails all unanswered requests as if their streams had broken. */
  void breakStreams() {
    silent = false;
    List<Runnable> all = new ArrayList<>(breakers);
    breakers.clear();
    all.forEach(Runnable::run);
  }

  @Override
  public void setAddresses(Map<Integer, String> addresses) {
    wanted = Map.copyOf(addresses);
  }

  @Override
  public NodeChannel to(int node) {
    return new NodeChannel() {
      @Override
      public long roundTripNanos() {
        return unmeasured.contains(node)
            ? 0
            : distances.getOrDefault(node, Duration.ZERO).toNanos();
      }

      @Override
      public void command(
          int group,
          ByteString command,
          @Nullable BackgroundKind background,
          int timeoutMillis,
          Consumer<Reply> onReply) {
        send(node, group, command, Kind.COMMAND, timeoutMillis, onReply);
      }

      @Override
      public void query(
          int group,
          ByteString query,
          ReadConsistency consistency,
          long minIndex,
          @Nullable BackgroundKind background,
          int timeoutMillis,
          Consumer<Reply> onReply) {
        if (!down.contains(node) && minIndex > applied.getOrDefault(node, 0L)) {
          // The requested index is never applied, so the query times out.
          Reply late = refused(ErrorCode.ERROR_CODE_TIMEOUT, null);
          time.after(timeoutMillis * 1_000_000L, () -> onReply.accept(late));
          return;
        }
        boolean stale = consistency == ReadConsistency.READ_CONSISTENCY_STALE;
        send(node, group, query, stale ? Kind.STALE_READ : Kind.READ, timeoutMillis, onReply);
      }
    };
  }

  private enum Kind {
    COMMAND,
    READ,
    STALE_READ
  }

  private void send(
      int node, int group, ByteString body, Kind kind, int timeoutMillis, Consumer<Reply> onReply) {
    boolean isCommand = kind == Kind.COMMAND;
    boolean probe = !isCommand && isProbe(body);
    note(node, body, isCommand, probe);
    if (down.contains(node) || !wanted.containsKey(node)) {
      onReply.accept(refused(ErrorCode.ERROR_CODE_UNAVAILABLE, null));
      return;
    }
    boolean[] answered = new boolean[1];
    Consumer<Reply> once =
        reply -> {
          if (!answered[0]) {
            answered[0] = true;
            onReply.accept(reply);
          }
        };
    Reply lost =
        Reply.newBuilder()
            .setOutcome(isCommand ? Outcome.OUTCOME_UNKNOWN : Outcome.OUTCOME_NOT_APPLIED)
            .setError(ErrorCode.ERROR_CODE_UNAVAILABLE)
            .build();
    Reply late = lost.toBuilder().setError(ErrorCode.ERROR_CODE_TIMEOUT).build();
    breakers.add(() -> once.accept(lost));
    time.after(timeoutMillis * 1_000_000L, () -> once.accept(late));
    if (frozen.contains(node)) {
      return;
    }
    Reply reply = reply(node, group, body, kind, probe);
    if (silent && isCommand) {
      return;
    }
    unmeasured.remove(node);
    boolean asksMajority = kind != Kind.STALE_READ && reply.getOutcome() == Outcome.OUTCOME_APPLIED;
    Duration delay =
        distances.getOrDefault(node, roundTrip).plus(asksMajority ? toMajority : Duration.ZERO);
    time.after(delay.toNanos(), () -> once.accept(reply));
  }

  private void note(int node, ByteString body, boolean command, boolean probe) {
    if (probe) {
      probesAt.add(time.millis());
      return;
    }
    asked.add(
        new Asked(
            node,
            command ? parse(Command.parser(), body) : Command.getDefaultInstance(),
            command ? Query.getDefaultInstance() : parse(Query.parser(), body),
            time.millis()));
  }

  private Reply reply(int node, int group, ByteString body, Kind kind, boolean probe) {
    Deque<Reply> script = scripted.get(node);
    if (!probe && script != null && !script.isEmpty()) {
      return script.remove();
    }
    Leader leader = leaderOf.get(group);
    boolean leads = leader != null && leader.node() == node;
    if (!leads && kind != Kind.STALE_READ) {
      return refused(ErrorCode.ERROR_CODE_NOT_LEADER, believed.get(node));
    }
    long term = leader == null ? 0 : leader.term();
    Reply.Builder reply = Reply.newBuilder();
    if (kind == Kind.STALE_READ && leader != null && !cutOff.contains(node)) {
      reply.getLeaderBuilder().setNode(leader.node()).setTerm(term);
    }
    return reply
        .setOutcome(Outcome.OUTCOME_APPLIED)
        .setTerm(term)
        .setIndex(applied.getOrDefault(node, 0L))
        .setResult(
            kind == Kind.COMMAND
                ? apply(parse(Command.parser(), body)).toByteString()
                : QueryResult.newBuilder()
                    .setStatus(Status.STATUS_NOT_FOUND)
                    .build()
                    .toByteString())
        .build();
  }

  private CommandResult apply(Command command) {
    String id = command.getClientIdHigh() + "/" + command.getClientIdLow() + "/" + command.getSeq();
    return sessions.computeIfAbsent(id, first -> execute(command));
  }

  private CommandResult execute(Command command) {
    CommandResult.Builder result = CommandResult.newBuilder().setStatus(Status.STATUS_OK);
    command.getBatch().getCommandsList().forEach(write -> result.addResults(execute(write)));
    return (command.hasBatch() ? result : result.setRevision(++effects)).build();
  }

  public static Reply refused(ErrorCode error, Leader hint) {
    Reply.Builder reply =
        Reply.newBuilder().setOutcome(Outcome.OUTCOME_NOT_APPLIED).setError(error);
    if (hint != null) {
      reply.setLeader(
          LeaderHint.newBuilder()
              .setNode(hint.node())
              .setAddress(RouterScene.address(hint.node()))
              .setTerm(hint.term()));
    }
    return reply.build();
  }

  public static Reply unknown(ErrorCode error) {
    return Reply.newBuilder().setOutcome(Outcome.OUTCOME_UNKNOWN).setError(error).build();
  }

  static Reply applied(long term, CommandResult result) {
    return Reply.newBuilder()
        .setOutcome(Outcome.OUTCOME_APPLIED)
        .setTerm(term)
        .setResult(result.toByteString())
        .build();
  }

  private static boolean isProbe(ByteString body) {
    return parse(Query.parser(), body).getGet().getKey().toStringUtf8().equals("?");
  }

  private static <T> T parse(com.google.protobuf.Parser<T> parser, ByteString bytes) {
    try {
      return parser.parseFrom(bytes);
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError(e);
    }
  }

  @Override
  public void close() {}
}
