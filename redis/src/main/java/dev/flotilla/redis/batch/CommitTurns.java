package dev.flotilla.redis.batch;

import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.GroupAnswer;
import dev.flotilla.client.routing.request.StepAnswer;
import dev.flotilla.client.routing.request.StepRequest;
import dev.flotilla.common.level.Levels;
import dev.flotilla.proto.kv.v1.Turn;
import dev.flotilla.redis.batch.SharedCommit.Member;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Makes balancers take turns while their unconditional writes keep meeting each other's locks.
 * Commits of hundreds of keys nearly always have one in common, and each would lock some groups and
 * abort in the others.
 *
 * <p>The leader of slot 0 keeps a queue of tickets. A balancer collects its commits until its
 * ticket is the first, and sends them together. Its turn ends when they are answered, by when their
 * Resolves are on the way. A waiting commit holds no lock, so there is no deadlock.
 *
 * <p>Turns are advisory. The commits lock their keys as always, so a balancer may stop waiting or
 * end its turn at any time, and does so while a group is late. A commit that still meets a lock
 * after a few immediate retries gives up and joins the next turn, because more retries would abort
 * the other balancers' turns. The model {@code commits.pml} checks these rules. Confined to the
 * engine loop.
 */
final class CommitTurns {
  /** Turns start once this share of the recently written keys was in commits that met a lock. */
  private static final double CONTENDED_SHARE = 0.4;

  /** The share averages over about so many keys, and over at least eight commits. */
  private static final int AVERAGED_KEYS = 8 * CommitSizing.MIN_COMMANDS;

  /** Turns end this long after the last conflict, to find out whether they are still needed. */
  private static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(30);

  /** Turns end sooner if no other balancer has been ahead in the queue for this long. */
  private static final long ALONE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** The limit of a turn, and of a wait during which the queue does not advance. */
  static final long MAX_TURN_NANOS = TimeUnit.SECONDS.toNanos(3);

  /** A turn renews its ticket well within the ticket's lifetime. */
  private static final long RENEWAL_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  /** Enough for a Prepare, a Commit and a Resolve that began just before the turn. */
  static final int IMMEDIATE_RETRIES = 3;

  private static final int QUEUE_SLOT = 0;
  private static final int QUERIES_PER_TURN = 10;
  private static final long MIN_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
  private static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  /** The commits of one turn. */
  private final class Ticket {
    final long id = context.random.nextLong();
    final List<Member> members = new ArrayList<>();

    /** Never completes if the ticket has not joined the queue. */
    CompletableFuture<GroupAnswer> lastQuery = new CompletableFuture<>();

    long ahead = Long.MAX_VALUE;
    long askedNanos;

    /** When the wait began, the queue last advanced, or the turn began. */
    long sinceNanos = context.nanoTime();
  }

  private final BatchContext context;
  private final Consumer<List<Member>> send;

  private @Nullable Ticket waiting;
  private @Nullable Ticket committing;
  private double conflictShare;
  private long untilNanos;
  private long lastRivalNanos;
  private long usualTurnNanos;

  CommitTurns(BatchContext context, Consumer<List<Member>> send) {
    this.context = context;
    this.send = send;
    this.untilNanos = context.nanoTime();
  }

  boolean areTaken() {
    long now = context.nanoTime();
    return now - untilNanos < 0 && now - lastRivalNanos < ALONE_NANOS && arePossible();
  }

  /** Returns whether a commit would wait for a late group that it needs only for the queue. */
  boolean wouldDelay(Member member) {
    int group = context.router.slots().groupOf(QUEUE_SLOT);
    return !member.needs(group) && !context.router.liveness().isLive(group);
  }

  /** Between sites, the queries of a turn would take as long as the commits. */
  private boolean arePossible() {
    return context.router.layout().level() >= Levels.V0_8 && context.router.wanRttNanos() == 0;
  }

  /** Returns whether a commit that meets a lock will get a turn next. */
  boolean preventConflicts() {
    return (conflictShare > CONTENDED_SHARE && arePossible()) || areTaken();
  }

  /** Records the end of a commit of unconditional writes. */
  void recordCommit(int keys, boolean metLock, boolean hadTurn) {
    if (metLock || !hadTurn) {
      double weight = (double) Math.min(keys, CommitSizing.MIN_COMMANDS) / AVERAGED_KEYS;
      conflictShare += weight * ((metLock ? 1 : 0) - conflictShare);
    }
    if (metLock) {
      lastRivalNanos = context.nanoTime(); // Within the period, one conflict resumes the turns.
    }
    if (metLock && conflictShare > CONTENDED_SHARE) {
      untilNanos = context.nanoTime() + PERIOD_NANOS;
      conflictShare = 1; // The first conflict after this period starts the next.
    }
  }

