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
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Calls the roll of one group, one round at a time, and answers the reads that wait for it. */
final class GroupRoll {
  private static final int TIMEOUT_MILLIS = 1_000;

  /** Then the other voters are asked too. */
  private static final long HEDGE_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  /** Then reads take the ordinary path, which finds a new leader. Both grow with the round trip. */
  private static final long SILENCE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private static final int ROUND_TRIPS = 3;

  /** After a refusal, reads do not pay for two paths. */
  private static final long REST_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  /** Their bytes must fit into a small request. The rest waits for the next round. */
  private static final int MAX_WANTED_BYTES = 256 << 10;

  final int id;
  final GroupCache view;
  final ServedKeys served = new ServedKeys();

  private final RollCalls calls;
  private final RecordCache cache;
  private List<Lookup> waiting = new ArrayList<>();
  private @Nullable Round round;
  private long restsUntilNanos;
  private long usualNanos;

  boolean isActive;

  /** When the last round began. */
  long calledNanos;

  /** Until when the roll is called without being asked, and with which pauses. */
  long warmUntilNanos;

  long warmEveryNanos;

  /**
   * When the round began that has last confirmed the present journal; valid if {@link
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
    Round current = round;
    if (current != null && current.silent && !current.leader.equals(calls.leaders.apply(id))) {
      round = null;
    }
    return nowNanos - restsUntilNanos >= 0 && (round == null || !round.silent);
  }

  /** Whether a round that began after this time has confirmed the records. */
  boolean isConfirmedAfter(long nanos) {
    return isConfirmed && confirmedNanos - nanos > 0;
  }

  /** False if it is waiting here already. */
  @SuppressWarnings("ReferenceEquality") // the same read
  boolean add(Lookup lookup) {
    return (waiting.isEmpty() || waiting.getLast() != lookup) && waiting.add(lookup);
  }

  boolean hasWaiting() {
    return !waiting.isEmpty();
  }

  boolean isInRound() {
    return round != null;
  }

  // ---- calling ----

  /** Begins a round; false if it knows no leader. */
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
    Round begun = new Round(leader, nowNanos, lookups, wanted(lookups));
    round = begun;
    ByteString request =
        served.addTo(view.cursor(), nowNanos).addAllKeys(begun.wanted).build().toByteString();
    calls.send(leader.node(), id, request, TIMEOUT_MILLIS, reply -> onLeader(begun, reply));
    askVoters(begun);
    return true;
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
    // A second round asks for all, because the busiest keys change in each round.
    return cache.standing(address) == RecordCache.Standing.GUESS
        || (lookup.rounds > 1 && !lookup.needsOlderRecords);
  }

  /**
   * Asks as many voters as the majorities lack, or all once one was slow. False if too few are
   * left.
   */
  private boolean askVoters(Round current) {
    Leadership leadership = view.leadership();
    return leadership == null
        || (askVoters(current, leadership.getVotersList())
            && askVoters(current, leadership.getOutgoingVotersList()));
  }

  private boolean askVoters(Round current, List<Voter> voters) {
    long term =
        current.leaderHasAnswered ? view.term() : Math.max(view.term(), current.leader.term());
    while (current.hedged || current.lacking(voters, term, true) > 0) {
      int node = calls.quickest(voters, current);
      if (node == 0) {
        break;
      }
      Round.Asked voter = current.ask(node);
      calls.send(
          node, id, ByteString.EMPTY, TIMEOUT_MILLIS, reply -> onVoter(current, voter, reply));
    }
    return current.lacking(voters, term, true) <= 0;
  }

  // ---- answers ----

  private void onLeader(Round answered, Reply reply) {
    if (answered != round) {
      return; // its cursor may no longer be the present one
    }
    JournalPage page = pageOf(reply);
    if (page == null) {
      fail(answered);
      return;
    }
    served.setWanted(page.getWantsUses(), answered.sentNanos);
    long stamp = calls.nextStamp();
    isConfirmed &= view.advance(reply, page, stamp, answered.sentNanos);
    for (int i = 0; i < page.getRecordsCount() && i < answered.wanted.size(); i++) {
      if (!view.fill(answered.wanted.get(i), page.getRecords(i), stamp)) {
        answered.leftOut = answered.leftOut.isEmpty() ? new LinkedHashSet<>() : answered.leftOut;
        answered.leftOut.add(answered.wanted.get(i));
      }
    }
    answered.leaderHasAnswered = true;
    proceed(answered);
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
    if (reply.getOutcome() != Outcome.OUTCOME_APPLIED) {
      calls.noteSlow(voter.node);
    }
    if (answered == round) {
      proceed(answered);
    }
  }

  private void proceed(Round current) {
    Leadership leadership = view.leadership();
    if (leadership != null && current.confirms(leadership, view.term())) {
      confirm(current);
    } else if (!askVoters(current) && current.leaderHasAnswered) {
      fail(current);
    }
  }

  private void confirm(Round confirmed) {
    long tookNanos = calls.now() - confirmed.sentNanos;
    usualNanos += (tookNanos - usualNanos) / 8;
    isConfirmed = true;
    confirmedNanos = confirmed.sentNanos;
    end(confirmed);
    calls.events.confirmed(confirmed.lookups.size());
    for (Lookup lookup : confirmed.lookups) {
      if (lookup.ended) {
        continue;
      }
      if (take(lookup, confirmed)) {
        calls.groupIsRead(lookup);
      } else {
        calls.passOn(lookup);
      }
    }
  }

  /** Gives the read this group's records. False if it needs the ordinary path. */
  private boolean take(Lookup lookup, Round confirmed) {
    lookup.groupMillis = Math.max(lookup.groupMillis, view.groupMillis());
    for (int i = 0; i < lookup.groups.length; i++) {
      if (lookup.groups[i] != this || !lookup.needsRecord(i)) {
        continue;
      }
      ByteString key = lookup.keys.get(i);
      long address = view.findFilled(lookup.hashes[i], key);
      if (address == RecordCache.NONE && confirmed.leftOut.contains(key)) {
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

  // ---- when it goes wrong ----

  /** Called every few milliseconds while a round is under way. */
  void check(long nowNanos) {
    Round current = round;
    if (current == null || current.silent) {
      return;
    }
    release(current);
    long waitedNanos = nowNanos - current.sentNanos;
    if (waitedNanos >= Math.max(SILENCE_NANOS, ROUND_TRIPS * usualNanos)) {
      current.silent = true;
      passOnAll(current);
    } else if (waitedNanos >= Math.max(HEDGE_NANOS, ROUND_TRIPS * usualNanos / 2)
        && current.leaderHasAnswered
        && !current.hedged) {
      current.asked.stream()
          .filter(Round.Asked::isAwaited)
          .forEach(voter -> calls.noteSlow(voter.node));
      current.hedged = true;
      askVoters(current);
    }
  }

  /** Whether {@link #check} has anything left to do. */
  boolean needsChecks() {
    return round != null && !round.silent;
  }

  private void fail(Round failed) {
    restsUntilNanos = calls.now() + REST_NANOS;
    end(failed);
    passOnAll(failed);
  }

  private void passOnAll(Round current) {
    List<Lookup> all = new ArrayList<>(current.lookups);
    all.addAll(waiting);
    current.lookups = List.of();
    waiting = new ArrayList<>();
    all.forEach(calls::passOn);
  }

  private void end(Round ended) {
    round = null;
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
