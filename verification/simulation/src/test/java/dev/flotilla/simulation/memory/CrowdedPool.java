package dev.flotilla.simulation.memory;

import dev.flotilla.memory.Account;
import dev.flotilla.memory.Holdings;
import dev.flotilla.memory.MemoryPlan;
import dev.flotilla.memory.MemoryPool;
import dev.flotilla.memory.MemoryPool.Reservation;
import dev.flotilla.memory.Reserve;
import dev.flotilla.redis.memory.ConnectionMemory;
import dev.flotilla.redis.memory.JobMemory;
import dev.flotilla.redis.resp.InputLimits;
import dev.flotilla.redis.view.JobLimits;
import dev.flotilla.simulation.world.Timeline;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/**
 * Clients that compete for a balancer's memory in simulated time. The pool and the rules for
 * waiting are the real ones, but no wait has a timeout, so a deadlock stays one. Commands and
 * replies are only sizes, which lets them be as large as the limits permit.
 */
final class CrowdedPool {
  private static final int CLIENTS = 60;
  private static final int CALLERS = 6;
  private static final int COMMANDS = 3;
  private static final long STEP_NANOS = 10_000_000;

  /** The steps in which a job or a range grows. */
  private static final int STEPS = 16;

  private static final int MAX_READING_STEPS = 500;

  /** Below the minute after which a large job stops waiting. */
  private static final long MAX_JOB_WAIT_NANOS = 59_000_000_000L;

  final MemoryPool pool;
  int unfinishedClients;
  int waitsForInput;
  int repeatedReads;
  int repeatedJobs;
  long peakBytes;

  private final Timeline timeline = new Timeline();
  private final SplittableRandom random;
  private final boolean takesTurns;
  private final Deque<Client> jobs = new ArrayDeque<>();
  private boolean isJobRunning;

  /**
   * Creates a run.
   *
   * @param takesTurns false lets a partly received command wait only for its caller's share
   */
  CrowdedPool(MemoryPlan plan, long seed, boolean takesTurns) {
    this.pool = new MemoryPool(plan);
    this.random = new SplittableRandom(seed);
    this.takesTurns = takesTurns;
  }

  /** Runs until all clients have finished, or until the given time. */
  CrowdedPool run(long nanos) {
    for (int i = 0; i < CLIENTS; i++) {
      unfinishedClients++;
      new Client("caller " + random.nextInt(CALLERS)).nextCommand();
    }
    while (unfinishedClients > 0 && timeline.step(nanos)) {
      peakBytes = Math.max(peakBytes, usedBytes());
    }
    return this;
  }

  long usedBytes() {
    return Stream.of(Account.values()).mapToLong(pool::usedBytes).sum();
  }

  /** Returns a size of which every order of magnitude is as likely, and the limit likelier. */
  private long sizeUpTo(long limit) {
    return random.nextInt(4) == 0
        ? limit
        : (long) Math.exp(random.nextDouble(7, Math.log((double) limit)));
  }

  /** Starts the first job that can run, as the queue of large jobs does. */
  private void startJob() {
    for (Client next : jobs) {
      if (!isJobRunning && next.tryStartJob()) {
        isJobRunning = true;
        jobs.remove(next);
        return;
      }
    }
  }

  private final class Client implements ConnectionMemory.Connection, MemoryPool.Evictable {
    private final Holdings holdings = new Holdings();
    private final String caller;
    private final Reservation share;
    private final ConnectionMemory memory;
    private final Reserve.Claim jobTurn = pool.reserve().newClaim(this, pool.open(Account.LARGE));
    private int commandsLeft = COMMANDS;
    private long inputSize;
    private long jobSize;
    private long replySize;
    private long received;
    private long unread;
    private long largeInputBytes;
    private boolean isOrdinary;
    private boolean isRepeatedJob;
    private long queuedNanos;
    private boolean isGone;

    Client(String caller) {
      this.caller = caller;
      share = holdings.add(pool.open(Account.REQUESTS, caller));
      memory = new ConnectionMemory(pool, this, holdings, caller, this, this);
    }

    private void later(Runnable step) {
      timeline.after(
          random.nextLong(2 * STEP_NANOS),
          () -> {
            if (!isGone) {
              step.run();
            }
          });
    }

    void nextCommand() {
      if (commandsLeft-- == 0) {
        leave();
        return;
      }
      long limit = pool.plan().commandBytes();
      boolean isRead = random.nextBoolean();
      inputSize = isRead ? 100 : sizeUpTo(InputLimits.forJobMemory(limit).maxBytes() - (64 << 10));
      long maxReply = random.nextInt(4) == 0 ? limit / 2 : JobLimits.ORDINARY_ELEMENT_BYTES - 100;
      replySize = isRead ? sizeUpTo(maxReply) : 100;
      isOrdinary =
          inputSize + replySize <= JobLimits.ORDINARY_ELEMENT_BYTES && random.nextInt(4) > 0;
      jobSize = Math.max(Math.max(inputSize, replySize), sizeUpTo(limit));
      later(
          random.nextInt(8) == 0
              ? () -> readRange(sizeUpTo(pool.plan().limit(Account.RANGES)))
              : this::receive);
    }

