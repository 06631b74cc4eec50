package dev.flotilla.simulation.mutants;

import java.util.List;
import java.util.stream.Stream;

/**
 * Mutants of roll calls, the invalidation log, read caches, speculative reads and bounded-staleness
 * reads.
 */
final class CacheMutants {
  private static final String PUBLISH = "rollCalls.publish();";
  private static final String END_OF_PASS = "applyQueue.submitReads(term);";
  private static final String IS_DUE = "record.isExpired(groupCache.groupMillis()) ||";
  private static final String REMEMBER = "fillNumber, RecordCache.State.SPECULATIVE, record);";
  private static final String REMEMBER_AS_FILLED = "fillNumber, RecordCache.State.FILLED, record);";

  private CacheMutants() {}

  static List<Mutant> all() {
    return Stream.of(confirmation(), journal(), records(), guesses(), staleReads())
        .flatMap(List::stream)
        .toList();
  }

  private static List<Mutant> confirmation() {
    return List.of(
        of("read-joins-a-roll-call", Focus.BUSY_CACHES, "a read joins the round that is under way")
            .edit(
                "GroupRollCaller",
                "boolean add(Lookup lookup) {",
                """
                boolean add(Lookup lookup) {
                  RollCallRound round = rounds.peekLast();
                  if (round != null && !round.stalled && !round.leaderHasAnswered
                      && round.needsMajority && lookup.rounds == 0) {
                    return !round.lookups.contains(lookup) && round.lookups.add(lookup);
                  }
                """),
        of("voters-asked-earlier", Focus.BUSY_CACHES, "a voter's answer counts for the next round")
            .edit(
                "GroupRollCaller",
                "rounds.add(round);",
                "rounds.add(round); round.voterQueries.addAll(earlier);")
            .edit(
                "GroupRollCaller",
                "private void confirm(RollCallRound confirmed) {",
                """
                private List<RollCallRound.VoterQuery> earlier = List.of();
                private void confirm(RollCallRound confirmed) {
                  earlier = earlier.isEmpty() ? confirmed.voterQueries : List.of();
                """),
        of("roll-call-without-a-majority", Focus.DEPOSED_CACHES, "half of the voters are enough")
            .edit("RollCallRound", "voters.size() / 2 + 1;", "voters.size() / 2;"),
        of("later-term-confirms", Focus.DEPOSED_CACHES, "a voter of a later term counts")
            .edit("RollCallRound", "&& term <= leaderTerm", ""),
        of("term-shown-after-the-vote", Focus.DEPOSED_CACHES, "a term is published after the pass")
            .edit("Replica", PUBLISH, "")
            .edit("Replica", END_OF_PASS, END_OF_PASS + PUBLISH),
        of("commit-shown-after-the-pass", Focus.BUSY_CACHES, "peers learn of a commit first")
            .edit(
                "Replica",
                PUBLISH,
                "if (effect instanceof Effect.PersistHardState) { " + PUBLISH + " }")
            .edit("Replica", END_OF_PASS, END_OF_PASS + PUBLISH),
        of("any-replica-confirms", Focus.CACHED_MEMBERS, "a voter that has lost its disk counts")
            .edit("RollCallRound", "&& incarnation == voter.getIncarnation()", ""),
        of("first-voters-confirm", Focus.CACHED_MEMBERS, "a cache ignores a change of members")
            .edit(
                "GroupCache",
                "leadership = reply.getLeadership();",
                "leadership = continues ? leadership : reply.getLeadership();"),
        of("joint-roll-call-of-new-voters", Focus.CACHED_MEMBERS, "outgoing voters do not count")
            .edit(
                "RollCallRound",
                "&& missingVotes(leadership.getOutgoingVotersList(), term, false) <= 0",
                ""),
        of("roll-call-before-commit-of-term", Focus.DEPOSED_CACHES, "a new leader answers at once")
            .edit("CoreView", "&& replica.committedInTerm()", ""),
        of("roll-call-before-apply", Focus.BUSY_CACHES, "a leader does not wait for its applier")
            .edit(
                "RollCallResponder",
                "answerAsLeader(call, reply, current.commitIndex);",
                "answerAsLeader(call, reply, 0);"));
  }

