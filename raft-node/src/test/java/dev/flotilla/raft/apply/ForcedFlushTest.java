package dev.flotilla.raft.apply;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.common.task.NodeBudget;
import dev.flotilla.raft.GroupMetrics;
import dev.flotilla.raft.NodeMetrics;
import dev.flotilla.raft.core.Entry;
import dev.flotilla.raft.core.EntryKind;
import dev.flotilla.raft.env.ManualClock;
import dev.flotilla.raft.env.SimulatedDisk;
import dev.flotilla.raft.fsm.QueryTime;
import dev.flotilla.raft.fsm.StateMachine;
import dev.flotilla.raft.node.EventQueue;
import dev.flotilla.raft.node.RecordingClient;
import dev.flotilla.raft.node.RegisterMachine;
import dev.flotilla.raft.request.ClientCall;
import dev.flotilla.raft.request.CommandFrame;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** A forced compaction of the log makes only an idle group wait for the disk. */
final class ForcedFlushTest {
  private static final int GROUP = 1;

  private final ManualClock clock = new ManualClock();
  private final List<String> calls = new ArrayList<>();

  private StateMachine recordingMachine() throws IOException {
    SimulatedDisk disk = new SimulatedDisk();
    disk.createDirectories("state");
    StateMachine machine = new RegisterMachine(disk, "state", false);
    InvocationHandler recorder =
        (_, method, arguments) -> {
          calls.add(method.getName());
          return method.invoke(machine, arguments);
        };
    return (StateMachine)
        Proxy.newProxyInstance(
            StateMachine.class.getClassLoader(), new Class<?>[] {StateMachine.class}, recorder);
  }

  private Applier applierAfterOneEntry() throws IOException {
    var handle = new StateMachineHandle(GROUP, "g1", recordingMachine(), new GroupMetrics(() -> 0));
    Applier applier =
        new Applier(
            clock,
            new EventQueue(1 << 20),
            new NodeMetrics(clock.nanoTime()),
            new NodeBudget(clock::nanoTime),
            new TreeMap<>(Map.of(GROUP, handle)));
    byte[] frame = CommandFrame.encode(List.of(ByteString.copyFromUtf8("set k v")));
    Entry entry = new Entry(1, 1, EntryKind.COMMAND, 0, frame);
    applier.submit(new ApplierWork.Apply(GROUP, List.of(entry), List.of(), entry.sizeBytes()));
    return applier;
  }

  @Test
  void aGroupThatAnswersQueriesIsNotIdle() throws IOException {
    Applier applier = applierAfterOneEntry();
    applier.pass();
    clock.advanceNanos(1_000_000_000L);
    RecordingClient client = new RecordingClient();
    ByteString body = ByteString.copyFromUtf8("get k");
    long deadline = clock.nanoTime() + 1;
    var call =
        new ClientCall(client, client.nextId(), GROUP, ClientCall.Kind.QUERY, body, deadline, 0);
    applier.submit(
        new ApplierWork.Query(GROUP, List.of(call), 1, 1, Long.MAX_VALUE, QueryTime.at(0)));

    applier.submit(new ApplierWork.Flush(GROUP, /* forced= */ true, /* urgent= */ false));
    applier.pass();

    assertThat(calls).contains("query", "flushAsync").doesNotContain("flush");
  }

  @Test
  void theFlushBlocksOnlyIfUrgentOrAfterASecondWithoutEntries() throws IOException {
    Applier applier = applierAfterOneEntry();

    applier.submit(new ApplierWork.Flush(GROUP, /* forced= */ true, /* urgent= */ false));
    applier.pass();
    assertThat(calls).contains("flushAsync").doesNotContain("flush");

    applier.submit(new ApplierWork.Flush(GROUP, /* forced= */ true, /* urgent= */ true));
    applier.pass();
    assertThat(calls).contains("flush");

    calls.clear();
    clock.advanceNanos(1_000_000_000L);
    applier.submit(new ApplierWork.Flush(GROUP, /* forced= */ true, /* urgent= */ false));
    applier.pass();
    assertThat(calls).contains("flush");
  }
}
