package dev.flotilla.balancer.redis;

import static dev.flotilla.redis.command.CommandFlag.ADMIN;
import static dev.flotilla.redis.command.CommandFlag.LARGE_LOCAL_REPLY;
import static dev.flotilla.redis.command.CommandFlag.LOADING;
import static dev.flotilla.redis.command.CommandFlag.NOSCRIPT;
import static dev.flotilla.redis.command.CommandFlag.STALE;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.access.Privilege;
import dev.flotilla.balancer.admission.Permit;
import dev.flotilla.redis.command.Arguments;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.command.Errors;
import dev.flotilla.redis.command.MultiRule;
import dev.flotilla.redis.command.Options;
import dev.flotilla.redis.pubsub.Subscriber;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.syntax.Integers;
import dev.flotilla.redis.view.CommandError;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.StringJoiner;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Implements CLIENT LIST, KILL and UNBLOCK for the connections of all balancers. Users can list and
 * close their own connections. Listing other users' connections requires the privilege {@code
 * OBSERVE}, and closing them {@code OPERATE}. A Sentinel port covers only its own connections.
 */
final class ClientDirectory {
  private static final int ENTRY_FIELDS = 4;

  /**
   * Which connections a caller may access. It is used on other event loops and balancers.
   *
   * @param login the caller's user, which is empty without access control
   */
  private record Rights(String login, boolean coversOthers, boolean atSentinel) {
    static Rights of(RedisClient caller, Privilege forOthers) {
      return new Rights(
          loginOf(caller), caller.identity.hasPrivilege(forOthers), isAtSentinel(caller));
    }

    boolean cover(String user) {
      return coversOthers || login.equals(user);
    }

    boolean cover(RedisClient client) {
      return isAtSentinel(client) == atSentinel && cover(loginOf(client));
    }
  }

  /** A line of CLIENT LIST, with what the caller's rights and filters need. */
  private record Entry(long id, String login, boolean isSubscriber, String line) {}

  private final RedisClients clients;

  ClientDirectory(RedisClients clients) {
    this.clients = clients;
  }

  void register(LocalCommands api) {
    api.define(
            "CLIENT|LIST [TYPE (NORMAL | MASTER | REPLICA | PUBSUB)] [ID client-id [client-id ...]]",
            "Describes the connections of all balancers.")
        .traits(ADMIN, NOSCRIPT, LOADING, STALE, LARGE_LOCAL_REPLY, MultiRule.WITHOUT_WRITES)
        .runsAsync(this::list);
    api.define(
            "CLIENT|KILL [ip:port] [ID client-id] [TYPE (NORMAL | MASTER | REPLICA | PUBSUB)]"
                + " [USER username] [ADDR ip:port] [LADDR ip:port] [SKIPME (YES | NO)] [MAXAGE seconds]",
            "Closes connections of all balancers.")
        .arity(-3)
        .traits(ADMIN, NOSCRIPT, LOADING, STALE, MultiRule.WITHOUT_WRITES)
        .runsAsync(this::kill);
    api.define(
            "CLIENT|UNBLOCK client-id [TIMEOUT | ERROR]",
            "Unblocks a blocked connection of any balancer.")
        .traits(ADMIN, NOSCRIPT, LOADING, STALE, MultiRule.WITHOUT_WRITES)
        .runsAsync(this::unblock);
  }

  private static String loginOf(RedisClient client) {
    return Objects.requireNonNullElse(client.identity.principalName(), "");
  }

  private static boolean isAtSentinel(RedisClient client) {
    return client.port == PortKind.SENTINEL;
  }