  /** Adds a commit to the next turn. */
  void add(Member member) {
    Ticket ticket = waiting == null ? new Ticket() : waiting;
    ticket.members.add(member);
    if (waiting == null) {
      waiting = ticket;
      context.schedule(CHECK_NANOS, () -> check(ticket));
      if (committing == null) {
        ask(ticket);
      }
    }
  }

  /** Ends a wait or a turn that is stuck, and renews the ticket of any other turn. */
  private void check(Ticket ticket) {
    if (ticket != waiting && ticket != committing) {
      return;
    }
    long now = context.nanoTime();
    long ageNanos = now - ticket.sinceNanos;
    boolean isStuck =
        ageNanos >= MAX_TURN_NANOS
            || (ageNanos > 2 * usualTurnNanos && !context.router.liveness().lateGroups().isEmpty());
    if (isStuck && ticket == waiting) {
      begin(ticket);
    } else if (isStuck) {
      end(ticket);
    } else if (ticket == committing
        && ticket.lastQuery.isDone()
        && now - ticket.askedNanos >= RENEWAL_NANOS) {
      ask(ticket);
    }
    context.schedule(CHECK_NANOS, () -> check(ticket));
  }

  private Runnable whileWaiting(Ticket ticket, Consumer<Ticket> step) {
    return () -> {
      if (ticket == waiting) {
        step.accept(ticket);
      }
    };
  }

  private void ask(Ticket ticket) {
    ticket.askedNanos = context.nanoTime();
    ticket.lastQuery = query(Turn.newBuilder().setTicket(ticket.id));
    onLoopAfter(ticket.lastQuery, whileWaiting(ticket, this::onAnswer));
  }

  private void onAnswer(Ticket ticket) {
    long ahead = ticket.lastQuery.join() instanceof StepAnswer step ? step.result().getNumber() : 0;
    if (ahead == 0) {
      begin(ticket);
      return;
    }
    lastRivalNanos = context.nanoTime();
    if (ahead < ticket.ahead) {
      ticket.ahead = ahead;
      ticket.sinceNanos = context.nanoTime();
    }
    long pauseNanos = Math.clamp(usualTurnNanos / QUERIES_PER_TURN, MIN_PAUSE_NANOS, CHECK_NANOS);
    context.schedule(pauseNanos, whileWaiting(ticket, this::ask));
  }

  private void begin(Ticket ticket) {
    waiting = null;
    if (committing != null) {
      end(committing);
    }
    committing = ticket;
    ticket.sinceNanos = context.nanoTime();
    onLoopAfter(
        CompletableFuture.allOf(
            ticket.members.stream().map(Member::answer).toArray(CompletableFuture[]::new)),
        () -> end(ticket));
    ticket.members.forEach(
        member -> member.batch().onAwaitingTurn(ticket.sinceNanos - member.createdNanos()));
    send.accept(ticket.members);
  }

  private void end(Ticket ticket) {
    if (ticket != committing) {
      return;
    }
    committing = null;
    long now = context.nanoTime();
    if (ticket.ahead < Long.MAX_VALUE) {
      lastRivalNanos = now;
    }
    usualTurnNanos += (now - ticket.sinceNanos - usualTurnNanos) / 4;
    if (ticket.members.stream().noneMatch(member -> member.batch().metLock)) {
      // The conflicts that started the turns have also shortened the commits.
      context.commitSizing.forgetConflicts(now);
    }
    // A query that overtook the last one would leave the ticket in the queue until it expires.
    var _ =
        ticket.lastQuery.thenCompose(
            _ -> query(Turn.newBuilder().setTicket(ticket.id).setEnds(true)));
    if (waiting != null) {
      waiting.sinceNanos = now;
      ask(waiting);
    }
  }

  private CompletableFuture<GroupAnswer> query(Turn.Builder turn) {
    return context.router.executeStep(
        StepRequest.of(turn.build(), QUEUE_SLOT), new CallOptions(MAX_TURN_NANOS, null));
  }

  private void onLoopAfter(CompletableFuture<?> future, Runnable step) {
    var _ = future.whenComplete((_, _) -> context.environment.loop().execute(step));
  }
}
