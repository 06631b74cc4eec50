package dev.flotilla.redis.pubsub;

import com.google.protobuf.ByteString;
import dev.flotilla.client.history.EventFilter;
import dev.flotilla.client.history.TaskLoop;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Read;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.redis.waiting.StandingWatch;
import dev.flotilla.redis.waiting.Watches;
import java.util.ArrayList;
import java.util.List;

/** Delivers the published messages to this balancer's subscribers. */
final class MessageFeed implements StandingWatch.User {
  private static final List<Command> READ_HEAD =
      List.of(
          Command.newBuilder()
              .setRead(
                  Read.newBuilder().setKey(MessageLog.HEAD).setAnyType(true).setOmitValue(true))
              .build());

  private final KvService router;
  private final TaskLoop loop;
  private final Subscriptions subscriptions;
  private final StandingWatch watch;

  /** Callers of {@link #catchUp} that wait for the next read. */
  private List<ChangeOutcome> queued = new ArrayList<>();

  /** Those that share the read in flight, or wait for the watch to reach its result. */
  private List<ChangeOutcome> served = List.of();

  private boolean reading;
  private long target;

  /** The revision up to which messages have been delivered, or are of no interest. */
  private long delivered;

  MessageFeed(KvService router, Watches watches, TaskLoop loop, Subscriptions subscriptions) {
    this.router = router;
    this.loop = loop;
    this.subscriptions = subscriptions;
    this.watch = new StandingWatch(watches, loop, MessageLog.KEYS, EventFilter.NONE, this);
  }

  /**
   * Completes the outcome on the loop: with true once all messages that were acknowledged before
   * have been delivered and all later ones will be, and with false if the cluster does not answer.
   * The caller may complete it earlier.
   */
  void catchUp(ChangeOutcome done) {
    queued.add(done);
    watch.need();
    advance();
  }

  private void advance() {
    if (reading || !watch.isLive()) {
      return;
    }
    if (delivered >= target) {
      finish(true);
    }
    if (!reading && !queued.isEmpty() && served.stream().allMatch(ChangeOutcome::isDone)) {
      served = queued;
      queued = new ArrayList<>();
      read();
    }
  }

  private void read() {
    reading = true;
    loop.whenDone(
        router.execute(KvRequest.Txn.looseRead(READ_HEAD, null), CallOptions.DEFAULT),
        (answer, _) -> {
          reading = false;
          if (answer instanceof KvAnswer.Committed read) {
            target = read.results().getFirst().getRevision();
            // The watch may have begun after that message. Nobody is owed it.
            delivered = subscriptions.isEmpty() ? Math.max(delivered, target) : delivered;
          } else {
            finish(false);
          }
          advance();
        });
  }

  private void finish(boolean caughtUp) {
    List<ChangeOutcome> finished = served;
    served = List.of();
    finished.forEach(done -> done.complete(caughtUp));
  }

  @Override
  public boolean needsWatch() {
    return !subscriptions.isEmpty() || !queued.isEmpty() || !served.isEmpty();
  }

  @Override
  public void begun() {
    advance();
  }

  @Override
  public void changed(List<Event> events) {
    for (MessageLog.Entry entry : MessageLog.read(events)) {
      if (entry.revision() > delivered) {
        delivered = entry.revision();
        List<ByteString> messages = entry.messages();
        for (int i = 0; i < messages.size(); i += 2) {
          subscriptions.deliver(messages.get(i), messages.get(i + 1), null);
        }
      }
    }
    subscriptions.flush();
    advance();
  }

  @Override
  public void interrupted() {
    subscriptions.all().forEach(Subscriber::disconnectForGap);
    // What they have read may lie before the point at which the watch begins again.
    queued.addAll(served);
    served = List.of();
  }

  @Override
  public void stillInterrupted() {
    queued.removeIf(ChangeOutcome::isDone);
  }
}
