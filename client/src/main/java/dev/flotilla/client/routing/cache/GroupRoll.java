package dev.flotilla.client.routing.cache;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import dev.flotilla.client.routing.GroupView;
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
 * Runs the rounds of one group's roll call (the balancer's ReadIndex-style quorum check, which
 * confirms the leader and returns the invalidated keys), and serves the waiting reads from the
 * cache. Within a data centre only one round runs at a time. Rounds that involve a distant node
 * (one at another site) are pipelined, or each read would wait for two. "Journal" is the wire name
 * of the leader's invalidation log, and a fill number identifies the response that brought a cached
 * record.
 */
final class GroupRoll {
  private static final int TIMEOUT_MILLIS = 1_000;

  /** The delay after which a round hedges by querying the remaining voters too. */
  private static final long HEDGE_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  /**
   * The delay after which a round counts as stalled, and reads fall back to the ordinary path,
   * which finds a new leader. Like the hedging delay, it grows with the round-trip time.
   */
  private static final long SILENCE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private static final int ROUND_TRIPS = 3;

  /**
   * The maximum number of rounds in flight to a distant leader, limited because pipelined responses
   * repeat a round trip's worth of changes. With a near leader, a round may begin at each {@link
   * #check} until one stalls.
   */
  private static final int LEADER_ROUNDS = 8;

  /** How long reads bypass the cache after a rejection, so that they do not pay for both paths. */
  private static final long REST_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  /**
   * The limit on the bytes of the keys that one round fetches, which keeps the request small.
   * Further keys wait for the next round.
   */
  private static final int MAX_WANTED_BYTES = 256 << 10;

  final int id;
  final GroupCache view;
  final ServedKeys served = new ServedKeys();

  private final RollCalls calls;
  private final RecordCache cache;
  private List<Lookup> waiting = new ArrayList<>();

  /**
   * The rounds in flight, oldest first. All have the same leader, and a stalled round is the only
   * element.
   */
  private final Deque<Round> rounds = new ArrayDeque<>();

  private long restsUntilNanos;
  private long usualNanos;

  boolean isActive;

  long calledNanos;

  /** The round-trip time to the leader of the last round, or 0 within a data centre. */
  long leaderDistanceNanos;

  long staleBoundNanos = RollCalls.staleBoundNanos(0);

  /** The time until which rounds run periodically even if no read waits. */
  long warmUntilNanos;

  long warmEveryNanos;

  /**
   * The start of the last round that confirmed the current invalidation log; valid if {@link
   * #isConfirmed}.
   */
  private long confirmedNanos;

  private boolean isConfirmed;

  GroupRoll(int id, RollCalls calls, long nowNanos) {
    this.id = id;
    this.calls = calls;
    this.cache = calls.cache;
    this.view = new GroupCache(id, cache, calls.events);
    this.restsUntilNanos = nowNanos;
    this.warmUntilNanos = nowNanos;
    this.calledNanos = nowNanos - TimeUnit.SECONDS.toNanos(1);
  }

  boolean takesReads(long nowNanos) {
    if (isSilent() && !rounds.getFirst().leader.equals(calls.leaders.apply(id))) {
      rounds.clear();
    }
    return nowNanos - restsUntilNanos >= 0 && !isSilent();
  }

