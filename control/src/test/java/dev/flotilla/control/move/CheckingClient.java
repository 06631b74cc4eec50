package dev.flotilla.control.move;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.kv.v1.Add;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Delete;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.proto.kv.v1.Status;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A client that is the only writer of its counters, so it can predict every response. It drops some
 * responses and retries the command, often at the slot's next owner.
 */
final class CheckingClient {
  private static final int KEYS = 20;

  private final MoveScene scene;
  private final int id;
  private final List<String> tags;
  private final Map<String, Long> counters = new TreeMap<>();
  private final Map<String, Long> revisions = new TreeMap<>();
  private long seq;
  private String key = "";
  private @Nullable Command pending;
  private boolean stopped;

  CheckingClient(MoveScene scene, int id) {
    this.scene = scene;
    this.id = id;
    tags = scene.movingTags(KEYS);
    scene.every(8, this::step);
  }

  private void step() {
    if (pending == null && !stopped) {
      pending = next();
    }
    if (pending == null || scene.group(scene.ownerOf(key)).down) {
      return;
    }
    CommandResult result = scene.execute(scene.ownerOf(key), pending);
    if (result.getStatus() == Status.STATUS_SLOT_MOVING || scene.random.nextInt(3) == 0) {
      return;
    }
    assertThat(result.getStatus()).isEqualTo(Status.STATUS_OK);
    if (pending.hasAdd()) {
      assertThat(result.getNumber()).as(key).isEqualTo(counters.merge(key, 1L, Long::sum));
      assertThat(result.getRevision()).isGreaterThan(revisions.getOrDefault(key, 0L));
      revisions.put(key, result.getRevision());
    } else if (pending.hasDelete()) {
      assertThat(result.getExisted()).as(key).isEqualTo(counters.remove(key) != null);
    }
    pending = null;
  }

  private Command next() {
    int choice = scene.random.nextInt(10);
    // Clients share slots.
    key = tags.get(scene.random.nextInt(KEYS)) + id + (choice == 0 ? "-expires" : "");
    ByteString bytes = ByteString.copyFromUtf8(key);
    Command.Builder command = Command.newBuilder().setClientIdLow(id).setSeq(++seq);
    switch (choice) {
      case 0 -> command.setPut(Put.newBuilder().setKey(bytes).setTtlMillis(1 + seq % 300));
      case 1 -> command.setDelete(Delete.newBuilder().setKey(bytes));
      default -> command.setAdd(Add.newBuilder().setKey(bytes).setDelta(1));
    }
    return command.setAckedBelow(seq).build();
  }

  /** Asserts that at most one group serves each key, and that this group has the latest value. */
  void checkReads() {
    counters.forEach((name, count) -> {
      List<QueryResult> served =
          scene.groups.keySet().stream()
              .map(group -> scene.get(group, name))
              .filter(read -> read.getStatus() != Status.STATUS_WRONG_SHARD)
              .filter(read -> read.getStatus() != Status.STATUS_SLOT_MOVING)
              .toList();
      if (served.size() > 1) {
        throw new AssertionError("two groups serve " + name);
      }
      boolean known = pending == null || !name.equals(key);
      if (known
          && !served.isEmpty()
          && !served.getFirst().getValue().toStringUtf8().equals("" + count)) {
        throw new AssertionError(name + " should be " + count + ": " + served);
      }
    });
  }

  /** Finishes the pending command and returns the number of counters. */
  int stop() {
    stopped = true;
    scene.runUntil(() -> pending == null);
    checkReads();
    return counters.size();
  }
}
