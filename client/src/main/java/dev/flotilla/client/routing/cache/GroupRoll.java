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
 * Calls the roll of one group, and answers the reads that wait for it. Within a data centre it has
 * one round at a time. Rounds that ask a distant node overlap, or each read would wait for two.
 */
final class GroupRoll {
  private static final int TIMEOUT_MILLIS = 1_000;

  /** Then the other voters are asked too. */
  private static final long HEDGE_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  /** Then reads take the ordinary path, which finds a new leader. Both grow with the round trip. */
  private static final long SILENCE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private static final int ROUND_TRIPS = 3;

  /**
   * Overlapping answers repeat the changes of a round trip, so a distant leader has only so many
   * rounds on their way. With a near one they begin at each check, until they are silent.
   */
  private static final int LEADER_ROUNDS = 8;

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

  /** The oldest first. All ask the same leader, and a silent one is alone. */
  private final Deque<Round> rounds = new ArrayDeque<>();

  private long restsUntilNanos;
  private long usualNanos;

  boolean isActive;

  /** When the last round began. */
  long calledNanos;

  /** The round trip to the leader that it has asked. */
  long leaderDistanceNanos;

  long staleBoundNanos = RollCalls.staleBoundNanos(0);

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
    if (isSilent() && !rounds.getFirst().leader.equals(calls.leaders.apply(id))) {
      rounds.clear();
    }
    return nowNanos - restsUntilNanos >= 0 && !isSilent();
  }

  private boolean isSilent() {
    return !rounds.isEmpty() && rounds.getFirst().silent;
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

  boolean mayCall(long nowNanos) {
    Round last = rounds.peekLast();
    return last == null
        || (last.distanceNanos > 0
            && !last.silent
            && nowNanos - calledNanos
                >= Math.max(RollCalls.CHECK_NANOS, leaderDistanceNanos / LEADER_ROUNDS)
            && last.leader.equals(calls.leaders.apply(id)));
  }

  // ---- calling ----

  /** Begins a round, if it knows a leader. True if other groups should wait for its end. */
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

  /** Otherwise a near voter that was slow once would lose its place to a far one for good. */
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
    // A second round asks for all, because the busiest keys change in each round.
    return cache.standing(address) == RecordCache.Standing.GUESS
        || (lookup.rounds > 1 && !lookup.needsOlderRecords);
  }

  /**
   * Asks as many voters as the majorities lack, or all once one was slow. False if too few are
   * left.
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

  // ---- answers ----

  private void onLeader(Round answered, Reply reply) {
    if (!rounds.contains(answered)) {
      return; // it was given up, and the cache may have gone on to another leader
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
   * The reads take their records now, because later rounds may drop them while distant voters
   * answer. A read that lacks one has no use for those answers.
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

  /** Gives the read this group's records. False if it needs the ordinary path. */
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

  // ---- when it goes wrong ----

  /** Called every few milliseconds while a round is under way. */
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

  /** Whether {@link #check} has anything left to do. */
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

  /** The reads of these rounds, and those that wait for the next. */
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
