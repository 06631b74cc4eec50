package dev.flotilla.redis.engine;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.NodeConnections;
import dev.flotilla.common.operation.ValueLimits;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.common.task.BackgroundKind;
import dev.flotilla.kv.KvOptions;
import dev.flotilla.kv.KvSettings;
import dev.flotilla.kv.KvStateMachine;
import dev.flotilla.kv.engine.InMemoryEngine;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.record.RecordKind;
import dev.flotilla.kv.state.Messages;
import dev.flotilla.proto.client.v1.ErrorCode;
import dev.flotilla.proto.client.v1.LeaderHint;
import dev.flotilla.proto.client.v1.Leadership;
import dev.flotilla.proto.client.v1.Outcome;
import dev.flotilla.proto.client.v1.ReadConsistency;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.client.v1.Voter;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Delete;
import dev.flotilla.proto.kv.v1.FindVictims;
import dev.flotilla.proto.kv.v1.GetQuotaUse;
import dev.flotilla.proto.kv.v1.JournalPage;
import dev.flotilla.proto.kv.v1.Part;
import dev.flotilla.proto.kv.v1.Prepare;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.QuotaCommand;
import dev.flotilla.proto.kv.v1.QuotaQuery;
import dev.flotilla.proto.kv.v1.QuotaResult;
import dev.flotilla.proto.kv.v1.QuotaRule;
import dev.flotilla.proto.kv.v1.ReadJournal;
import dev.flotilla.proto.kv.v1.Resolve;
import dev.flotilla.proto.kv.v1.SetQuotas;
import dev.flotilla.proto.kv.v1.SlotLock;
import dev.flotilla.raft.env.SimulatedDisk;
import dev.flotilla.raft.fsm.CommittedEntry;
import dev.flotilla.raft.fsm.QueryTime;
import dev.flotilla.raft.fsm.Wake;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Three groups, each a real state machine without Raft. Node n leads group n. */
public final class MemoryGroups implements NodeConnections, NodeConnections.NodeChannel {
  public static final int COUNT = 3;

  /** What goes wrong in a group. */
  public enum Trouble {
    NONE,
    /** The group rejects all requests. */
    DOWN,
    /** The group's node has no capacity for any request. */
    OVERLOADED,
    /** The group accepts only commands that free space, directly or indirectly. */
    DISK_FULL,
    /** The group executes commands, but immediately reports an unknown outcome. */
    LEADERSHIP_LOST,
    /** The group executes commands, but the replies never arrive. */
    ANSWERS_LOST,
    /** Commands time out, and arrive at {@link #deliverDelayed}. Reads work. */
    COMMANDS_DELAYED
  }

  private static final Map<Trouble, ErrorCode> REFUSALS =
      Map.of(
          Trouble.DOWN, ErrorCode.ERROR_CODE_UNAVAILABLE,
          Trouble.OVERLOADED, ErrorCode.ERROR_CODE_OVERLOADED);

  /** The commands that have reached a log, and the queries, since the test last cleared them. */
  public final List<Command> commands = new ArrayList<>();

  public final List<Query> queries = new ArrayList<>();

  public final List<ReadJournal> rollCalls = new ArrayList<>();

  /** Whether commands, queries and roll calls are recorded. */
  public boolean recording;

  /** Receives each query and its group just before the answer. */
  public BiConsumer<Integer, Query> beforeQuery = (_, _) -> {};

  /** Transforms query results, to simulate nodes of a later release. */
  public UnaryOperator<byte[]> queryResults = UnaryOperator.identity();

  public UnaryOperator<JournalPage> journalPages = UnaryOperator.identity();

  /** The total size of all results so far. */
  public long answeredBytes;

  /**
   * The round-trip time to the leaders. A request takes twice this, which includes the leader's
   * round trip to its quorum.
   */
  public Duration roundTrip = Duration.ZERO;

  /** The time that a roll call takes beyond that, as in a balancer that has just started. */
  public Duration rollCallDelay = Duration.ZERO;

  /** How far each group's clock is ahead, by the group's id. */
  public final long[] aheadMillis = new long[COUNT + 1];

  /** Whether the nodes' wall clocks are right, so that the leaders know {@link #aheadMillis}. */
  public boolean knowsAhead;

  /** A watch's query, which waits for a log entry. */
  private record Poll(int group, long minIndex, Runnable answer) {}

  private final List<Poll> polls = new ArrayList<>();
  private final List<Runnable> delayed = new ArrayList<>();
  private boolean eventsHeld;

  private final TestLoop loop;
  private final SlotTable slots =
      SlotTable.ofOwners(
          IntStream.range(0, Slots.COUNT).mapToObj(s -> 1 + s * COUNT / Slots.COUNT).toList(), 1);
  private final List<InMemoryEngine> engines = new ArrayList<>();
  private final List<KvStateMachine> machines = new ArrayList<>();
  private final Trouble[] troubles = new Trouble[COUNT + 1];

