package dev.flotilla.client.routing.cache;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.common.liveness.GroupLiveness;
import dev.flotilla.proto.client.v1.Leadership;
import dev.flotilla.proto.client.v1.Outcome;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.client.v1.Voter;
import dev.flotilla.proto.kv.v1.JournalPage;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Serves one group's reads from the balancer's cache, by running rounds of a roll call, a
 * ReadIndex-style quorum check. A round asks the leader for the keys that have changed and the
 * records that the cache lacks, and asks other voters for their terms. Once a majority has
 * confirmed the leader's term, the round's reads can be answered. A read that the cache cannot
 * serve falls back to the ordinary path, a normal query to the leader.
 *
 * <p>Within a data centre only one round runs at a time. Rounds that involve a distant node are
 * pipelined, because a read would otherwise wait for the round in flight and then for its own. So
 * are rounds that wait for the leader's disk.
 */
final class GroupRollCaller {
  private static final int TIMEOUT_MILLIS = 1_000;

  /** The delay after which a round hedges by querying the remaining voters too. */
  private static final long HEDGE_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  /**
   * The maximum number of rounds in flight to a distant leader, limited because each response
   * repeats the invalidations of a whole round trip. If only other voters are distant, a round may
   * begin at each {@link #check} until one stalls.
   */
  private static final int MAX_PIPELINED_ROUNDS = 8;

  /** The least time between rounds that wait for a disk, which is a fraction of one slow read. */
  private static final long DISK_SPACING_NANOS = TimeUnit.MICROSECONDS.toNanos(300);

  /** How long reads bypass the cache after a failed or leaderless round, to avoid paying twice. */
  private static final long BYPASS_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  /** The most key bytes that one round fetches. Further keys wait for the next round. */
  private static final int MAX_FETCH_KEY_BYTES = 256 << 10;

  final int id;

  final GroupCache groupCache;

  /** The keys of cache hits, which are reported to a leader that needs them for LRU eviction. */
  final ServedKeys servedKeys = new ServedKeys();

  private final RollCalls rollCalls;

  private final RecordCache cache;
  private final GroupLiveness liveness;
  private List<Lookup> waiting = new ArrayList<>();

  /** The rounds in flight, oldest first. All have one leader, and a stalled round is alone. */
  private final Deque<RollCallRound> rounds = new ArrayDeque<>();

  private boolean leaderReadsSlowly;
  private long bypassUntilNanos;
  private long averageRoundNanos;

  /** Whether this group is in the list of groups for which {@link RollCalls} schedules rounds. */
  boolean isActive;

  long lastRoundStartNanos;

  /** The round-trip time to the leader of the last round, or 0 within a data centre. */
  long leaderWanRttNanos;

  /** The maximum age of the records that a stale read may return. */
  long staleBoundNanos = RollCalls.staleBoundNanos(0);

  /** The time until which rounds run periodically even if no read waits. */
  long refreshUntilNanos;

  long refreshIntervalNanos;

  /** The time until which periodic rounds also serve stale reads. */
  long staleReadsUntilNanos;

  /**
   * The start of the last round that a majority confirmed since the cache was last reset; valid if
   * {@link #isConfirmed}.
   */
  private long confirmedNanos;

  private boolean isConfirmed;

  GroupRollCaller(int id, RollCalls rollCalls, long nowNanos) {
    this.id = id;
    this.rollCalls = rollCalls;
    this.cache = rollCalls.cache;
    this.liveness = rollCalls.liveness.of(id);
    this.groupCache = new GroupCache(id, cache, rollCalls.events);
    this.bypassUntilNanos = nowNanos;
    this.refreshUntilNanos = nowNanos;
    this.staleReadsUntilNanos = nowNanos;
    this.lastRoundStartNanos = nowNanos - TimeUnit.SECONDS.toNanos(1);
  }

  boolean acceptsReads(long nowNanos) {
    if (isStalled() && !rounds.getFirst().leader.equals(rollCalls.leaders.apply(id))) {
      rounds.clear();
    }
    return nowNanos - bypassUntilNanos >= 0 && !isStalled();
  }