  String describe(RedisClient client) {
    long now = clients.host().nanoTime();
    ClientConnection connection = client.connection;
    Subscriber.Counts subscriptions = client.subscriptions();
    int queued = client.session.commandsInMulti();
    // endMonitor is set only while the client is in MONITOR mode.
    String flags =
        (client.endMonitor != null ? "O" : "")
            + (client.isSubscriber() ? "P" : "")
            + (queued >= 0 ? "x" : "")
            + (connection.isBlocked() ? "b" : "")
            + TrackingCommands.flagsOf(client)
            + (client.noEvict ? "e" : "")
            + (client.noTouch ? "T" : "");
    CommandSpec last = client.lastCommand;
    // Libraries parse these fields by name, and some fail if one of Redis's is missing.
    return new StringJoiner(" ", "", "\n")
        .add("id=" + client.id)
        .add("addr=" + client.address())
        .add("laddr=" + client.localAddress())
        .add("fd=-1")
        .add("name=" + client.name)
        .add("age=" + TimeUnit.NANOSECONDS.toSeconds(now - client.connectedNanos))
        .add("idle=" + TimeUnit.NANOSECONDS.toSeconds(now - client.lastActiveNanos))
        .add("flags=" + (flags.isEmpty() ? "N" : flags))
        .add("db=" + client.session.database())
        .add("sub=" + subscriptions.channels())
        .add("psub=" + subscriptions.patterns())
        .add("ssub=" + subscriptions.shardedChannels())
        .add("multi=" + queued)
        .add("watch=" + client.session.watchedKeyCount())
        .add("qbuf=0 qbuf-free=0 argv-mem=0 multi-mem=0 rbs=0 rbp=0 obl=0 oll=0")
        .add("omem=" + connection.unreadBytes())
        .add("tot-mem=" + connection.memoryBytes())
        .add("events=r")
        .add("cmd=" + (last == null ? "NULL" : last.name()))
        .add("user=" + client.identity.user().replaceAll("\\s", "_"))
        .add("redir=" + TrackingCommands.redirectOf(client))
        .add("resp=" + client.version.number())
        .add("lib-name=" + client.library)
        .add("lib-ver=" + client.libraryVersion)
        .toString();
  }

  /** Serves another balancer, which has checked the arguments and its caller's privileges. */
  CompletableFuture<List<ByteString>> answer(
      OtherBalancers.Request request, List<ByteString> fields) {
    return switch (request) {
      case LIST -> entries(/* atSentinel= */ false).thenApply(ClientDirectory::encode);
      case KILL -> {
        List<ByteString> args = fields.subList(2, fields.size());
        yield kill(rightsIn(fields), selector(null, args), null).thenApply(ClientDirectory::encode);
      }
      case UNBLOCK ->
          unblock(rightsIn(fields), fields.subList(2, fields.size()))
              .thenApply(ClientDirectory::encode);
      default -> throw new IllegalArgumentException(request + " is not about connections");
    };
  }

  private static Rights rightsIn(List<ByteString> fields) {
    return new Rights(
        fields.getFirst().toStringUtf8(),
        Arguments.integer(fields.get(1)) == 1,
        /* atSentinel= */ false);
  }

  /** Has the other balancers run a command, and returns how many connections that has affected. */
  private CompletableFuture<Long> runElsewhere(
      OtherBalancers.Request request, Rights rights, List<ByteString> args) {
    if (rights.atSentinel) {
      return CompletableFuture.completedFuture(0L);
    }
    List<ByteString> fields = new ArrayList<>();
    fields.add(ByteString.copyFromUtf8(rights.login));
    fields.add(Integers.format(rights.coversOthers ? 1 : 0));
    fields.addAll(args);
    return clients
        .others
        .call(rights.login, request, fields)
        .thenApply(counts -> counts.stream().mapToLong(count -> Arguments.integer(count)).sum());
  }

  // ---- CLIENT LIST ----