  MemoryGroups(TestLoop loop) {
    this.loop = loop;
    Arrays.fill(troubles, Trouble.NONE);
    for (int group = 1; group <= COUNT; group++) {
      InMemoryEngine engine = new InMemoryEngine(new SimulatedDisk(), "state");
      engines.add(engine);
      machines.add(
          new KvStateMachine(engine, new KvOptions(1, slots.ranges(group), KvSettings.DEFAULT)));
    }
    sweep();
  }

  Layout layout(int level) {
    List<GroupView> groups = new ArrayList<>();
    for (int id = 1; id <= COUNT; id++) {
      groups.add(
          new GroupView(id, "g" + id, GroupKind.KV, List.of(new GroupView.Member(id, "n:" + id))));
    }
    return new Layout("", slots, groups, level);
  }

  /** Returns a key of database 0 that belongs to the group. */
  public String keyIn(int group, String prefix) {
    for (int i = 0; ; i++) {
      if (slots.groupOf(Slots.of(ByteString.copyFromUtf8("redis/0/" + prefix + i))) == group) {
        return prefix + i;
      }
    }
  }

  public void set(int group, Trouble trouble) {
    troubles[group] = trouble;
  }

  /** Writes a key of database 0 synchronously, between two steps of any operation in flight. */
  public void put(int group, String key, String value) {
    Put.Builder put =
        Put.newBuilder()
            .setKey(ByteString.copyFromUtf8("redis/0/" + key))
            .setValue(ByteString.copyFromUtf8(value));
    execute(group, Command.newBuilder().setPut(put).build().toByteArray());
  }

  /** Synchronously deletes the key with this full stored name. */
  public void delete(String name) {
    ByteString key = ByteString.copyFromUtf8(name);
    Command delete = Command.newBuilder().setDelete(Delete.newBuilder().setKey(key)).build();
    execute(slots.groupOf(Slots.of(key)), delete.toByteArray());
  }

  /** Locks a key like a balancer that then crashes. Returns an action that releases the lock. */
  public Runnable lock(int group, String key) {
    ByteString stored = ByteString.copyFromUtf8("redis/0/" + key);
    return lock(group, stored, Command.newBuilder().setPut(Put.newBuilder().setKey(stored)));
  }

  /** Like {@link #lock(int, String)}, but only writers wait for this lock. */
  public Runnable lockForReading(int group, String key) {
    ByteString stored = ByteString.copyFromUtf8("redis/0/" + key);
    Command.Builder read = Command.newBuilder();
    read.getReadBuilder().setKey(stored);
    return lock(group, stored, read);
  }

  private Runnable lock(int group, ByteString stored, Command.Builder op) {
    Attempt attempt = Attempt.newBuilder().setBallot(1).setRandom(1).build();
    Prepare.Builder prepare =
        Prepare.newBuilder()
            .setAttempt(attempt)
            .setPart(Part.newBuilder().addOps(op).addPositions(0));
    execute(group, Command.newBuilder().setPrepare(prepare).build().toByteArray());
    SlotLock.Builder slot = SlotLock.newBuilder().setSlot(Slots.of(stored));
    Resolve.Builder drop = Resolve.newBuilder().setAttempt(attempt).addLocks(slot);
    return () -> execute(group, Command.newBuilder().setResolve(drop).build().toByteArray());
  }

  void raiseValueLimit() {
    Command.Builder raise = Command.newBuilder();
    raise.getRaiseValueLimitBuilder().setMaxValueBytes(ValueLimits.MAX_BYTES);
    machines.forEach(machine -> apply(machine, raise.build().toByteArray(), false));
  }

  /** Sets a single quota on every group, and marks it as full for {@code fullMillis}. */
  public void setQuota(String prefix, long fullMillis) {
    setQuota(
        QuotaRule.newBuilder()
            .setPrefix(ByteString.copyFromUtf8(prefix))
            .setFullMillis(fullMillis));
  }

  /** Sets a single evicting quota on every group. */
  public void setEvictingQuota(String prefix) {
    setQuota(QuotaRule.newBuilder().setPrefix(ByteString.copyFromUtf8(prefix)).setEvicts(true));
  }

  public void setQuota(QuotaRule.Builder rule) {
    SetQuotas.Builder rules = SetQuotas.newBuilder().addRules(rule);
    byte[] command = QuotaCommand.newBuilder().setSet(rules).build().toByteArray();
    machines.forEach(machine -> apply(machine, command, false));
    sweep();
  }

