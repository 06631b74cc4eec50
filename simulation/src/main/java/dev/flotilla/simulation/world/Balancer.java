package dev.flotilla.simulation.world;

import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.NodeConnections;
import dev.flotilla.client.routing.RetryReason;
import dev.flotilla.client.routing.Router;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.RouterEvents;
import dev.flotilla.client.routing.RouterOptions;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.client.v1.Request;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/** A balancer: the real router over simulated streams. Its process can be killed and replaced. */
public final class Balancer {
  private static final long MEMBERS_EVERY_NANOS = 500_000_000L;

  private final class Links implements NodeConnections {
    private final Map<Integer, BalancerLink> byNode = new TreeMap<>();

    @Override
    public BalancerLink to(int node) {
      return byNode.computeIfAbsent(node, _ -> new BalancerLink(world, id, node));
    }

    @Override
    public void setAddresses(Map<Integer, String> addresses) {
      addresses.forEach((node, address) -> {
        if (!address.equals(Topology.address(node))) {
          throw new Violation(
              "balancers know where the nodes are",
              "balancer %d looks for n%d at %s".formatted(id, node, address));
        }
        to(node);
      });
      byNode.forEach((node, link) -> link.setWanted(addresses.containsKey(node)));
    }

    @Override
    public void close() {
      byNode.values().forEach(BalancerLink::close);
    }
  }

  private final World world;
  private final int id;
  private SlotTable slots;
  private Links links;
  private Router router;
  private int startCount = 1;

  Balancer(World world, int id) {
    this.world = world;
    this.id = id;
    this.slots = world.topology().slots();
    this.links = new Links();
    this.router = newRouter();
  }

  public int id() {
    return id;
  }

  public Router router() {
    return router;
  }

  /** Sends a request to a node; it is answered exactly once, unless this process ends before. */
  public void send(int node, Request.Builder request, Consumer<Reply> onReply) {
    links.to(node).send(request, onReply);
  }

  /**
   * Makes a call as a client does, which cannot see this process end. Exactly one of the two
   * callbacks runs.
   *
   * @param send sends the request, and passes its answer to the given consumer
   * @param onTimeout runs if no answer came in time; a process that has ended answers nothing
   */
  public <T> void call(
      Consumer<Consumer<T>> send, long timeoutMillis, Consumer<T> onAnswer, Runnable onTimeout) {
    int generation = startCount;
    AtomicBoolean ended = new AtomicBoolean();
    send.accept(answer -> {
      if (generation == startCount && !ended.getAndSet(true)) {
        onAnswer.accept(answer);
      }
    });
    world.afterMillis(
        timeoutMillis,
        () -> {
          if (!ended.getAndSet(true)) {
            onTimeout.run();
          }
        });
  }

  /** Kills the process and starts another one, without any state. */
  public void restart() {
    restart(world.topology().slots());
  }

  /** Whether it has the same hash ring as the nodes. */
  public boolean hasRightRing() {
    return slots.equals(world.topology().slots());
  }

  /** Restarts with a configuration that assigns slots to the wrong groups. */
  public void restartWithWrongRing() {
    restart(world.topology().wrongSlots());
  }

  private void restart(SlotTable newSlots) {
    slots = newSlots;
    links.close();
    startCount++;
    world.marks().hitOnce(Mark.BALANCER_RESTARTED);
    links = new Links();
    router = newRouter();
    world.trace().event(id, "restart", startCount, 0, 0);
  }

  void connectionLost(int node) {
    BalancerLink link = links.byNode.get(node);
    if (link != null) {
      link.reset();
    }
  }

  /** Wraps a task so that it is skipped if the balancer restarts first. */
  public Runnable unlessRestarted(Runnable task) {
    int generation = startCount;
    return () -> {
      if (generation == startCount) {
        task.run();
      }
    };
  }

  private GroupView initialView(int group) {
    List<GroupView.Member> members =
        world.topology().members(group).stream()
            .map(node -> new GroupView.Member(node, Topology.address(node)))
            .toList();
    return new GroupView(group, "g" + group, GroupKind.KV, members);
  }

  private Router newRouter() {
    int generation = startCount;
    Timeline timeline = world.timeline();
    Router created =
        new Router(
            slots,
            world.topology().groups().keySet().stream().map(this::initialView).toList(),
            links,
            new RouterEnvironment(
                timeline::nowNanos,
                (delayNanos, task) -> {
                  boolean[] cancelled = new boolean[1];
                  timeline.after(
                      delayNanos,
                      () -> {
                        if (!cancelled[0] && generation == startCount) {
                          task.run();
                        }
                      });
                  return () -> cancelled[0] = true;
                },
                world.randomStream(id, generation)),
            RouterOptions.defaults(),
            new RouterEvents() {
              @Override
              public void retried(int group, RetryReason reason) {
                world.marks().hit(Mark.RETRIED);
              }
            });
    followMembers(created);
    return created;
  }

  /** Polls the leaders for their members, in place of following the group {@code meta}. */
  private void followMembers(Router current) {
    world.hosts().forEach(host -> host.reportMembers(current::learn));
    world.timeline().after(MEMBERS_EVERY_NANOS, unlessRestarted(() -> followMembers(current)));
  }
}