  private CompletableFuture<Reply> list(RedisClient caller, List<ByteString> args) {
    Rights rights = Rights.of(caller, Privilege.OBSERVE);
    Set<Long> ids = new HashSet<>();
    Predicate<Boolean> type =
        args.size() == 4 && Arguments.is(args.get(2), "TYPE") ? ofType(args.get(3)) : null;
    if (args.size() > 3 && Arguments.is(args.get(2), "ID")) {
      args.stream().skip(3).forEach(id -> ids.add(Arguments.integer(id, "ERR Invalid client ID")));
    } else if (args.size() > 2 && type == null) {
      throw Errors.syntax();
    }
    Predicate<Entry> isListed =
        entry ->
            rights.cover(entry.login)
                && (ids.isEmpty() || ids.contains(entry.id))
                && (type == null || type.test(entry.isSubscriber));
    return entries(rights.atSentinel)
        .thenCompose(own -> {
          List<Entry> listed = own.stream().filter(isListed).toList();
          return rights.atSentinel || (!ids.isEmpty() && listed.size() == ids.size())
              ? CompletableFuture.completedFuture(listed.stream())
              : clients
                  .others
                  .list()
                  .thenApply(
                      fields -> Stream.concat(listed.stream(), decode(fields).filter(isListed)));
        })
        .thenApply(all ->
            Reply.text(
                all.sorted(Comparator.comparingLong(Entry::id))
                    .map(Entry::line)
                    .collect(Collectors.joining())));
  }

  private CompletableFuture<List<Entry>> entries(boolean atSentinel) {
    return clients.collect(client ->
        isAtSentinel(client) == atSentinel
            ? new Entry(client.id, loginOf(client), client.isSubscriber(), describe(client))
            : null);
  }

  private static List<ByteString> encode(List<Entry> entries) {
    return entries.stream()
        .flatMap(it -> Stream.of("" + it.id, it.login, "" + it.isSubscriber, it.line))
        .map(ByteString::copyFromUtf8)
        .toList();
  }

  private static List<ByteString> encode(long count) {
    return List.of(Integers.format(count));
  }

  private static Stream<Entry> decode(List<ByteString> fields) {
    return fields.stream()
        .map(ByteString::toStringUtf8)
        .gather(Gatherers.windowFixed(ENTRY_FIELDS))
        .map(it ->
            new Entry(
                Long.parseLong(it.get(0)), it.get(1), Boolean.parseBoolean(it.get(2)), it.get(3)));
  }

  /** Returns a test that takes whether a connection is a subscriber. */
  private static Predicate<Boolean> ofType(ByteString type) {
    return switch (Arguments.keyword(type)) {
      case "NORMAL" -> isSubscriber -> !isSubscriber;
      case "PUBSUB" -> isSubscriber -> isSubscriber;
      case "MASTER", "SLAVE", "REPLICA" -> _ -> false;
      default -> throw Errors.quoting("ERR Unknown client type '", type, "'");
    };
  }

  // ---- CLIENT UNBLOCK ----

  private CompletableFuture<Reply> unblock(RedisClient caller, List<ByteString> args) {
    Rights rights = Rights.of(caller, Privilege.OPERATE);
    return unblock(rights, args)
        .thenCombine(
            isHere(Arguments.integer(args.get(2))),
            (own, isHere) ->
                isHere
                    ? CompletableFuture.completedFuture(own)
                    : runElsewhere(OtherBalancers.Request.UNBLOCK, rights, args))
        .thenCompose(count -> count.thenApply(Reply::integer));
  }

  private CompletableFuture<Boolean> isHere(long id) {
    return clients
        .<Boolean>collect(client -> client.id == id ? true : null)
        .thenApply(found -> !found.isEmpty());
  }

  private CompletableFuture<Long> unblock(Rights rights, List<ByteString> args) {
    if (args.size() > 4) {
      throw Errors.subcommandSyntax(args);
    }
    String reason = args.size() == 4 ? Arguments.keyword(args.get(3)) : "TIMEOUT";
    if (!reason.equals("TIMEOUT") && !reason.equals("ERROR")) {
      throw new CommandError("ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR");
    }
    long id = Arguments.integer(args.get(2));
    return clients
        .<Boolean>collect(client ->
            client.id == id && rights.cover(client)
                ? client.session.unblock(reason.equals("ERROR"))
                : null)
        .thenApply(unblocked -> unblocked.contains(true) ? 1L : 0L);
  }

  // ---- CLIENT KILL ----

