package dev.flotilla.bench.micro;

import dev.flotilla.raft.core.Message;
import org.openjdk.jmh.annotations.Benchmark;

/** Measures a follower's Raft core. Node 2 is the leader. */
public class FollowerStepBenchmark extends MicroBenchmark {
  private final byte[] payload = new byte[VALUE_BYTES];
  private final DrivenCore follower = new DrivenCore();
  private long round;

  /**
   * Three steps: receive 64 entries, report them durable, report the previous ones applied.
   * Includes creating the entries.
   */
  @Benchmark
  public long append() {
    long before = follower.lastIndex();
    follower.receive(
        new Message.AppendEntries(
            2,
            1,
            Replicas.TERM,
            before,
            before == 0 ? 0 : Replicas.TERM,
            before,
            Replicas.entriesAfter(before, BATCH, payload)));
    follower.durable();
    follower.applied();
    if (follower.lastIndex() != before + BATCH || follower.announced() != before) {
      throw new IllegalStateException("entries after " + before + " were not taken");
    }
    return follower.sent();
  }

  @Benchmark
  public long heartbeat() {
    follower.receive(
        new Message.Heartbeat(2, 1, Replicas.TERM, ++round, 0, Replicas.incarnation(1), false));
    return follower.sent();
  }
}
