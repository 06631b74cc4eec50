package dev.flotilla.transfer.resp;

import dev.flotilla.redis.resp.Reply;
import dev.flotilla.transfer.resp.RedisServerException.Cause;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Finds a Redis master by querying all given Sentinels. The highest configuration epoch wins. A
 * Sentinel without a quorum is ignored, because it may be partitioned together with a master that
 * was replaced.
 *
 * @param login supplies the master's credentials and database; its host and port are ignored
 */
public record SentinelLocator(
    List<RedisAddress> sentinels, String name, RedisAddress login, RedisTls tls)
    implements MasterLocator {
  private record Vote(RedisAddress master, long epoch, boolean isFailingOver) {}

  @Override
  public RedisAddress locate() {
    List<Vote> votes = new ArrayList<>();
    List<String> failures = new ArrayList<>();
    boolean isRetryable = false;
    Set<Cause> causes = EnumSet.of(Cause.NO_SENTINEL);
    for (RedisAddress sentinel : sentinels) {
      try (RedisLink link = new RedisEndpoint(sentinel, tls).connect(TIMEOUT)) {
        votes.add(query(link));
      } catch (RedisServerException e) {
        failures.add(String.valueOf(e.getMessage()));
        isRetryable |= e instanceof OutageException;
        causes.addAll(e.causes());
      }
    }
    if (votes.isEmpty()) {
      String message =
          "no Sentinel confirms the master " + name + ": " + String.join("; ", failures);
      throw (isRetryable ? new OutageException(message, null) : new RefusalException(message))
          .with(causes);
    }
    if (votes.stream().anyMatch(Vote::isFailingOver)) {
      throw new OutageException("a failover of " + name + " is in progress", null)
          .with(Cause.FAILOVER);
    }
    return Collections.max(votes, Comparator.comparingLong(Vote::epoch)).master();
  }

  private Vote query(RedisLink sentinel) {
    Map<String, Reply> master = RedisReplies.fields(sentinel.call("SENTINEL", "MASTER", name));
    if (!hasQuorum(sentinel, master)) {
      throw new OutageException(sentinel + " has no quorum", null).with(Cause.NO_QUORUM);
    }
    String host = text(master, "ip");
    long port = number(master, "port");
    if (host.isEmpty() || port < 1 || port > 65_535) {
      throw new RefusalException(sentinel + " lists a master without an address");
    }
    return new Vote(
        login.withHost(host, (int) port),
        number(master, "config-epoch"),
        text(master, "flags").contains("failover_in_progress"));
  }

  /** Counts as CKQUORUM does if the user may not run it, as in the Sentinel manual's example. */
  private boolean hasQuorum(RedisLink sentinel, Map<String, Reply> master) {
    Reply verdict = sentinel.tryCall("SENTINEL", "CKQUORUM", name);
    if (!(verdict instanceof Reply.Failure) || verdict.isError("NOQUORUM")) {
      return !(verdict instanceof Reply.Failure);
    }
    long quorum = number(master, "quorum");
    if (quorum == 0
        || !(sentinel.tryCall("SENTINEL", "SENTINELS", name) instanceof Reply.Array others)) {
      throw new RefusalException(
          "the quorum of %s cannot be checked, which needs +sentinel|ckquorum: %s"
              .formatted(sentinel, RedisReplies.text(verdict)));
    }
    long usable =
        1
            + others.items().stream()
                .filter(other -> !text(RedisReplies.fields(other), "flags").contains("_down"))
                .count();
    return usable >= quorum && 2 * usable > others.items().size() + 1;
  }

  private static String text(Map<String, Reply> fields, String field) {
    return RedisReplies.text(fields.getOrDefault(field, Reply.NULL));
  }

  private static long number(Map<String, Reply> fields, String field) {
    String digits = text(fields, field);
    return digits.matches("\\d{1,18}") ? Long.parseLong(digits) : 0;
  }
}