  /** Returns the key that the group would evict first under the prefix's quota. */
  public String firstVictim(int group, String prefix) {
    QuotaQuery.Builder query = QuotaQuery.newBuilder();
    FindVictims.Builder find = query.getFindBuilder().setMaxKeys(100);
    find.getGoalBuilder().setPrefix(ByteString.copyFromUtf8(prefix)).setEpoch(1);
    byte[] found = machines.get(group - 1).queryOwn(query.build().toByteArray(), 0);
    QuotaResult result = Objects.requireNonNull(Messages.parse(QuotaResult.parser(), found));
    return result.getVictims(0).getKey().toStringUtf8();
  }

  /** Returns the bytes that count against the quota in all groups. */
  public long quotaBytes() {
    byte[] query =
        QuotaQuery.newBuilder().setUse(GetQuotaUse.getDefaultInstance()).build().toByteArray();
    return machines.stream()
        .map(machine -> Messages.parse(QuotaResult.parser(), machine.query(query, 0)))
        .mapToLong(result -> Objects.requireNonNull(result).getUses(0).getBytes())
        .sum();
  }

  /** Applies the expiry and garbage collection commands that are due. */
  void sweep() {
    for (KvStateMachine machine : machines) {
      for (Optional<Wake> wake = machine.wake();
          wake.isPresent() && wake.get().atMillis() <= millisOf(machine);
          wake = machine.wake()) {
        apply(machine, wake.get().command(), false);
      }
    }
  }

  /** How many keys with this prefix the groups store. */
  public long storedKeys(String prefix) {
    KeyInterval keys = KeyInterval.ofPrefix(ByteString.copyFromUtf8(prefix));
    long[] count = {0};
    for (InMemoryEngine engine : engines) {
      engine.scan(
          KeyCodec.orderedIndexKey(keys.start()),
          KeyCodec.orderedIndexKey(keys.end()),
          (_, _) -> ++count[0] > 0);
    }
    return count[0];
  }

  private long millisOf(KvStateMachine machine) {
    return loop.millis() + aheadMillis[machines.indexOf(machine) + 1];
  }

  private long knownAheadMillis(int group) {
    return knowsAhead ? aheadMillis[group] : 0;
  }

  long lockedKeys() {
    return machines.stream().mapToLong(machine -> machine.stats().lockedKeys()).sum();
  }

  long storedParts() {
    sweep();
    long[] parts = {0};
    for (int i = 0; i < COUNT; i++) {
      assertThat(machines.get(i).audit().indexesMatch()).as("the audit of a group").isTrue();
      engines
          .get(i)
          .scan(
              new byte[0],
              (key, value) -> {
                parts[0] +=
                    KeyCodec.slotOf(key) < Slots.COUNT && RecordKind.of(key) == RecordKind.PART
                        ? 1
                        : 0;
                return true;
              });
    }
    return parts[0];
  }

  private byte[] apply(KvStateMachine machine, byte[] command, boolean fromClient) {
    long index = machine.applied().index() + 1;
    var entry = new CommittedEntry(index, 1, millisOf(machine), fromClient, List.of(command));
    if (!polls.isEmpty()) {
      loop.execute(this::answerPolls);
    }
    return machine.apply(List.of(entry)).getFirst().getFirst();
  }

  @Override
  public NodeChannel to(int node) {
    return this;
  }

  @Override
  public long roundTripNanos() {
    return roundTrip.toNanos();
  }

  /** Runs the action after half of a request's latency. */
  private void travel(Runnable arrival) {
    if (roundTrip.isZero()) {
      loop.execute(arrival);
    } else {
      loop.after(roundTrip.toNanos(), arrival);
    }
  }

  @Override
  public void command(
      int group,
      ByteString command,
      @Nullable BackgroundKind background,
      int timeoutMillis,
      Consumer<Reply> onReply) {
    if (troubles[group] == Trouble.COMMANDS_DELAYED) {
      delayed.add(() -> execute(group, command.toByteArray()));
      return;
    }
    travel(() -> {
      Reply reply = execute(group, command.toByteArray());
      if (troubles[group] == Trouble.ANSWERS_LOST) {
        Reply lost = failure(Outcome.OUTCOME_UNKNOWN, ErrorCode.ERROR_CODE_TIMEOUT);
        loop.after(TimeUnit.MILLISECONDS.toNanos(timeoutMillis), () -> onReply.accept(lost));
      } else if (troubles[group] == Trouble.LEADERSHIP_LOST) {
        travel(() ->
            onReply.accept(failure(Outcome.OUTCOME_UNKNOWN, ErrorCode.ERROR_CODE_LEADERSHIP_LOST)));
      } else {
        travel(() -> onReply.accept(reply));
      }
    });
  }

  /** Executes the commands that were delayed, oldest first. */
  public void deliverDelayed() {
    delayed.forEach(Runnable::run);
    delayed.clear();
  }

