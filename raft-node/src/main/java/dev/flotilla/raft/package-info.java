/**
 * An embeddable multi-group implementation of the Raft consensus algorithm, for any state machine.
 * The following complete program replicates a counter on three nodes. Its arguments are a directory
 * and the nodes' addresses, such as {@code data localhost:7101 localhost:7102 localhost:7103}.
 *
 * <pre>{@code
 * import dev.flotilla.raft.RaftNode;
 * import dev.flotilla.raft.fsm.SimpleStateMachine;
 * import java.nio.file.Path;
 * import java.util.Map;
 * import java.util.TreeMap;
 *
 * public final class Counter implements SimpleStateMachine {
 *   private long count;
 *
 *   public byte[] apply(byte[] command) {
 *     count += Long.parseLong(new String(command));
 *     return save();
 *   }
 *
 *   public byte[] query(byte[] query) {
 *     return save();
 *   }
 *
 *   public byte[] save() {
 *     return Long.toString(count).getBytes();
 *   }
 *
 *   public void load(byte[] saved) {
 *     count = Long.parseLong(new String(saved));
 *   }
 *
 *   public static void main(String[] args) throws Exception {
 *     Map<Integer, String> cluster = Map.of(1, args[1], 2, args[2], 3, args[3]);
 *     Map<Integer, RaftNode> nodes = new TreeMap<>();
 *     for (int id : cluster.keySet()) {
 *       Path folder = Path.of(args[0], "n" + id);
 *       nodes.put(id, RaftNode.builder(id, cluster, folder).group(1, Counter::new).bootstrap().start());
 *     }
 *     RaftNode leader = nodes.get(nodes.get(1).leaderOf(1).join());
 *     leader.propose(1, "40".getBytes()).join();
 *     leader.propose(1, "2".getBytes()).join();
 *     System.out.println(new String(leader.query(1, new byte[0]).join()));
 *     nodes.values().forEach(RaftNode::close);
 *   }
 * }
 * }</pre>
 *
 * <p>If the state is too large for memory, implement {@link dev.flotilla.raft.fsm.StateMachine} and
 * start the node with {@link dev.flotilla.raft.RaftNode#start}.
 *
 * <p>This package, {@code fsm} and {@link dev.flotilla.raft.core.RaftOptions} are the public API:
 * programs that use them keep working in later releases. All other packages are internal.
 *
 * <p>This package depends on none of the packages that implement a node. Those build on this
 * package, and on each other in this order: {@code request} (a client request and its single
 * reply), {@code apply} (threads for state machines and snapshots), {@code replica} (one group's
 * replica), {@code node} (the event loop that drives all replicas), {@code recovery}, {@code
 * assembly} (threads and server). A jar that bundles this library must keep its {@code
 * META-INF/services} entries, as gRPC also requires.
 */
@NullMarked
package dev.flotilla.raft;

import org.jspecify.annotations.NullMarked;
