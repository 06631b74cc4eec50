package dev.flotilla.launcher.node;

import dev.flotilla.client.discovery.Layout;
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
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;
import java.util.Set;
import java.util.SplittableRandom;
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

  private final int self;
  private final Layout layout;
  private final GroupView meta;
  private final RaftNode node;
  private final MetaStore store;

  private final Backoff backoff =
      new Backoff(200_000_000L, 30_000_000_000L, new SplittableRandom());

  // Guarded by this.
  private final SequencedSet<Integer> due = new LinkedHashSet<>();

  /**
   * Groups whose members must be published even if they match the cluster file again. Either this
   * node published them before, or they changed under another leader, which may have failed before
   * publishing the last change.
   */
  private final Set<Integer> changed = new HashSet<>();

  private boolean closed;

  private LayoutPublisher(int self, Layout layout, RaftNode node, MetaStore store) {
    this.self = self;
    this.layout = layout;
    this.meta = layout.groups().stream().filter(GroupView::isMeta).findFirst().orElseThrow();
    this.node = node;
    this.store = store;
  }

  /**
   * @param layout the cluster file's layout, including the group {@code meta}
   */
  static LayoutPublisher start(int self, Layout layout, RaftNode node, MetaStore store) {
    LayoutPublisher publisher = new LayoutPublisher(self, layout, node, store);
    Thread.ofVirtual().name("n" + self + "-layout").start(publisher::run);
    return publisher;
  }

  @Override
  public synchronized void accept(NodeEvent event) {
    boolean isRelevant =
        event.getKind() == EventKind.EVENT_KIND_LEADER
            || event.getKind() == EventKind.EVENT_KIND_MEMBERS;
    if (isRelevant && event.getLeader() == self && due.add(event.getGroup())) {
      notifyAll();
    }
    if (event.getKind() == EventKind.EVENT_KIND_MEMBERS && event.getLeader() != self) {
      changed.add(event.getGroup());
    }
  }

  private void run() {
    try {
      for (int group = next(); group != 0; group = next()) {
        if (publish(group)) {
          backoff.reset();
        } else {
          pause(group);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Waits for the next group to publish; returns 0 when closed. */
  private synchronized int next() throws InterruptedException {
    while (!closed && due.isEmpty()) {
      wait();
    }
    return closed ? 0 : due.removeFirst();
  }

  private synchronized void pause(int group) throws InterruptedException {
    due.add(group);
    if (!closed) {
      wait(backoff.nextNanos() / 1_000_000);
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
      if (hasChanged(group) || !matchesClusterFile(group, members)) {
        MetaLayout.change(store, group, members)
            .orTimeout(3 * ANSWER_SECONDS, TimeUnit.SECONDS)
            .join();
        synchronized (this) {
          changed.add(group);
        }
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

  private synchronized boolean hasChanged(int group) {
    return changed.contains(group);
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
  public synchronized void close() {
    closed = true;
    notifyAll();
  }
}
