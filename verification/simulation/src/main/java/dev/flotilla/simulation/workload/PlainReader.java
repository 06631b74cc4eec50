package dev.flotilla.simulation.workload;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.simulation.check.KeyHistory;
import dev.flotilla.simulation.world.World;
import java.util.List;
import java.util.SplittableRandom;

/**
 * A simulated client that sends non-transactional reads of keys that other clients write in
 * transactions, without waiting for the responses. A read must reflect every transaction that
 * committed before the read began, even if the key's group has only prepared the write and not yet
 * learned of the commit.
 */
final class PlainReader extends SequentialClient {
  private final KeyHistory history;
  private final List<String> keys;
  private final TxnCaller caller;

  PlainReader(
      World world,
      WorkloadPlan plan,
      KeyHistory history,
      List<String> keys,
      SplittableRandom random) {
    super(world, plan, random);
    this.history = history;
    this.keys = keys;
    this.caller = new TxnCaller(world, plan, random.split());
  }

  @Override
  void begin() {
    String key = keys.get(random.nextInt(keys.size()));
    long changesAtStart = history.changeCount();
    caller.send(
        TxnOps.singleKeyRead(key),
        result -> {
          if (result.answer() != null) {
            ByteString value = result.answer() instanceof KvAnswer.Found it ? it.value() : null;
            history.checkRead(ByteString.copyFromUtf8(key), value, changesAtStart);
          }
        });
    scheduleNext();
  }
}
