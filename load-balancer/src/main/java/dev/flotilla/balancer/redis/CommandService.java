package dev.flotilla.balancer.redis;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.RedisCommands;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.engine.RedisEngine;
import dev.flotilla.redis.read.ReadPath;
import dev.flotilla.redis.runtime.EngineEnvironment;
import dev.flotilla.redis.runtime.Workers;
import dev.flotilla.redis.session.EngineAccess;
import dev.flotilla.redis.session.RedisSession;
import dev.flotilla.redis.session.SessionHome;
import dev.flotilla.redis.session.SessionPeer;
import java.time.InstantSource;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** What runs the commands of all connections of a port. */
final class CommandService {
  private final RedisHost host;
  private final CommandTable table;
  private final RedisEngine engine;
  private final CommandMonitors monitors = new CommandMonitors(InstantSource.system());
  private final Map<ConnectionLoop, ReadPath> readPaths = new IdentityHashMap<>();
  private final Map<CommandSpec, PortCommand> commands = new IdentityHashMap<>();

  CommandService(RedisHost host, RedisClients clients, Workers workers, int port) {
    this.host = host;
    LocalCommands local = new LocalCommands(RedisCommands.builder());
    ConnectionCommands.register(local);
    new ClientCommands(clients).register(local);
    new TrackingCommands(clients).register(local);
    SlowLogCommands slowLog = new SlowLogCommands(host.load());
    slowLog.register(local);
    monitors.register(local);
    new ServerSettings(host, clients, slowLog, this::engine, port).register(local);
    new ServerInfo(host, clients, commands.values(), this::engine, port).register(local);
    table = local.table().build();
    for (CommandSpec spec : table.all()) {
      commands.put(spec, new PortCommand(spec, local.find(spec)));
    }
    engine =
        new RedisEngine(
            host.router(),
            clients.loops().getFirst().cache(),
            table,
            new EngineEnvironment(
                host.environment(),
                System::currentTimeMillis,
                clients.engineLock(),
                workers,
                host.watches()),
            host.gate()::certainValueBytes,
            clients.metrics());
    clients.loops().forEach(loop -> readPaths.put(loop, engine.readPath(loop)));
    clients.engineLock().execute(engine.notifications()::refresh);
  }

  RedisHost host() {
    return host;
  }

  CommandMonitors monitors() {
    return monitors;
  }

  CommandTable table() {
    return table;
  }

  /** Call it once a second, on the engine's loop. */
  void refresh() {
    engine.notifications().refresh();
    engine.census().share(host.load().knowsOthers());
  }

  private RedisEngine engine() {
    return engine;
  }

  SessionHome homeOn(ConnectionLoop loop, EngineAccess access, boolean readsStale) {
    return new SessionHome(Objects.requireNonNull(readPaths.get(loop)), access, readsStale);
  }

  RedisSession open(SessionHome home, SessionPeer peer) {
    return engine.open(home, peer);
  }

  /** Null for an unknown command. */
  @Nullable PortCommand find(List<ByteString> words) {
    CommandSpec spec = table.find(words);
    return spec == null ? null : commands.get(spec);
  }

  PortCommand get(CommandSpec spec) {
    return Objects.requireNonNull(commands.get(spec));
  }
}