  private boolean isStalled() {
    return !rounds.isEmpty() && rounds.getFirst().stalled;
  }

  /** Returns whether a round that began after this time has confirmed the records. */
  boolean isConfirmedAfter(long nanos) {
    return isConfirmed && confirmedNanos - nanos > 0;
  }

  /** Queues a read for the next round. Returns false if the read is already queued. */
  @SuppressWarnings("ReferenceEquality") // compares reads by identity
  boolean add(Lookup lookup) {
    return (waiting.isEmpty() || waiting.getLast() != lookup) && waiting.add(lookup);
  }

  boolean hasWaiting() {
    return !waiting.isEmpty();
  }

  boolean mayStartRound(long nowNanos) {
    RollCallRound last = rounds.peekLast();
    return last == null
        || ((last.wanRttNanos > 0 || (waitsForDisk(last) && rounds.size() < MAX_PIPELINED_ROUNDS))
            && !last.stalled
            && nowNanos - lastRoundStartNanos >= spacingNanos(last)
            && last.leader.equals(rollCalls.leaders.apply(id)));
  }

  private long spacingNanos(RollCallRound last) {
    return last.wanRttNanos > 0
        ? Math.max(RollCalls.CHECK_NANOS, leaderWanRttNanos / MAX_PIPELINED_ROUNDS)
        : DISK_SPACING_NANOS;
  }

  private boolean waitsForDisk(RollCallRound round) {
    return leaderReadsSlowly && !round.leaderHasAnswered && !round.requestedKeys.isEmpty();
  }

  // ---- starting a round ----

  /**
   * Starts a round if the leader is known. Returns whether other groups should delay their next
   * rounds until this one ends, so that the rounds of all groups begin together and share messages.
   */
  boolean startRound(long nowNanos) {
    lastRoundStartNanos = nowNanos;
    List<Lookup> lookups = waiting;
    waiting = new ArrayList<>(lookups.size());
    GroupView.Leader leader = rollCalls.leaders.apply(id);
    if (leader == null) {
      bypassUntilNanos = nowNanos + BYPASS_NANOS;
      lookups.forEach(rollCalls::fallBack);
      return false;
    }
    RollCallRound round =
        new RollCallRound(
            leader,
            nowNanos,
            groupCache.currentCursor(),
            lookups,
            keysToFetch(lookups),
            liveness.await(/* isWrite= */ false));
    rounds.add(round);
    leaderWanRttNanos = rollCalls.voters.wanRttNanos(leader.node());
    round.wanRttNanos = leaderWanRttNanos;
    ByteString request =
        servedKeys
            .addTo(groupCache.newRequest(), nowNanos)
            .addAllKeys(round.requestedKeys)
            .build()
            .toByteString();
    rollCalls.send(
        leader.node(), id, request, TIMEOUT_MILLIS, reply -> onLeaderReply(round, reply));
    round.needsMajority = !lookups.isEmpty() || staleReadsUntilNanos - nowNanos > 0;
    if (round.needsMajority) {
      queryVoters(round);
    }
    if (round.wanRttNanos > 0) {
      probeUnresponsiveVoters(round);
    }
    round.blocksOtherGroups = round.wanRttNanos == 0 && !waitsForDisk(round);
    return round.blocksOtherGroups;
  }

  /** Probes unresponsive voters, so that a near voter that was slow once is not lost forever. */
  private void probeUnresponsiveVoters(RollCallRound round) {
    Leadership leadership = groupCache.leadership();
    for (Voter voter : leadership == null ? List.<Voter>of() : leadership.getVotersList()) {
      int node = voter.getNode();
      if (!round.hasQueried(node) && rollCalls.voters.tryStartProbe(node, round.sentNanos)) {
        requestTerm(node, reply -> {});
      }
    }
  }

