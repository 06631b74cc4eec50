package dev.flotilla.balancer.redis;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.Arguments;
import dev.flotilla.redis.command.CommandFlag;
import dev.flotilla.redis.command.CommandGroup;
import dev.flotilla.redis.command.Errors;
import dev.flotilla.redis.command.Options;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.session.SessionTracking;
import dev.flotilla.redis.tracking.Tracker;
import dev.flotilla.redis.tracking.TrackingMode;
import dev.flotilla.redis.view.CommandError;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Implements CLIENT's subcommands for client-side caching. */
final class TrackingCommands {

  private static final int MAX_PREFIXES = 1_024;
  private static final int MAX_PREFIX_BYTES = 64 << 10;
  private static final CommandFlag[] DEFAULT_FLAGS = {
    CommandFlag.NOSCRIPT, CommandFlag.LOADING, CommandFlag.STALE
  };

  /** The options of CLIENT TRACKING. */
  private static final class Request {
    final List<ByteString> prefixes = new ArrayList<>();
    final Set<TrackingMode.Scope> scopes = EnumSet.noneOf(TrackingMode.Scope.class);
    boolean noLoop;
    @Nullable Long redirect;

    Request(Options options) {
      while (options.hasNext()) {
        if (options.take("REDIRECT", 1)) {
          if (redirect != null) {
            throw new CommandError("ERR A client can only redirect to a single other client");
          }
          redirect = options.integer();
        } else if (options.take("PREFIX", 1)) {
          prefixes.add(ByteString.copyFrom(options.next().toByteArray()));
        } else {
          switch (options.keyword()) {
            case "BCAST" -> scopes.add(TrackingMode.Scope.BROADCAST);
            case "OPTIN" -> scopes.add(TrackingMode.Scope.OPT_IN);
            case "OPTOUT" -> scopes.add(TrackingMode.Scope.OPT_OUT);
            case "NOLOOP" -> noLoop = true;
            default -> throw Errors.syntax();
          }
        }
      }
    }

    /**
     * Validates the options and returns the new mode. The current one is null if tracking is off.
     */
    TrackingMode mode(@Nullable TrackingMode current) {
      boolean broadcast = scopes.contains(TrackingMode.Scope.BROADCAST);
      if (!broadcast && !prefixes.isEmpty()) {
        throw new CommandError("ERR PREFIX option requires BCAST mode to be enabled");
      }
      if (current != null && broadcast != (current.scope() == TrackingMode.Scope.BROADCAST)) {
        throw cannotSwitch("BCAST mode on/off");
      }
      if (scopes.size() > 1) {
        throw new CommandError(
            broadcast
                ? "ERR OPTIN and OPTOUT are not compatible with BCAST"
                : "ERR You can't specify both OPTIN mode and OPTOUT mode");
      }
      TrackingMode.Scope scope = scopes.stream().findAny().orElse(TrackingMode.Scope.ALL_READS);
      if (current != null
          && scope != current.scope()
          && scope != TrackingMode.Scope.ALL_READS
          && current.scope() != TrackingMode.Scope.ALL_READS) {
        throw cannotSwitch("OPTIN/OPTOUT mode");
      }
      NavigableSet<ByteString> all = new TreeSet<>(ByteString.unsignedLexicographicalComparator());
      if (current != null) {
        all.addAll(current.prefixes());
      }
      if (broadcast) {
        addPrefixes(all);
      }
      return new TrackingMode(scope, all, noLoop);
    }

    private void addPrefixes(NavigableSet<ByteString> all) {
      if (all.size() + prefixes.size() > MAX_PREFIXES
          || Stream.concat(all.stream(), prefixes.stream()).mapToLong(ByteString::size).sum()
              > MAX_PREFIX_BYTES) {
        throw new CommandError(
            "ERR a connection may track " + MAX_PREFIXES + " prefixes with 64 KiB in all");
      }
      for (int i = 0; i < prefixes.size(); i++) {
        refuseOverlap(prefixes.get(i), all, "an existing");
        refuseOverlap(
            prefixes.get(i), prefixes.subList(i + 1, prefixes.size()), "another provided");
      }
      if (prefixes.isEmpty()) {

        all.add(ByteString.EMPTY);
      }
      all.addAll(prefixes);
    }

    private static void refuseOverlap(
        ByteString prefix, Collection<ByteString> others, String which) {
      for (ByteString other : others) {
        if (other.startsWith(prefix) || prefix.startsWith(other)) {
          throw new CommandError(
              "ERR Prefix '%s' overlaps with %s prefix '%s'. Prefixes for a single client must not overlap."
                  .formatted(prefix.toStringUtf8(), which, other.toStringUtf8()));
        }
      }
    }

    private static CommandError cannotSwitch(String what) {
      return new CommandError(
          "ERR You can't switch "
              + what
              + " before disabling tracking for this client, and then re-enabling it with a different mode.");
    }
  }

  private final RedisClients clients;

  TrackingCommands(RedisClients clients) {
    this.clients = clients;
  }

