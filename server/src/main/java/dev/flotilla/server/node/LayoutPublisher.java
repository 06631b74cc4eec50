package dev.flotilla.server.node;

import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.meta.MetaLayout;
import dev.flotilla.client.meta.MetaStore;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.net.Backoff;
import dev.flotilla.proto.admin.v1.EventKind;
import dev.flotilla.proto.admin.v1.NodeEvent;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.admin.v1.Role;
import dev.flotilla.proto.client.v1.Member;
import dev.flotilla.proto.client.v1.Members;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.CommandResult;
import dev.flotilla.proto.mvcc.v1.Status;
import dev.flotilla.raft.RaftNode;
import dev.flotilla.raft.transport.CurrentMembers;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor.DiscardPolicy;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Publishes the cluster layout to the group {@code meta}, where balancers and clients read it. The
 * leader of {@code meta} writes the initial layout. Each group's leader writes the group's members
 * once they differ from the cluster file. Writes are retried until they succeed or leadership is
 * lost.
 */
final class LayoutPublisher implements Consumer<NodeEvent>, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(LayoutPublisher.class);
  private static final long ANSWER_SECONDS = 5;
  private static final long FIRST_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
  private static final long MAX_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(30);

  private final int self;
  private final Layout layout;
  private final GroupView meta;
  private final RaftNode node;
  private final MetaStore store;

  /** Runs one attempt at a time, and discards new ones once it is shut down. */
  private final ScheduledThreadPoolExecutor worker;

  /** Groups with an attempt that has not started yet. */
  private final Set<Integer> due = ConcurrentHashMap.newKeySet();

  /**
   * Groups whose members must be published even if they match the cluster file again. Either this
   * node published them before, or they changed under another leader, which may have failed before
   * publishing the last change.
   */
  private final Set<Integer> changed = ConcurrentHashMap.newKeySet();

  /**
   * @param layout the cluster file's layout, including the group {@code meta}
   */
  LayoutPublisher(int self, Layout layout, RaftNode node, MetaStore store) {
    this.self = self;
    this.layout = layout;
    this.meta = layout.groups().stream().filter(GroupView::isMeta).findFirst().orElseThrow();
    this.node = node;
    this.store = store;
    ThreadFactory threads = Thread.ofVirtual().name("n" + self + "-layout").factory();
    this.worker = new ScheduledThreadPoolExecutor(1, threads, new DiscardPolicy());
  }

  @Override
  public void accept(NodeEvent event) {
    boolean isChange = event.getKind() == EventKind.EVENT_KIND_MEMBERS;
    if (event.getLeader() == self && (isChange || event.getKind() == EventKind.EVENT_KIND_LEADER)) {
      schedule(
          event.getGroup(),
          0,
          new Backoff(FIRST_PAUSE_NANOS, MAX_PAUSE_NANOS, new SplittableRandom()));
    } else if (isChange) {
      changed.add(event.getGroup());
    }
  }

  private void schedule(int group, long delayNanos, Backoff backoff) {
    if (due.add(group)) {
      var _ = worker.schedule(() -> attempt(group, backoff), delayNanos, TimeUnit.NANOSECONDS);
    }
  }

  private void attempt(int group, Backoff backoff) {
    due.remove(group);
    if (!publish(group)) {
      schedule(group, backoff.nextNanos(), backoff);
    }
  }

  /** Returns false if the attempt must be retried. */
  private boolean publish(int group) {
    try {
      List<ReplicaStatus> found =
          node.handler()
              .statusOf(Set.of(group))
              .orTimeout(ANSWER_SECONDS, TimeUnit.SECONDS)
              .join()
              .getReplicasList();
      if (found.isEmpty() || found.getFirst().getRole() != Role.ROLE_LEADER) {
        return true; // the next leader does it
      }
      if (!found.getFirst().getMembershipSettled()) {
        return false;
      }
      if (group == meta.id()) {
        begin();
      }
      Members members = CurrentMembers.of(self, found.getFirst());
      if (changed.contains(group) || !matchesClusterFile(group, members)) {
        MetaLayout.change(store, group, members)
            .orTimeout(3 * ANSWER_SECONDS, TimeUnit.SECONDS)
            .join();
        changed.add(group);
        LOG.info("event=members-written node=n{} group={}", self, group);
      }
      return true;
    } catch (IOException | RuntimeException e) {
      Throwable cause = e.getCause() == null ? e : e.getCause();
      LOG.info(
          "event=layout-not-written node=n{} group={} why=\"{}\"; retrying",
          self,
          group,
          String.valueOf(cause.getMessage()));
      return false;
    }
  }

  private void begin() throws IOException {
    Command begin = Command.newBuilder().setTxn(MetaLayout.begin(layout).toProto()).build();
    CommandResult result =
        CommandResult.parseFrom(
            node.propose(meta.id(), begin.toByteArray())
                .orTimeout(ANSWER_SECONDS, TimeUnit.SECONDS)
                .join());
    if (result.getStatus() != Status.STATUS_OK) {
      throw new IllegalStateException("the layout was refused: " + result.getMessage());
    }
    if (result.getTxn().getSucceeded()) {
      LOG.info("event=layout-written node=n{}", self);
    }
  }

  private boolean matchesClusterFile(int group, Members members) {
    Set<GroupView.Member> current = new HashSet<>();
    for (Member member : members.getMembersList()) {
      current.add(new GroupView.Member(member.getNode(), member.getAddress(), member.getVoter()));
    }
    return layout.groups().stream()
        .anyMatch(known -> known.id() == group && current.equals(Set.copyOf(known.members())));
  }

  @Override
  public void close() {
    worker.shutdownNow();
  }
}