  private void requestTerm(int node, Consumer<Reply> onReply) {
    rollCalls.send(
        node,
        id,
        ByteString.EMPTY,
        TIMEOUT_MILLIS,
        reply -> {
          rollCalls.voters.recordReply(node, reply, rollCalls.now());
          onReply.accept(reply);
        });
  }

  private List<ByteString> keysToFetch(List<Lookup> lookups) {
    Set<ByteString> keys = new LinkedHashSet<>();
    int bytes = 0;
    for (Lookup lookup : lookups) {
      for (int i = 0;
          i < lookup.groups.length && !lookup.ended && bytes < MAX_FETCH_KEY_BYTES;
          i++) {
        if (lookup.groups[i] == this
            && lookup.needsRecord(i)
            && needsFetch(lookup, i)
            && keys.add(lookup.keys.get(i))) {
          bytes += lookup.keys.get(i).size();
        }
      }
    }
    return List.copyOf(keys);
  }

  private boolean needsFetch(Lookup lookup, int key) {
    long address = groupCache.find(lookup.hashes[key], lookup.keys.get(key));
    if (address == RecordCache.NONE) {
      return true;
    }
    if (cache.state(address) == RecordCache.State.TOO_LARGE) {
      rollCalls.fallBack(lookup);
      return false;
    }
    // From its second round on, a read also fetches its cached keys, because each round could
    // otherwise invalidate one of them and force yet another round. An atomic read of several
    // groups gains nothing from that; see Lookup.needsOlderRecords.
    return cache.state(address) == RecordCache.State.SPECULATIVE
        || (lookup.rounds > 1 && !lookup.needsOlderRecords);
  }

  /**
   * Queries as many voters as a majority (of each configuration, during joint consensus) still
   * needs, or all of them when hedging. Returns false if too few voters remain.
   */
  private boolean queryVoters(RollCallRound current) {
    Leadership leadership =
        current.leaderHasAnswered ? current.leadership : groupCache.leadership();
    return leadership == null
        || (queryVoters(current, leadership.getVotersList())
            && queryVoters(current, leadership.getOutgoingVotersList()));
  }

  private boolean queryVoters(RollCallRound current, List<Voter> voters) {
    long term =
        current.leaderHasAnswered
            ? current.term
            : Math.max(groupCache.term(), current.leader.term());
    while (current.hedged || current.missingVotes(voters, term, /* countPending= */ true) > 0) {
      int node = rollCalls.voters.next(voters, current);
      if (node == 0) {
        break;
      }
      RollCallRound.VoterQuery voter = current.addQuery(node);
      current.wanRttNanos = Math.max(current.wanRttNanos, rollCalls.voters.wanRttNanos(node));
      requestTerm(node, reply -> onVoterReply(current, voter, reply));
    }
    return current.missingVotes(voters, term, /* countPending= */ true) <= 0;
  }

  // ---- responses ----

  private void onLeaderReply(RollCallRound round, Reply reply) {
    JournalPage page = pageOf(reply);
    if (page == null) {
      round.leaderWait.giveUp();
    } else {
      round.leaderWait.recordAnswer();
    }
    if (!rounds.contains(round)) {
      return; // the round was abandoned, and the cache may follow another leader
    }
    if (page == null) {
      fail(round);
      return;
    }

    long fillNumber = rollCalls.nextFillNumber();
    GroupCache.AdvanceResult result =
        groupCache.advance(round.cursor, reply, page, fillNumber, round.sentNanos);
    // Pipelined responses may arrive out of order.
    if (result == GroupCache.AdvanceResult.OUTDATED) {
      end(round);
      round.lookups.forEach(rollCalls::fallBack);
      return;
    }
    leaderReadsSlowly = page.getSlowReads();
    servedKeys.setEnabled(page.getWantsUses(), round.sentNanos);
    isConfirmed &= result != GroupCache.AdvanceResult.RESET;
    if (result != GroupCache.AdvanceResult.OVERTAKEN) {
      fill(round, page, fillNumber);
    }
    round.leadership = groupCache.leadership();
    round.term = groupCache.term();
    round.logEpoch = groupCache.logEpoch();
    round.leaderHasAnswered = true;
    collectRecords(round);
    proceed(round);
  }

