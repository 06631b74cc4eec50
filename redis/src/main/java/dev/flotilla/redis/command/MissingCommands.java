package dev.flotilla.redis.command;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.view.CommandError;
import java.util.List;

/**
 * What Redis 8.8 has and the port lacks. Errors say so, because a caller would otherwise look for a
 * typo. The manual lists these, and a test compares them with the COMMAND DOCS of that release.
 */
public final class MissingCommands {
  /** The missing commands and subcommands. A command stands for all its subcommands. */
  public static final List<String> COMMANDS =
      List.of(
          """
          ACL CAT,ACL DELUSER,ACL DRYRUN,ACL GENPASS,ACL GETUSER,ACL LIST,ACL LOAD,ACL LOG,ACL SAVE
          ACL SETUSER,ACL USERS,ARCOUNT,ARDEL,ARDELRANGE,ARGET,ARGETRANGE,ARGREP,ARINFO,ARINSERT
          ARLASTITEMS,ARLEN,ARMGET,ARMSET,ARNEXT,AROP,ARRING,ARSCAN,ARSEEK,ARSET,ASKING,BGREWRITEAOF
          BGSAVE,CLIENT PAUSE,CLIENT UNPAUSE,CLUSTER,CONFIG REWRITE,DEBUG,FAILOVER,HOTKEYS,INCREX
          LATENCY DOCTOR,LATENCY GRAPH,LOLWUT,MEMORY DOCTOR,MEMORY MALLOC-STATS,MEMORY PURGE
          MEMORY STATS,MIGRATE,MODULE,PFSELFTEST,PSYNC,REPLCONF,REPLICAOF,RESTORE-ASKING,SAVE
          SCRIPT DEBUG,SHUTDOWN,SLAVEOF,SWAPDB,SYNC,TRIMSLOTS,VADD,VCARD,VDIM,VEMB,VGETATTR,VINFO
          VISMEMBER,VLINKS,VRANDMEMBER,VRANGE,VREM,VSETATTR,VSIM,XCFGSET,XIDMPRECORD,XNACK
          """
              .split("[,\n]"));

  /** The missing options of commands that exist. */
  public static final List<String> OPTIONS =
      List.of("XADD IDMP", "XADD IDMPAUTO", "XREADGROUP CLAIM");

  private static final String NOT_SUPPORTED = "not supported by Flotilla";

  private MissingCommands() {}

  /**
   * Returns the error for a call that the table does not know, with a remark if Redis knows it.
   * Redis's text comes first, because libraries that recognize it fall back to older commands.
   */
  public static Reply explain(Reply error, List<ByteString> arguments) {
    String name = Arguments.keyword(arguments.getFirst());
    boolean isMissing =
        COMMANDS.contains(name)
            || (arguments.size() > 1
                && COMMANDS.contains(name + " " + Arguments.keyword(arguments.get(1))));
    if (!isMissing || !(error instanceof Reply.Failure(ByteString text))) {
      return error;
    }
    String gap = text.byteAt(text.size() - 1) == ' ' ? "" : " ";
    return new Reply.Failure(text.concat(ByteString.copyFromUtf8(gap + "(" + NOT_SUPPORTED + ")")));
  }

  /** Throws if a word that a command has failed to parse is one of its missing options. */
  public static void checkOption(String command, ByteString word) {
    String option = command + " " + Arguments.keyword(word);
    if (OPTIONS.contains(option)) {
      throw new CommandError("ERR syntax error, " + option + " is " + NOT_SUPPORTED);
    }
  }
}
