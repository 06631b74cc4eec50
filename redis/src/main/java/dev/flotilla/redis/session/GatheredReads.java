package dev.flotilla.redis.session;

import dev.flotilla.redis.lane.Invocation;
import dev.flotilla.redis.read.ReadPath;
import dev.flotilla.redis.resp.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntToLongFunction;

/** The reads of one connection that wait for the cache together. Later commands wait for them. */
final class GatheredReads implements ReadPath.Listener {
  private final CommandStarter starter;
  private final Answers answers;
  private final EngineAccess access;
  private final List<Invocation> commands;
  private final List<ReplyQueue.Slot> slots;

  GatheredReads(CommandStarter starter, Answers answers, EngineAccess access, int expected) {
    this.starter = starter;
    this.answers = answers;
    this.access = access;
    this.commands = new ArrayList<>(expected);
    this.slots = new ArrayList<>(expected);
  }

  void add(Invocation command, ReplyQueue.Slot slot) {
    commands.add(command);
    slots.add(slot);
  }

  List<Invocation> commands() {
    return commands;
  }

  @Override
  public void answered(List<Reply> replies, IntToLongFunction changeRevisions) {
    access.enter();
    try {
      if (slots.getFirst().start != null) {
        SessionTracking.noteReads(slots, commands, changeRevisions);
      }
      answers.answerFromCache(slots, replies);
    } finally {
      access.leave();
    }
  }

  @Override
  public void missed() {
    access.enter();
    try {
      access.join();
      for (int i = 0; i < commands.size(); i++) {
        starter.startAfterCache(slots.get(i), commands.get(i));
      }
    } finally {
      access.leave();
    }
  }
}