  private Reply execute(int group, byte[] command) {
    KvStateMachine machine = machines.get(group - 1);
    if (REFUSALS.containsKey(troubles[group])) {
      return failure(Outcome.OUTCOME_NOT_APPLIED, REFUSALS.get(troubles[group]));
    }
    if (troubles[group] == Trouble.DISK_FULL
        && !machine.freesSpace(command)
        && !machine.leadsToSpace(command)) {
      return failure(Outcome.OUTCOME_NOT_APPLIED, ErrorCode.ERROR_CODE_DISK_FULL);
    }
    Optional<byte[]> refusal =
        machine.screensCommands() ? machine.screen(command, millisOf(machine)) : Optional.empty();
    if (refusal.isPresent()) {
      return applied(group, refusal.get(), 0);
    }
    if (recording) {
      commands.add(Messages.parse(Command.parser(), command));
    }
    long ahead = knownAheadMillis(group);
    byte[] proposed =
        ahead == 0
            ? command
            : machine.withTimeAhead(ByteString.copyFrom(command), ahead).toByteArray();
    byte[] result = apply(machine, proposed, true);
    return applied(group, result, machine.applied().index());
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
    Runnable answer =
        () -> {
          Reply reply =
              consistency == ReadConsistency.READ_CONSISTENCY_ROLL_CALL
                  ? callRoll(group, query.toByteArray())
                  : answer(group, query.toByteArray());
          travel(() -> onReply.accept(reply));
        };
    if (consistency == ReadConsistency.READ_CONSISTENCY_ROLL_CALL && !rollCallDelay.isZero()) {
      loop.after(rollCallDelay.toNanos(), answer);
      return;
    }
    if (minIndex == 0) {
      travel(answer);
      return;
    }
    Poll poll = new Poll(group, minIndex, answer);
    polls.add(poll);
    loop.execute(this::answerPolls);
    loop.after(
        TimeUnit.MILLISECONDS.toNanos(timeoutMillis),
        () -> {
          if (polls.remove(poll)) {
            onReply.accept(failure(Outcome.OUTCOME_NOT_APPLIED, ErrorCode.ERROR_CODE_TIMEOUT));
          }
        });
  }

  /** Pauses or resumes the delivery of events to established watches. */
  public void holdEvents(boolean hold) {
    eventsHeld = hold;
    loop.execute(this::answerPolls);
  }

  private void answerPolls() {
    for (Poll poll : List.copyOf(polls)) {
      if (!eventsHeld && machines.get(poll.group - 1).applied().index() >= poll.minIndex) {
        polls.remove(poll);
        poll.answer.run();
      }
    }
  }

  private Reply answer(int group, byte[] query) {
    if (REFUSALS.containsKey(troubles[group])) {
      return failure(Outcome.OUTCOME_NOT_APPLIED, REFUSALS.get(troubles[group]));
    }
    if (recording) {
      queries.add(Messages.parse(Query.parser(), query));
    }
    beforeQuery.accept(group, Objects.requireNonNull(Messages.parse(Query.parser(), query)));
    KvStateMachine machine = machines.get(group - 1);
    QueryTime time = new QueryTime(millisOf(machine), millisOf(machine), knownAheadMillis(group));
    byte[] result = queryResults.apply(machine.query(query, time));
    return applied(group, result, machine.applied().index());
  }

  private Reply callRoll(int group, byte[] request) {
    if (REFUSALS.containsKey(troubles[group])) {
      return failure(Outcome.OUTCOME_NOT_APPLIED, REFUSALS.get(troubles[group]));
    }
    if (recording) {
      rollCalls.add(Messages.parse(ReadJournal.parser(), request));
    }
    JournalPage page =
        Messages.parse(JournalPage.parser(), machines.get(group - 1).rollCall(request));
    return applied(group, journalPages.apply(page).toByteArray(), 0).toBuilder()
        .setLeadership(Leadership.newBuilder().addVoters(Voter.newBuilder().setNode(group)))
        .setGroupMillis(loop.millis() + aheadMillis[group])
        .setAheadMillis(knownAheadMillis(group))
        .build();
  }

  private Reply applied(int group, byte[] result, long index) {
    answeredBytes += result.length;
    return Reply.newBuilder()
        .setOutcome(Outcome.OUTCOME_APPLIED)
        .setResult(ByteString.copyFrom(result))
        .setLeader(LeaderHint.newBuilder().setNode(group).setTerm(1))
        .setTerm(1)
        .setIndex(index)
        .build();
  }

  private static Reply failure(Outcome outcome, ErrorCode error) {
    return Reply.newBuilder().setOutcome(outcome).setError(error).build();
  }

  @Override
  public void close() {}
}