  private static List<Mutant> journal() {
    return List.of(
        of("change-drops-nothing", Focus.BUSY_CACHES, "a changed record stays cached")
            .edit(
                "GroupCache",
                "RecordCache.State.SPECULATIVE || !isKnown",
                "RecordCache.State.FILLED"),
        of("touch-is-no-change", Focus.QUIET_CACHES, "the journal lacks a new deadline")
            .edit(
                "RecordStore",
                "kind.reportChangedKeys(key, after, changes);",
                """
                if (!(before instanceof DataRecord was && after instanceof DataRecord is
                    && was.revision() == is.revision())) {
                  kind.reportChangedKeys(key, after, changes);
                }
                """),
        of("lock-is-no-change", Focus.CACHED_LOCKS, "the journal lacks locks")
            .edit("RecordKind", "changes.changed(entry.key(), locks.number());", ""),
        of("unknown-cursor-keeps-records", Focus.DEPOSED_CACHES, "a cache is never emptied")
            .edit("GroupCache", "minFillNumber = fillNumber;", ""),
        of(
                "overrun-not-reported",
                Focus.LAGGING_CACHES,
                "a cursor skips changes that are forgotten")
            .edit(
                "InvalidationLog",
                "long from = cursor.getPosition();",
                "long from = Math.max(cursor.getPosition(), end - maxChanges);"),
        of("cursor-outlives-a-restore", Focus.CACHED_RESTORES, "a cursor fits any leadership")
            .edit(
                "GroupCache", "&& leadership.getNumber() == reply.getLeadership().getNumber()", ""),
        of("journal-number-repeats", Focus.CACHED_MOVES, "a new journal has the old one's number")
            .edit(
                "InvalidationLog",
                "logId++; end = 0;",
                "logId = 1; ring = new long[2 * maxChanges];"),
        of("journal-outlives-a-move", Focus.CACHED_MOVES, "a move begins no new journal")
            .edit(
                "KvState",
                "protected void servedSlotsChanged() { nameSnapshots.clear(); invalidationLog.stop(); }",
                "protected void servedSlotsChanged() { nameSnapshots.clear();}"));
  }

  private static List<Mutant> records() {
    return List.of(
        of("unserved-key-filled", Focus.CACHED_MOVES, "a roll call reads any slot")
            .edit("InvalidationLogQueries", "|| !state.serves(slot)", ""),
        of("locked-key-filled", Focus.CACHED_LOCKS, "a roll call reads past a lock")
            .edit("InvalidationLogQueries", "if (lock != null &&", "if (false &&"),
        of("records-older-than-changes", Focus.BUSY_CACHES, "records are read when a call arrives")
            .edit(
                "InvalidationLogQueries",
                "Optional<byte[]> tryServe(byte[] bytes, long minIndex, long groupMillis) {",
                """
                private final java.util.Map<ByteString, JournalRecord> early =
                    new java.util.HashMap<>();
                Optional<byte[]> tryServe(byte[] bytes, long minIndex, long groupMillis) {
                  Messages.parse(ReadJournal.parser(), bytes)
                      .getKeysList()
                      .forEach(key -> early.put(key, read(key)));
                """)
            .edit(
                "InvalidationLogQueries",
                "JournalRecord record = read(key);",
                "var record = early.get(key);"),
        of("late-answer-fills", Focus.DEPOSED_CACHES, "an abandoned round's records are kept")
            .edit(
                "GroupRollCaller",
                "if (!rounds.contains(round)) {",
                """
                if (!rounds.contains(round)) {
                  JournalPage late = pageOf(reply);
                  for (int i = 0; late != null && i < late.getRecordsCount(); i++) {
                    groupCache.fill(round.requestedKeys.get(i), late.getRecords(i), rollCalls.nextFillNumber());
                  }
                """),
        of("overtaken-answer-fills", Focus.BUSY_CACHES, "a round's records undo a later change")
            .edit(
                "GroupRollCaller",
                "if (result != GroupCache.AdvanceResult.OVERTAKEN) {",
                "if (true) {"),
        of("ordinary-read-fills", Focus.DEPOSED_CACHES, "the result of an ordinary read is cached")
            .edit("RollCalls", REMEMBER, REMEMBER_AS_FILLED)
            .edit(
                "CachedCall",
                "CompletableFuture<KvAnswer> start(ReadCaches caches) {",
                """
                private ReadCaches filled;
                private void fill(KvAnswer result) {
                  if (result instanceof KvAnswer.Found it) {
                    var record = new CachedRecord(ValueType.VALUE_TYPE_STRING, it.value(),
                        it.revision(), it.changeRevision(), it.expiresAtMillis(), false);
                    filled.runOnLoop(cache -> cache.putSpeculative(read.key(), record));
                  }
                  answer.complete(result);
                }
                CompletableFuture<KvAnswer> start(ReadCaches caches) {
                  filled = caches;
                """)
            .edit("CachedCall", "answer::complete", "this::fill"),
        of(
                "roll-call-with-the-logs-time",
                Focus.QUIET_CACHES,
                "a leader tells its last entry's time")
            .edit(
                "RollCallResponder",
                "setGroupMillis(clock.publishedMillis())",
                "setGroupMillis(stateMachine.machine.clockMillis())"),
        of("due-record-used", Focus.QUIET_CACHES, "a cached key outlives its deadline")
            .edit("GroupRollCaller", IS_DUE, ""),
        of("roll-call-expires-a-key", Focus.QUIET_CACHES, "a record that is due counts as absent")
            .edit("GroupRollCaller", IS_DUE, "")
            .edit(
                "GroupRollCaller",
                "lookup.records[i] = record;",
                "lookup.records[i] = record.isExpired(groupCache.groupMillis()) ? CachedRecord.ABSENT : record;"),
        of(
                "cached-groups-at-two-instants",
                Focus.BUSY_CACHES,
                "a read of two groups takes new records")
            .edit("RollCalls", "lookup.atomic && lookup.awaitedGroups > 1", "false"));
  }

