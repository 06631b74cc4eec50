package dev.flotilla.client.routing.call;

import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.GroupView.Member;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.LiveLayout;
import dev.flotilla.client.routing.NodeConnections;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.leader.GroupMembership;
import dev.flotilla.client.routing.request.GroupRequest;
import dev.flotilla.common.level.Levels;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The {@link Layout} by which a client routes requests, with one {@link GroupRoute} per group. Both
 * are replaced together, so a request reads them without a lock and always finds a route for the
 * owner of its slot.
 */
final class RouteTable implements LiveLayout {
  /** A layout and its routes, in ascending order of group id. */
  private record State(Layout layout, Map<Integer, GroupRoute> routes) {}

  private final NodeConnections nodes;
  private final BiFunction<GroupView, GroupMembership, GroupRoute> newRoute;
  private volatile State state;

  // Guarded by this.
  private final Map<Integer, String> configuredAddresses = new HashMap<>();
  private final List<Consumer<Layout>> listeners = new ArrayList<>();

  /** The addresses of the {@code initial} layout take precedence over those reported later. */
  RouteTable(
      Layout initial,
      NodeConnections nodes,
      BiFunction<GroupView, GroupMembership, GroupRoute> newRoute) {
    this.nodes = nodes;
    this.newRoute = newRoute;
    requireKnownGroups(initial.slots(), initial.groups().stream().map(GroupView::id).toList());
    SortedMap<Integer, GroupRoute> routes = new TreeMap<>();
    for (GroupView group : initial.groups()) {
      routes.put(
          group.id(),
          newRoute.apply(group, new GroupMembership(group.members(), this::membersChanged)));
      group.members().forEach(member -> putIfAbsent(configuredAddresses, member));
    }
    state = new State(initial, Map.of());
    publish(initial, routes);
  }

  private static void requireKnownGroups(SlotTable table, Collection<Integer> known) {
    for (int group : table.groups()) {
      if (!known.contains(group)) {
        throw new IllegalArgumentException("slots belong to the unknown group " + group);
      }
    }
  }

  @Override
  public Layout layout() {
    return state.layout;
  }

  /** Returns the members of all groups. */
  List<Member> members() {
    return layout().groups().stream().flatMap(group -> group.members().stream()).toList();
  }

  Collection<GroupRoute> routes() {
    return state.routes.values();
  }

  @Nullable GroupRoute route(int group) {
    return state.routes.get(group);
  }

  /** Returns the route of the group that serves the request now, or null if there is none. */
  @Nullable GroupRoute route(GroupRequest<?> request) {
    State current = state;
    return current.routes.get(request.group(current.layout.slots()));
  }

  GroupRoute ownerOf(int slot) {
    State current = state;
    return Objects.requireNonNull(current.routes.get(current.layout.slots().groupOf(slot)));
  }

  /** Adopts a layout unless its epoch (the slot table's version) is older. */
  synchronized void learn(Layout next) {
    Layout known = state.layout;
    if (next.slots().epoch() < known.slots().epoch()) {
      return;
    }
    SortedMap<Integer, GroupRoute> routes = new TreeMap<>();
    if (next.level() <= Levels.FIRST) {
      // Such a layout may not list every group, so keep those that it omits.
      routes.putAll(state.routes);
    }
    for (GroupView group : next.groups()) {
      GroupRoute route = route(group.id());
      if (route != null) {
        routes.put(group.id(), route);
      } else if (!group.members().isEmpty()) {
        GroupMembership members = GroupMembership.reported(group.members(), this::membersChanged);
        routes.put(group.id(), newRoute.apply(group, members));
      }
    }
    requireKnownGroups(next.slots(), routes.keySet());
    publish(
        new Layout(
            known.clusterId(), next.slots(), List.of(), Math.max(known.level(), next.level())),
        routes);
  }

  synchronized void learnLevel(int level) {
    Layout known = state.layout;
    if (level > known.level()) {
      publish(new Layout(known.clusterId(), known.slots(), List.of(), level), state.routes);
    }
  }

  /** Replaces the configured addresses by the layout's, and adopts it if its epoch is newer. */
  synchronized void onRediscovered(Layout found) {
    for (GroupView group : found.groups()) {
      group.members().forEach(member -> configuredAddresses.put(member.node(), member.address()));
      GroupRoute route = route(group.id());
      if (route != null) {
        route.members.reconfigure(group.members());
      }
    }
    // Unlike learn(), ignore a layout of the same epoch. The epoch versions only the slot table, so
    // such a layout could replace the known list of groups with an older one.
    if (found.slots().epoch() > state.layout.slots().epoch()) {
      learn(found);
    }
    membersChanged();
  }

  private synchronized void membersChanged() {
    publish(state.layout, state.routes);
  }

  /** Installs the layout with the routes' groups, and notifies the listeners of any change. */
  private void publish(Layout layout, Map<Integer, GroupRoute> routes) {
    // Configured addresses take precedence over reported ones; among groups, the lowest id wins.
    Map<Integer, String> addresses = new TreeMap<>();
    List<GroupView> groups = new ArrayList<>();
    for (GroupRoute route : routes.values()) {
      route
          .members
          .allKnown()
          .forEach(member -> putIfAbsent(addresses, withConfiguredAddress(member)));
      List<Member> members =
          route.members.members().stream().map(this::withConfiguredAddress).toList();
      int slots = layout.slots().slotCount(route.id);
      // A layout includes neither the leader nor the term.
      groups.add(new GroupView(route.id, route.name, route.kind, null, 0, slots, members));
    }
    nodes.setAddresses(addresses);
    Layout before = state.layout;
    Layout after = new Layout(layout.clusterId(), layout.slots(), groups, layout.level());
    state = new State(after, new LinkedHashMap<>(routes));
    if (!after.equals(before)) {
      List.copyOf(listeners).forEach(listener -> listener.accept(after));
    }
  }

  private Member withConfiguredAddress(Member member) {
    String address = configuredAddresses.getOrDefault(member.node(), member.address());
    return new Member(member.node(), address, member.voter());
  }

  private static void putIfAbsent(Map<Integer, String> addresses, Member member) {
    addresses.putIfAbsent(member.node(), member.address());
  }

  @Override
  public synchronized RouterEnvironment.Cancellable onChange(Consumer<Layout> listener) {
    listeners.add(listener);
    listener.accept(state.layout);
    return () -> remove(listener);
  }

  private synchronized void remove(Consumer<Layout> listener) {
    listeners.remove(listener);
  }
}