  private void fill(RollCallRound round, JournalPage page, long fillNumber) {
    for (int i = 0; i < page.getRecordsCount() && i < round.requestedKeys.size(); i++) {
      if (!groupCache.fill(round.requestedKeys.get(i), page.getRecords(i), fillNumber)) {
        round.omittedKeys = round.omittedKeys.isEmpty() ? new LinkedHashSet<>() : round.omittedKeys;
        round.omittedKeys.add(round.requestedKeys.get(i));
      }
    }
  }

  /**
   * Copies the records into the reads immediately, because later rounds may invalidate them before
   * distant voters respond. A read that lacks a record does not wait for the voters.
   */
  private void collectRecords(RollCallRound round) {
    List<Lookup> lookups = round.lookups;
    round.lookups = new ArrayList<>(lookups.size());
    for (Lookup lookup : lookups) {
      if (lookup.ended) {
        continue;
      }
      if (!copyRecords(lookup, round)) {
        rollCalls.fallBack(lookup);
      } else if (lookup.lacksRecord) {
        rollCalls.onGroupDone(lookup);
      } else {
        round.lookups.add(lookup);
      }
    }
  }

  private static @Nullable JournalPage pageOf(Reply reply) {
    if (reply.getOutcome() != Outcome.OUTCOME_APPLIED
        || reply.getLeadership().getVotersCount() == 0) {
      return null;
    }
    try {
      CodedInputStream in = reply.getResult().newCodedInput();
      in.enableAliasing(true); // the cache copies the values
      JournalPage page = JournalPage.parseFrom(in);
      return page.getJournal() != 0
              && page.getChangedHashesCount() == page.getChangedRevisionsCount()
          ? page
          : null;
    } catch (IOException e) {
      return null;
    }
  }

  private void onVoterReply(RollCallRound round, RollCallRound.VoterQuery voter, Reply reply) {
    voter.onReply(reply);
    if (rounds.contains(round)) {
      proceed(round);
    }
  }

  private void proceed(RollCallRound current) {
    Leadership leadership = current.leadership;
    if (!current.needsMajority) {
      end(current);
    } else if (leadership != null && current.confirms(leadership, current.term)) {
      confirm(current);
    } else if (!queryVoters(current) && current.leaderHasAnswered) {
      fail(current);
    }
  }

  private void confirm(RollCallRound confirmed) {
    long tookNanos = rollCalls.now() - confirmed.sentNanos;
    averageRoundNanos += (tookNanos - averageRoundNanos) / 8;
    if (confirmed.logEpoch == groupCache.logEpoch() && !isConfirmedAfter(confirmed.sentNanos)) {
      isConfirmed = true;
      confirmedNanos = confirmed.sentNanos;
      staleBoundNanos = RollCalls.staleBoundNanos(confirmed.wanRttNanos);
    }
    end(confirmed);
    rollCalls.events.onLeaderConfirmed(confirmed.lookups.size());
    for (Lookup lookup : confirmed.lookups) {
      if (!lookup.ended) {
        rollCalls.onGroupDone(lookup);
      }
    }
  }

  /**
   * Copies this group's records into the read, skipping speculative ones. Returns false if the read
   * needs the ordinary path. {@code groupMillis} is the leader's clock, by which keys expire.
   */
  private boolean copyRecords(Lookup lookup, RollCallRound round) {
    lookup.wallMillis =
        Math.max(lookup.wallMillis, groupCache.groupMillis() - groupCache.aheadMillis());
    for (int i = 0; i < lookup.groups.length; i++) {
      if (lookup.groups[i] != this || !lookup.needsRecord(i)) {
        continue;
      }
      ByteString key = lookup.keys.get(i);
      long address = groupCache.findFilled(lookup.hashes[i], key);
      if (address == RecordCache.NONE && round.omittedKeys.contains(key)) {
        return false;
      }
      if (address == RecordCache.NONE
          || (lookup.needsOlderRecords && cache.fillNumber(address) > lookup.fillNumberAtWait)) {
        lookup.lacksRecord = true;
        continue;
      }
      lookup.fetchedKeys += cache.fillNumber(address) > lookup.fillNumberAtArrival ? 1 : 0;
      CachedRecord record = cache.read(address, lookup.hashes[i], key);
      lookup.records[i] = record;
      servedKeys.add(lookup.hashes[i]);
      lookup.valueBytes += record.value().size();
      if (record.isExpired(groupCache.groupMillis())
          || lookup.valueBytes > Lookup.MAX_VALUE_BYTES) {
        return false;
      }
    }
    return true;
  }