  private static List<Mutant> guesses() {
    return List.of(
        of("guess-answers-a-read", Focus.CACHED_REDIS, "the result of an own commit is cached")
            .edit("RollCalls", REMEMBER, REMEMBER_AS_FILLED),
        of("guess-unchecked", Focus.CACHED_REDIS, "a commit does not check a guess")
            .edit(
                "CommitPlan",
                "Condition condition = key.needsValidation",
                "Condition condition = key.needsValidation && !key.speculative"),
        of(
                "guess-without-a-commit",
                Focus.CACHED_REDIS,
                "a run on guesses that writes nothing counts")
            .edit(
                "BatchProcessor",
                "run.workspace.reads.isSpeculative() && !plan.writes()",
                "false"));
  }

  private static List<Mutant> staleReads() {
    return List.of(
        of("stale-without-a-bound", Focus.CACHED_REDIS, "a stale read takes any old confirmation")
            .edit(
                "RollCalls",
                "notBeforeNanos - oldest > 0 ? notBeforeNanos : oldest",
                "notBeforeNanos"),
        of("stale-bound-from-the-answer", Focus.BUSY_CACHES, "the bound counts from a round's end")
            .edit(
                "GroupRollCaller",
                "confirmedNanos = confirmed.sentNanos;",
                "confirmedNanos = rollCalls.now();"),
        of("stale-by-a-writers-round", Focus.DEPOSED_CACHES, "a round without voters confirms")
            .edit("RollCalls", "group.staleReadsUntilNanos = now + WARM_NANOS;", "")
            .edit("GroupRollCaller", "end(current);", "confirm(current);"),
        of("stale-by-the-leader-alone", Focus.DEPOSED_CACHES, "a leader renews the bound by itself")
            .edit(
                "GroupRollCaller",
                "round.leaderHasAnswered = true;",
                """
                round.leaderHasAnswered = true;
                isConfirmed = true;
                confirmedNanos = round.sentNanos;
                """),
        of("stale-from-another-leader", Focus.DEPOSED_CACHES, "a confirmation outlives its journal")
            .edit(
                "GroupRollCaller", "isConfirmed &= result != GroupCache.AdvanceResult.RESET;", ""),
        of(
                "stale-misses-own-write",
                Focus.CACHED_REDIS,
                "a connection's SET does not hold its reads")
            .edit(
                "CommandDispatcher",
                "allowStaleReads && !command.isFromCache",
                "allowStaleReads && !command.isFromCache && !command.reply().equals(Reply.OK)"),
        of("stale-goes-back", Focus.CACHED_REDIS, "an ordinary read does not hold later ones")
            .edit("CommandDispatcher", "send(read,", "read.isFromCache = true; send(read,"),
        of("stale-after-watch", Focus.CACHED_REDIS, "a connection that watches reads stale records")
            .edit("CommandDispatcher", "&& !multi.watchesKeys()", ""));
  }

  private static Mutant of(String name, Focus focus, String what) {
    return Mutant.of(name, "roll calls", what).in(focus).within(150);
  }
}