  private CompletableFuture<Reply> kill(RedisClient caller, List<ByteString> args) {
    Predicate<RedisClient> selector = selector(caller, args);
    Permit permit = caller.identity.permit();
    if (permit.audit().mustRejectActions()) {
      throw new CommandError("TRYAGAIN the audit log cannot be written");
    }
    Rights rights = Rights.of(caller, Privilege.OPERATE);
    Consumer<String> audit =
        outcome -> permit.audit().logAdminAction(permit.caller(), "redis client kill", outcome);
    // An id or an address belongs to one connection.
    boolean namesOne =
        args.size() == 3 || Arguments.is(args.get(2), "ID") || Arguments.is(args.get(2), "ADDR");
    return kill(rights, selector, caller)
        .thenCompose(own ->
            namesOne && own > 0
                ? CompletableFuture.completedFuture(own)
                : runElsewhere(OtherBalancers.Request.KILL, rights, args).thenApply(n -> own + n))
        .whenComplete((killed, failure) -> {
          if (failure != null || killed > 0) {
            audit.accept("closed " + (failure == null ? killed : "an unknown number"));
          }
        })
        .thenApply(killed -> {
          if (args.size() > 3) {
            return Reply.integer(killed);
          }
          return killed == 0 ? Reply.error("ERR No such client") : Reply.OK;
        });
  }

  /** Returns the test for the arguments of CLIENT KILL. The caller is null if it is elsewhere. */
  private Predicate<RedisClient> selector(@Nullable RedisClient caller, List<ByteString> args) {
    if (args.size() == 3) {
      return filter(caller, "ADDR", args.get(2));
    }
    if (args.size() % 2 != 0) {
      throw Errors.syntax();
    }
    // As in Redis, the last occurrence of a repeated option wins.
    Map<String, Predicate<RedisClient>> filters = new HashMap<>();
    filters.put("SKIPME", client -> client != caller);
    Options options = new Options(args, 2);
    while (options.hasNext()) {
      String option = options.keyword();
      filters.put(option, filter(caller, option, options.next()));
    }
    return client -> filters.values().stream().allMatch(filter -> filter.test(client));
  }

  private Predicate<RedisClient> filter(
      @Nullable RedisClient caller, String option, ByteString value) {
    String text = value.toStringUtf8();
    return switch (option) {
      case "ID" -> {
        long id =
            Arguments.integer(value, 1, Long.MAX_VALUE, "ERR client-id should be greater than 0");
        yield client -> client.id == id;
      }
      case "MAXAGE" -> {
        long seconds = Arguments.integer(value, "ERR maxage is not an integer or out of range");
        if (seconds <= 0) {
          throw new CommandError("ERR maxage should be greater than 0");
        }
        long now = clients.host().nanoTime();
        yield client -> TimeUnit.NANOSECONDS.toSeconds(now - client.connectedNanos) >= seconds;
      }
      case "TYPE" -> {
        Predicate<Boolean> type = ofType(value);
        yield client -> type.test(client.isSubscriber());
      }
      case "ADDR" -> client -> client.address().equals(text);
      case "LADDR" -> client -> client.localAddress().equals(text);
      case "USER" -> client -> client.identity.user().equals(text);
      case "SKIPME" ->
          switch (Arguments.keyword(value)) {
            case "YES" -> client -> client != caller;
            case "NO" -> _ -> true;
            default -> throw Errors.syntax();
          };
      default -> throw Errors.syntax();
    };
  }

  /**
   * Closes this balancer's selected connections, and waits until no subscription of theirs counts.
   */
  private CompletableFuture<Long> kill(
      Rights rights, Predicate<RedisClient> selector, @Nullable RedisClient caller) {
    return clients
        .<CompletableFuture<?>>collect(client -> {
          if (!rights.cover(client) || !selector.test(client)) {
            return null;
          }
          if (client == caller) {
            client.quitsAfterReply = true;
            return CompletableFuture.allOf();
          }
          return client.endSubscriptionsBy(() -> client.connection.close(null));
        })
        .thenCompose(closed ->
            CompletableFuture.allOf(closed.toArray(CompletableFuture[]::new))
                .thenApply(_ -> (long) closed.size()));
  }
}