  private boolean isSilent() {
    return !rounds.isEmpty() && rounds.getFirst().silent;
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

  boolean mayCall(long nowNanos) {
    Round last = rounds.peekLast();
    return last == null
        || (last.distanceNanos > 0
            && !last.silent
            && nowNanos - calledNanos
                >= Math.max(RollCalls.CHECK_NANOS, leaderDistanceNanos / LEADER_ROUNDS)
            && last.leader.equals(calls.leaders.apply(id)));
  }

  // ---- starting a round ----

  /**
   * Starts a round if the leader is known. Returns whether other groups should wait for its end.
   */
  boolean call(long nowNanos) {
    calledNanos = nowNanos;
    List<Lookup> lookups = waiting;
    waiting = new ArrayList<>(lookups.size());
    GroupView.Leader leader = calls.leaders.apply(id);
    if (leader == null) {
      restsUntilNanos = nowNanos + REST_NANOS;
      lookups.forEach(calls::passOn);
      return false;
    }
    Round begun = new Round(leader, nowNanos, view.place(), lookups, wanted(lookups));
    rounds.add(begun);
    leaderDistanceNanos = calls.voters.distanceNanos(leader.node());
    begun.distanceNanos = leaderDistanceNanos;
    ByteString request =
        served.addTo(view.cursor(), nowNanos).addAllKeys(begun.wanted).build().toByteString();
    calls.send(leader.node(), id, request, TIMEOUT_MILLIS, reply -> onLeader(begun, reply));
    askVoters(begun);
    if (begun.distanceNanos > 0) {
      trySilentVoters(begun);
    }
    begun.holdsOthers = begun.distanceNanos == 0;
    return begun.holdsOthers;
  }

  /**
   * Probes unresponsive voters, so that a near voter that was slow once is not replaced by a
   * distant one forever.
   */
  private void trySilentVoters(Round begun) {
    Leadership leadership = view.leadership();
    for (Voter voter : leadership == null ? List.<Voter>of() : leadership.getVotersList()) {
      int node = voter.getNode();
      if (!begun.hasAsked(node) && calls.voters.triesAgain(node, begun.sentNanos)) {
        askForTerm(node, reply -> {});
      }
    }
  }

  private void askForTerm(int node, Consumer<Reply> onReply) {
    calls.send(
        node,
        id,
        ByteString.EMPTY,
        TIMEOUT_MILLIS,
        reply -> {
          calls.voters.noteAnswer(node, reply, calls.now());
          onReply.accept(reply);
        });
  }

  private List<ByteString> wanted(List<Lookup> lookups) {
    Set<ByteString> wanted = new LinkedHashSet<>();
    int bytes = 0;
    for (Lookup lookup : lookups) {
      for (int i = 0; i < lookup.groups.length && !lookup.ended && bytes < MAX_WANTED_BYTES; i++) {
        if (lookup.groups[i] == this
            && lookup.needsRecord(i)
            && lacks(lookup, i)
            && wanted.add(lookup.keys.get(i))) {
          bytes += lookup.keys.get(i).size();
        }
      }
    }
    return List.copyOf(wanted);
  }

  private boolean lacks(Lookup lookup, int key) {
    long address = view.find(lookup.hashes[key], lookup.keys.get(key));
    if (address == RecordCache.NONE) {
      return true;
    }
    if (cache.standing(address) == RecordCache.Standing.TOO_LARGE) {
      calls.passOn(lookup);
      return false;
    }
    // A read's later rounds fetch all its keys, because the hottest keys change in every round.
    return cache.standing(address) == RecordCache.Standing.GUESS
        || (lookup.rounds > 1 && !lookup.needsOlderRecords);
  }

  /**
   * Queries as many voters as the majorities still need, or all of them when hedging. Returns false
   * if too few voters remain.
   */
  private boolean askVoters(Round current) {
    Leadership leadership = current.leaderHasAnswered ? current.leadership : view.leadership();
    return leadership == null
        || (askVoters(current, leadership.getVotersList())
            && askVoters(current, leadership.getOutgoingVotersList()));
  }

  private boolean askVoters(Round current, List<Voter> voters) {
    long term =
        current.leaderHasAnswered ? current.term : Math.max(view.term(), current.leader.term());
    while (current.hedged || current.lacking(voters, term, true) > 0) {
      int node = calls.voters.next(voters, current);
      if (node == 0) {
        break;
      }
      Round.Asked voter = current.ask(node);
      current.distanceNanos = Math.max(current.distanceNanos, calls.voters.distanceNanos(node));
      askForTerm(node, reply -> onVoter(current, voter, reply));
    }
    return current.lacking(voters, term, true) <= 0;
  }

  // ---- responses ----

  private void onLeader(Round answered, Reply reply) {
    if (!rounds.contains(answered)) {
      return; // the round was abandoned, and the cache may follow another leader
    }
    JournalPage page = pageOf(reply);
    if (page == null) {
      fail(answered);
      return;
    }
    long stamp = calls.nextStamp();
    GroupCache.Fit fit = view.advance(answered.cursor, reply, page, stamp, answered.sentNanos);
    if (fit == GroupCache.Fit.OUTDATED) {
      end(answered);
      answered.lookups.forEach(calls::passOn);
      return;
    }
    served.setWanted(page.getWantsUses(), answered.sentNanos);
    isConfirmed &= fit != GroupCache.Fit.BEGINS_ANEW;
    if (fit != GroupCache.Fit.OVERTAKEN) {
      fill(answered, page, stamp);
    }
    answered.leadership = view.leadership();
    answered.term = view.term();
    answered.journalStamp = view.journalStamp();
    answered.leaderHasAnswered = true;
    takeRecords(answered);
    proceed(answered);
  }

  private void fill(Round answered, JournalPage page, long stamp) {
    for (int i = 0; i < page.getRecordsCount() && i < answered.wanted.size(); i++) {
      if (!view.fill(answered.wanted.get(i), page.getRecords(i), stamp)) {
        answered.leftOut = answered.leftOut.isEmpty() ? new LinkedHashSet<>() : answered.leftOut;
        answered.leftOut.add(answered.wanted.get(i));
      }
    }
  }

  /**
   * Copies the records into the reads immediately, because later rounds may invalidate them before
   * distant voters respond. A read that lacks a record does not wait for the voters.
   */
  private void takeRecords(Round answered) {
    List<Lookup> lookups = answered.lookups;
    answered.lookups = new ArrayList<>(lookups.size());
    for (Lookup lookup : lookups) {
      if (lookup.ended) {
        continue;
      }
      if (!take(lookup, answered)) {
        calls.passOn(lookup);
      } else if (lookup.lacksRecord) {
        calls.groupIsRead(lookup);
      } else {
        answered.lookups.add(lookup);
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

  private void onVoter(Round answered, Round.Asked voter, Reply reply) {
    voter.answered(reply);
    if (rounds.contains(answered)) {
      proceed(answered);
    }
  }

  private void proceed(Round current) {
    Leadership leadership = current.leadership;
    if (leadership != null && current.confirms(leadership, current.term)) {
      confirm(current);
    } else if (!askVoters(current) && current.leaderHasAnswered) {
      fail(current);
    }
  }

  private void confirm(Round confirmed) {
    long tookNanos = calls.now() - confirmed.sentNanos;
    usualNanos += (tookNanos - usualNanos) / 8;
    if (confirmed.journalStamp == view.journalStamp() && !isConfirmedAfter(confirmed.sentNanos)) {
      isConfirmed = true;
      confirmedNanos = confirmed.sentNanos;
      staleBoundNanos = RollCalls.staleBoundNanos(confirmed.distanceNanos);
    }
    end(confirmed);
    calls.events.confirmed(confirmed.lookups.size());
    for (Lookup lookup : confirmed.lookups) {
      if (!lookup.ended) {
        calls.groupIsRead(lookup);
      }
    }
  }

  /**
   * Copies this group's records into the read. Returns false if the read needs the ordinary path.
   */
  private boolean take(Lookup lookup, Round answered) {
    lookup.groupMillis = Math.max(lookup.groupMillis, view.groupMillis());
    for (int i = 0; i < lookup.groups.length; i++) {
      if (lookup.groups[i] != this || !lookup.needsRecord(i)) {
        continue;
      }
      ByteString key = lookup.keys.get(i);
      long address = view.findFilled(lookup.hashes[i], key);
      if (address == RecordCache.NONE && answered.leftOut.contains(key)) {
        return false;
      }
      if (address == RecordCache.NONE
          || (lookup.needsOlderRecords && cache.stamp(address) > lookup.since)) {
        lookup.lacksRecord = true;
        continue;
      }
      lookup.fetchedKeys += cache.stamp(address) > lookup.arrival ? 1 : 0;
      CachedRecord record = cache.read(address, lookup.hashes[i], key);
      lookup.records[i] = record;
      served.add(lookup.hashes[i]);
      lookup.valueBytes += record.value().size();
      if (record.isDue(view.groupMillis()) || lookup.valueBytes > Lookup.MAX_VALUE_BYTES) {
        return false;
      }
    }
    return true;
  }

  // ---- timeouts and failures ----

  /**
   * Hedges slow rounds and detects stalled ones. Called every few milliseconds while a round runs.
   */
  void check(long nowNanos) {
    for (Round current : rounds) {
      long waitedNanos = nowNanos - current.sentNanos;
      if (current.silent || waitedNanos < RollCalls.CHECK_NANOS / 2) {
        break;
      }
      release(current);
      long distance = current.distanceNanos;
      if (waitedNanos >= Math.max(SILENCE_NANOS + 2 * distance, ROUND_TRIPS * usualNanos)) {
        fallSilent(current);
        return;
      }
      if (waitedNanos >= Math.max(HEDGE_NANOS + distance * 5 / 4, ROUND_TRIPS * usualNanos / 2)
          && current.leaderHasAnswered
          && !current.hedged) {
        current.asked.stream()
            .filter(Round.Asked::isAwaited)
            .forEach(voter -> calls.voters.noteSlow(voter.node, nowNanos));
        current.hedged = true;
        askVoters(current);
      }
    }
    if (hasWaiting() && mayCall(nowNanos)) {
      calls.callSoon();
    }
  }

  /** Returns whether {@link #check} has anything left to do. */
  boolean needsChecks() {
    return !rounds.isEmpty() && !isSilent();
  }

  private void fallSilent(Round current) {
    List<Round> all = List.copyOf(rounds);
    all.forEach(this::release);
    current.silent = true;
    rounds.clear();
    rounds.add(current);
    passOnAll(all);
  }

  private void fail(Round failed) {
    restsUntilNanos = calls.now() + REST_NANOS;
    end(failed);
    passOnAll(List.of(failed));
  }

  /**
   * Sends the reads of these rounds, and those waiting for the next round, down the ordinary path.
   */
  private void passOnAll(List<Round> givenUp) {
    List<Lookup> all = new ArrayList<>();
    for (Round round : givenUp) {
      all.addAll(round.lookups);
      round.lookups = List.of();
    }
    all.addAll(waiting);
    waiting = new ArrayList<>();
    all.forEach(calls::passOn);
  }

  private void end(Round ended) {
    rounds.remove(ended);
    release(ended);
    calls.callSoon();
  }

  private void release(Round current) {
    if (current.holdsOthers) {
      current.holdsOthers = false;
      calls.released();
    }
  }
}
