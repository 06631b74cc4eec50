package dev.flotilla.redis.zset;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.Arguments;
import dev.flotilla.redis.command.Errors;
import dev.flotilla.redis.command.Options;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.tree.StoredCollection;
import dev.flotilla.redis.tree.TreeZSet;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.KeyEvent;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Parses and executes one ZADD or ZINCRBY command. */
public final class ScoreUpdate {
  private boolean onlyNew;
  private boolean onlyPresent;
  private boolean onlyGreater;
  private boolean onlyLess;
  private boolean countsChanges;
  private boolean increments;

  private long added;
  private long changed;

  private ScoreUpdate(boolean increments) {
    this.increments = increments;
  }

  public static Reply run(CommandContext context, List<ByteString> arguments, boolean increments) {
    ScoreUpdate update = new ScoreUpdate(increments);
    Options options = new Options(arguments, 2);
    update.parseOptions(options);
    return update.apply(context, arguments.get(1), options.rest());
  }

  private void parseOptions(Options options) {
    while (options.hasNext()) {
      if (options.take("NX")) {
        onlyNew = true;
      } else if (options.take("XX")) {
        onlyPresent = true;
      } else if (options.take("GT")) {
        onlyGreater = true;
      } else if (options.take("LT")) {
        onlyLess = true;
      } else if (options.take("CH")) {
        countsChanges = true;
      } else if (options.take("INCR")) {
        increments = true;
      } else {
        return;
      }
    }
  }

  private Reply apply(CommandContext context, ByteString key, List<ByteString> pairs) {
    checkOptions(pairs.size());
    double[] scores = new double[pairs.size() / 2];
    for (int i = 0; i < scores.length; i++) {
      scores[i] = Arguments.parseDouble(pairs.get(2 * i));
    }
    TreeZSet set = TreeZSet.open(context, key);
    Double result = null;
    for (int i = 0; i < scores.length; i++) {
      result =
          put(
              set,
              StoredCollection.requireWithinSizeLimit(context, pairs.get(2 * i + 1)),
              scores[i]);
    }
    set.save();
    if (added + changed > 0) {
      context.notifyKeyEvent(key, increments ? KeyEvent.ZINCR : KeyEvent.ZADD);
    }
    return increments
        ? ZSetResults.reply(result)
        : Reply.integer(added + (countsChanges ? changed : 0));
  }

  private void checkOptions(int remainingArguments) {
    if (remainingArguments == 0 || remainingArguments % 2 != 0) {
      throw Errors.syntax();
    }
    if (onlyNew && onlyPresent) {
      throw new CommandError("ERR XX and NX options at the same time are not compatible");
    }
    if ((onlyNew && (onlyGreater || onlyLess)) || (onlyGreater && onlyLess)) {
      throw new CommandError("ERR GT, LT, and/or NX options at the same time are not compatible");
    }
    if (increments && remainingArguments > 2) {
      throw new CommandError("ERR INCR option supports a single increment-element pair");
    }
  }

  /** Adds or updates a member. Returns its new score, or null if an option prevents the update. */
  private @Nullable Double put(TreeZSet set, ByteString member, double given) {
    Double score = given;
    // Only these options need the old score in advance, so a plain ZADD needs just one lookup.
    if (onlyNew || onlyPresent || onlyGreater || onlyLess || increments) {
      score = newScore(set.score(member), given);
      if (score == null) {
        return null;
      }
    }
    Double old = set.put(member, ZSetResults.normalizeZero(score));
    if (old == null) {
      added++;
    } else if (old.doubleValue() != score.doubleValue()) {
      changed++;
    }
    return score;
  }

  private @Nullable Double newScore(@Nullable Double old, double given) {
    if (old == null) {
      return onlyPresent ? null : given;
    }
    if (onlyNew) {
      return null;
    }
    double score = increments ? old + given : given;
    if (Double.isNaN(score)) {
      throw new CommandError("ERR resulting score is not a number (NaN)");
    }
    return (onlyGreater && score <= old) || (onlyLess && score >= old) ? null : score;
  }
}