  void register(LocalCommands api) {
    api.table().group(CommandGroup.CONNECTION);
    api.define(
            "CLIENT|TRACKING (ON | OFF) [REDIRECT client-id] [PREFIX prefix [PREFIX prefix ...]] [BCAST] [OPTIN] [OPTOUT] [NOLOOP]",
            "Controls invalidation messages for keys that the connection has read, or that match a prefix.")
        .traits(DEFAULT_FLAGS)
        .runsAsync(this::tracking);
    api.define(
            "CLIENT|CACHING (YES | NO)", "Makes the next command an exception to OPTIN or OPTOUT.")
        .traits(DEFAULT_FLAGS)
        .runs(TrackingCommands::caching);
    api.define(
            "CLIENT|GETREDIR",
            "Returns the id of the connection that gets this one's invalidations.")
        .traits(DEFAULT_FLAGS)
        .runs((client, _) -> Reply.integer(redirectOf(client)));
    api.define("CLIENT|TRACKINGINFO", "Describes how the connection tracks keys.")
        .traits(DEFAULT_FLAGS)
        .runs((client, _) -> describe(client));
  }

  private CompletableFuture<Reply> tracking(RedisClient client, List<ByteString> args) {
    Request request = new Request(new Options(args, 3));
    if (Arguments.is(args.get(2), "OFF")) {
      client.session.tracking().turnOff();
      return CompletableFuture.completedFuture(Reply.OK);
    }
    if (!Arguments.is(args.get(2), "ON")) {
      throw Errors.syntax();
    }
    if (client.port != PortKind.SENTINEL && !clients.host().hasReachedCluster()) {
      return CompletableFuture.completedFuture(RedisHost.CLUSTER_NOT_REACHED);
    }
    TrackingMode mode = request.mode(client.session.tracking().mode());
    Long id = request.redirect;
    if (id == null) {
      return turnOn(client, mode, null).thenApply(_ -> Reply.OK);
    }
    // Invalidations may be redirected only to a connection of the same user.
    String login = client.identity.principalName();
    return clients
        .<SessionTracking>collect(other ->
            other.id == id && Objects.equals(other.identity.principalName(), login)
                ? other.session.tracking()
                : null)
        .thenComposeAsync(
            found -> {
              if (found.isEmpty()) {
                throw new CommandError("ERR The client ID you want redirect to does not exist");
              }
              return turnOn(client, mode, new Tracker.Redirect(id, found.getFirst()));
            },
            client.loop)
        .thenApply(_ -> Reply.OK);
  }

  /** A Sentinel has no keys, and its clients, which may be anonymous, must learn of none. */
  private static CompletableFuture<Boolean> turnOn(
      RedisClient client, TrackingMode mode, Tracker.@Nullable Redirect redirect) {
    if (client.port != PortKind.SENTINEL) {
      return client.session.tracking().turnOn(mode, redirect);
    }
    client.session.tracking().turnOnWithoutKeys(mode, redirect);
    return CompletableFuture.completedFuture(true);
  }

  private static Reply caching(RedisClient client, List<ByteString> args) {
    TrackingMode mode = client.session.tracking().mode();
    if (mode == null) {
      throw new CommandError(
          "ERR CLIENT CACHING can be called only when the client is in tracking mode with OPTIN or OPTOUT mode enabled");
    }
    String option = Arguments.keyword(args.get(2));
    boolean yes = option.equals("YES");
    if (!yes && !option.equals("NO")) {
      throw Errors.syntax();
    }
    if (mode.scope() != (yes ? TrackingMode.Scope.OPT_IN : TrackingMode.Scope.OPT_OUT)) {
      throw new CommandError(
          "ERR CLIENT CACHING %s is only valid when tracking is enabled in %s mode."
              .formatted(option, yes ? "OPTIN" : "OPTOUT"));
    }
    client.session.tracking().setCachingOverride();
    return Reply.OK;
  }

  /** Returns the id that invalidations are redirected to, 0 for none, or -1 if tracking is off. */
  static long redirectOf(RedisClient client) {
    Tracker.Redirect to = client.session.tracking().redirect();
    return client.session.tracking().mode() == null ? -1 : to == null ? 0 : to.id();
  }

  /** The tracking flags that CLIENT LIST shows. */
  static String flagsOf(RedisClient client) {
    TrackingMode mode = client.session.tracking().mode();
    return mode == null
        ? ""
        : "t"
            + (isRedirectBroken(client) ? "R" : "")
            + (mode.scope() == TrackingMode.Scope.BROADCAST ? "B" : "");
  }

  private static boolean isRedirectBroken(RedisClient client) {
    Tracker.Redirect to = client.session.tracking().redirect();
    // The inbox belongs to the connection that receives the invalidations.
    return to != null && to.inbox().isClosed();
  }

  private static Reply describe(RedisClient client) {
    TrackingMode mode = client.session.tracking().mode();
    List<String> flags = new ArrayList<>(List.of(mode == null ? "off" : "on"));
    if (mode != null) {
      boolean cachingRequested = client.session.tracking().hasCachingOverride();
      flags.addAll(
          switch (mode.scope()) {
            case ALL_READS -> List.of();
            case BROADCAST -> List.of("bcast");
            case OPT_IN -> cachingRequested ? List.of("optin", "caching-yes") : List.of("optin");
            case OPT_OUT -> cachingRequested ? List.of("optout", "caching-no") : List.of("optout");
          });
      if (mode.noLoop()) {
        flags.add("noloop");
      }
      if (isRedirectBroken(client)) {
        flags.add("broken_redirect");
      }
    }
    return Reply.map(
        List.of(
            Reply.bulk("flags"), Reply.set(flags.stream().map(Reply::bulk).toList()),
            Reply.bulk("redirect"), Reply.integer(redirectOf(client)),
            Reply.bulk("prefixes"),
                Reply.bulks(mode == null ? List.of() : List.copyOf(mode.prefixes()))));
  }
}
