package dev.flotilla.simulation.workload;

import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.client.v1.Request;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.CommandResult;
import dev.flotilla.proto.mvcc.v1.Query;
import dev.flotilla.proto.mvcc.v1.QueryResult;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.proto.mvcc.v1.RangeResponse;
import dev.flotilla.proto.mvcc.v1.Status;
import dev.flotilla.simulation.model.MvccModel;
import dev.flotilla.simulation.model.RandomMvccRequests;
import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.Protobufs;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import java.util.SplittableRandom;
import java.util.function.BiConsumer;

/**
 * A simulated client of one etcd-compatible MVCC group, with one operation at a time. Command
 * results are checked elsewhere, when they are applied. This class checks range reads against a
 * reference model of the store, and that no reply is older than what was acknowledged before its
 * request. The inherited {@code marks} count the noteworthy situations that a run reaches.
 */
final class MvccClient extends SequentialClient {
  private static final int TIMEOUT_MILLIS = 700;
  private static final int MAX_ATTEMPTS = 12;

  /** The highest index and revision acknowledged to any client of a group. */
  static final class HighWatermark {
    private long index;
    private long revision;
  }

  private final MvccModel model;
  private final HighWatermark watermark;
  private final RandomMvccRequests generator;
  private final GroupRequests requests;
  private final long id;
  private long seq;
  private int completedCount;

  MvccClient(
      World world,
      int group,
      WorkloadPlan plan,
      MvccModel model,
      HighWatermark watermark,
      SplittableRandom random) {
    super(world, plan, random);
    this.model = model;
    this.watermark = watermark;
    this.generator = new RandomMvccRequests(random.split());
    this.requests = new GroupRequests(world, group, random.split());
    this.id = random.nextLong() | 1;
  }

  int completedCount() {
    return completedCount;
  }

  @Override
  void begin() {
    if (random.nextInt(100) < plan.readPercent()) {
      read(generator.range(watermark.revision).build(), this::scheduleNext);
      return;
    }
    seq++;
    // The group stores responses by client id and sequence number to deduplicate retries.
    // ackedBelow lets it discard those of all earlier commands.
    Command command =
        generator.command(watermark.revision).toBuilder()
            .setClientIdLow(id)
            .setSeq(seq)
            .setAckedBelow(seq)
            .build();
    send(
        Request.newBuilder().setCommand(command.toByteString()),
        (reply, before) -> {
          CommandResult result = Protobufs.parse(CommandResult.parser(), reply.getResult());
          if (result.getStatus() != Status.STATUS_SESSION_EXPIRED) {
            checkFresh(reply, result.getRevision(), before);
          }
        },
        this::scheduleNext);
  }

  /** Runs a linearizable read, with a limited number of attempts. */
  void read(RangeRequest range, Runnable done) {
    Query query = Query.newBuilder().setRange(range).build();
    send(
        Request.newBuilder().setQuery(query.toByteString()),
        (reply, before) -> {
          QueryResult result = Protobufs.parse(QueryResult.parser(), reply.getResult());
          checkFresh(reply, result.getRevision(), before);
          checkRange(range, result);
        },
        done);
  }

  private void send(
      Request.Builder request, BiConsumer<Reply, HighWatermark> check, Runnable done) {
    busy = true;
    HighWatermark before = new HighWatermark();
    before.index = watermark.index;
    before.revision = watermark.revision;
    requests.send(
        request.setTimeoutMillis(TIMEOUT_MILLIS).build(),
        MAX_ATTEMPTS,
        reply -> {
          busy = false;
          if (reply == null) {
            marks.hit(CoverageMark.COMMAND_UNKNOWN);
          } else {
            completedCount++;
            // The simulator records a Violation instead of letting it propagate into the code under
            // test.
            world.check(() -> check.accept(reply, before));
          }
          done.run();
        });
  }

  /** Checks that a reply reflects everything acknowledged before its request. */
  private void checkFresh(Reply reply, long revision, HighWatermark before) {
    if (revision < before.revision || reply.getIndex() < before.index) {
      throw new Violation(
          "answers show what was acknowledged before",
          "revision %d at %d, after %d at %d"
              .formatted(revision, reply.getIndex(), before.revision, before.index));
    }
    watermark.index = Math.max(watermark.index, reply.getIndex());
    watermark.revision = Math.max(watermark.revision, revision);
  }

  private void checkRange(RangeRequest range, QueryResult result) {
    switch (result.getStatus()) {
      case STATUS_OK -> {
        long revision = range.getRevision() <= 0 ? result.getRevision() : range.getRevision();
        marks.hitIf(revision < result.getRevision(), CoverageMark.PAST_REVISION_READ);
        RangeResponse expected = model.rangeAt(range, revision);
        if (!result.getRange().getResponse().equals(expected)) {
          throw new Violation(
              "a range shows one revision",
              "{%s} at %d: %s, not %s"
                  .formatted(range, revision, result.getRange().getResponse(), expected));
        }
      }
      case STATUS_COMPACTED -> {
        marks.hit(CoverageMark.COMPACTED_REVISION_REFUSED);
        if (range.getRevision() <= 0 || range.getRevision() >= model.compacted()) {
          throw new Violation("only compacted history is refused", range + " " + result);
        }
      }
      case STATUS_FUTURE_REVISION -> {
        if (range.getRevision() <= result.getRevision()) {
          throw new Violation("only future revisions are refused", range + " " + result);
        }
      }
      default -> throw new Violation("ranges are answered", range + " " + result);
    }
  }
}