    private void leave() {
      isGone = true;
      unfinishedClients--;
      holdings.close();
    }

    private void receive() {
      if (random.nextInt(2_000) == 0 && takesTurns) {
        leave();
      } else if (!(takesTurns ? memory.mayReceive() : memory.tryReserve())) {
        waitsForInput++;
        memory.updateReservation();
        later(this::receive);
      } else if (received < inputSize) {
        // The first steps are small, as the reads of a socket are.
        long step = Math.clamp(received / 4, 16 << 10, 1 << 20);
        received = Math.min(inputSize, received + step);
        memory.updateReservation();
        later(this::receive);
      } else {
        submit();
      }
    }

    private void submit() {
      memory.queuedBytes = inputSize;
      received = 0;
      memory.updateReservation();
      isRepeatedJob = false;
      if (isOrdinary) {
        later(() -> reply(replySize));
      } else {
        enqueueJob();
      }
    }

    private void enqueueJob() {
      queuedNanos = timeline.nowNanos();
      jobs.add(this);
      pollJobs();
    }

    private void pollJobs() {
      startJob();
      if (jobs.contains(this)) {
        later(this::pollJobs);
      }
    }

    boolean tryStartJob() {
      JobMemory job = new JobMemory(pool, /* isLarge= */ true, largeInputBytes);
      long waitedNanos = Math.min(timeline.nowNanos() - queuedNanos, MAX_JOB_WAIT_NANOS);
      if (isRepeatedJob && !job.tryCoverAll(jobTurn, largeInputBytes, waitedNanos)) {
        return false;
      }
      later(() -> compute(job, 1));
      return true;
    }

    private void compute(JobMemory job, int step) {
      boolean fits = job.tryCover(jobSize * step / STEPS);
      if (fits && step < STEPS) {
        later(() -> compute(job, step + 1));
        return;
      }
      job.release();
      isJobRunning = false;
      if (fits || isRepeatedJob) {
        reply(fits ? replySize : 100);
      } else {
        repeatedJobs++;
        isRepeatedJob = true;
        enqueueJob();
      }
    }

    private void reply(long bytes) {
      memory.onAnswered(inputSize);
      unread = bytes;
      boolean isKept = bytes <= 16 << 10 || memory.tryKeepReply(bytes, /* isRetryable= */ true);
      memory.endReadRetry();
      unread = isKept ? bytes : 0;
      memory.updateReservation();
      repeatedReads += isKept ? 0 : 1;
      later(isKept ? () -> readReply(random.nextInt(MAX_READING_STEPS)) : this::repeatRead);
    }

    private void repeatRead() {
      if (memory.mayRetryRead()) {
        submit();
      } else {
        later(this::repeatRead);
      }
    }

    private void readReply(int stepsLeft) {
      if (stepsLeft > 0) {
        later(() -> readReply(stepsLeft - 1));
        return;
      }
      unread = 0;
      memory.updateReservation();
      nextCommand();
    }

    /** Reads an etcd range, which waits for the memory of each page. */
    private void readRange(long bytes) {
      Reserve.Claim claim = pool.reserve().newClaim(this, pool.open(Account.RANGES));
      growRange(pool.open(Account.REQUESTS, caller), claim, bytes, 1);
    }

    private void growRange(Reservation range, Reserve.Claim claim, long bytes, int page) {
      long needed = bytes * page / STEPS;
      if (page > STEPS) {
        claim.leave();
        later(() -> {
          range.close();
          claim.close();
          nextCommand();
        });
      } else {
        var _ =
            claim
                .grow(range, 2 * needed, MemoryPlan.HEADROOM_BYTES, needed)
                .thenRun(() -> later(() -> growRange(range, claim, bytes, page + 1)));
      }
    }

    @Override
    public long announcedBytes() {
      return received > 0 ? inputSize - received : 0;
    }

    @Override
    public long backlogBytes() {
      return 0;
    }

    @Override
    public long commandBytes() {
      return received;
    }

    @Override
    public long retainedBytes() {
      return 0;
    }

    @Override
    public long replyBytes() {
      return unread;
    }

    @Override
    public Reservation share() {
      return share;
    }

    @Override
    public void onReserved(long largeBytes, long smallBytes) {
      largeInputBytes = largeBytes;
    }

    @Override
    public void evict() {
      throw new AssertionError("a client that reads its replies was closed");
    }
  }
}