  // ---- timeouts and failures ----

  /** Hedges slow rounds and detects stalled ones. Called every few milliseconds in a round. */
  void check(long nowNanos) {
    for (RollCallRound current : rounds) {
      long waitedNanos = nowNanos - current.sentNanos;
      if (current.stalled || waitedNanos < RollCalls.CHECK_NANOS / 2) {
        break;
      }
      unblockOtherGroups(current);
      long wanRtt = current.wanRttNanos;
      if (waitedNanos >= stallNanos(current)) {
        markStalled(current);
        return;
      }
      if (waitedNanos >= Math.max(HEDGE_NANOS + wanRtt * 5 / 4, averageRoundNanos * 3 / 2)
          && current.leaderHasAnswered
          && !current.hedged) {
        current.voterQueries.stream()
            .filter(RollCallRound.VoterQuery::isPending)
            .forEach(voter -> rollCalls.voters.recordSlow(voter.node, nowNanos));
        current.hedged = true;
        queryVoters(current);
      }
    }
    if (hasWaiting() && mayStartRound(nowNanos)) {
      rollCalls.scheduleRounds();
    }
  }

  /**
   * Returns the delay after which a round counts as stalled, and reads fall back to the ordinary
   * path, which finds a new leader. A round also needs followers, so it can stall in a live group.
   */
  private long stallNanos(RollCallRound round) {
    long usualNanos =
        Math.max(
            averageRoundNanos,
            round.needsMajority ? 0 : liveness.usualNanos(/* ofWrites= */ false));
    return Math.max(
        GroupLiveness.lateAfterNanos(0) + 2 * round.wanRttNanos,
        GroupLiveness.lateAfterNanos(usualNanos));
  }

  /** Returns whether {@link #check} has anything left to do. */
  boolean needsChecks() {
    return !rounds.isEmpty() && !isStalled();
  }

  private void markStalled(RollCallRound current) {
    List<RollCallRound> all = List.copyOf(rounds);
    all.forEach(this::unblockOtherGroups);
    current.stalled = true;
    rounds.clear();
    rounds.add(current);
    // A node that is frozen never replies.
    rollCalls.after(
        TimeUnit.MILLISECONDS.toNanos(TIMEOUT_MILLIS),
        () -> all.forEach(round -> round.leaderWait.giveUp()));
    fallBackAll(all);
  }

  private void fail(RollCallRound failed) {
    bypassUntilNanos = rollCalls.now() + BYPASS_NANOS;
    end(failed);
    fallBackAll(List.of(failed));
  }

  /** Sends the reads of these rounds, and those that await the next, down the ordinary path. */
  private void fallBackAll(List<RollCallRound> abandoned) {
    List<Lookup> all = new ArrayList<>();
    for (RollCallRound round : abandoned) {
      all.addAll(round.lookups);
      round.lookups = List.of();
    }
    all.addAll(waiting);
    waiting = new ArrayList<>();
    all.forEach(rollCalls::fallBack);
  }

  private void end(RollCallRound ended) {
    rounds.remove(ended);
    unblockOtherGroups(ended);
    rollCalls.scheduleRoundsUnlessIdle();
  }

  private void unblockOtherGroups(RollCallRound current) {
    if (current.blocksOtherGroups) {
      current.blocksOtherGroups = false;
      rollCalls.onRoundUnblocked();
    }
  }
}
