# shellcheck shell=bash
# shellcheck disable=SC2154  # flotilla, format, out and port come from the script that reads this file
# Redis's keys and the locks of transactions, for record and record-backup. RecordedRedisKeys checks them.

readonly LATE=4102444800000 # the year 2100
readonly PADDING=........................................

# Sends commands that have "; " between them. Prints the replies, and that of QUIT, with a blank for each line end.
redis() {
  local replies
  exec 3<>"/dev/tcp/127.0.0.1/$((port - 1701))"
  printf '%s\r\nQUIT\r\n' "${1//; /$'\r\n'}" >&3
  replies=$(timeout 60 tr -d '\r' <&3)
  exec 3>&-
  if grep '^-[A-Z]' <<<"$replies" >&2; then
    echo "error: this has failed: ${1:0:100}" >&2
    return 1
  fi
  echo "${replies//$'\n'/ }"
}

change() { redis "$1" >/dev/null; }

many() { # how many copies of a text, in which @ stands for their number
  local number
  for number in $(seq "$1"); do printf '%s ' "${2//@/$number}"; done
}

# Every type, once in its root alone and once with several pages.
write_typed_keys() {
  change "SET string text PXAT $LATE; INCRBY counter 5; SETBIT bits 30 1; SELECT 15; SADD other-database a"
  change "HSET small-hash b 1 a 2; RPUSH small-list b a; SADD small-set b a; ZADD small-zset -inf b -0 c 1.5 a"
  change "XADD small-stream 1-1 b 1 a 2; PEXPIREAT small-hash $LATE"
  change "HSET hash $(many 200 "field@ @$PADDING")"
  change "RPUSH {pages}list $(many 200 "@$PADDING"); PEXPIREAT {pages}list $LATE"
  change "SADD set $(many 200 "@$PADDING")"
  change "ZADD zset $(many 200 "@.5 @$PADDING")"
  change "MULTI; $(many 100 "XADD stream @-1 field @$PADDING;")EXEC"
}

# Edits of pages, a transaction over many slots, and pages that become garbage.
change_typed_keys() {
  change "HSET hash field7 changed new 1; HDEL hash field8; LSET {pages}list 100 changed; LTRIM {pages}list 60 -1"
  change "SREM set 7$PADDING; ZINCRBY zset 1000 7$PADDING; XDEL stream 50-1 100-1; XTRIM stream MINID 10"
  change "MULTI; $(many 8 'RPUSH spread@ @;')LMOVE {pages}list small-list RIGHT LEFT; APPEND string s; EXEC"
  change "COPY set deleted; COPY set expired; COPY set replaced"
  change "DEL deleted; PEXPIRE expired 1; SET replaced text; PEXPIREAT zset $LATE"
  changed_list=$(redis 'LRANGE {pages}list 0 -1; PEXPIRETIME {pages}list')
}

# What release 0.5 has added: consumer groups in several pages, counters, places, a function, and values beyond 1 MiB.
write_keys_of_format_6() {
  change "MULTI; $(many 150 'XADD jobs @-1 job @;')EXEC; XGROUP CREATE jobs workers 0; XGROUP CREATE jobs idle \$"
  change "XREADGROUP GROUP workers ann COUNT 100 STREAMS jobs >; XREADGROUP GROUP workers bob COUNT 20 STREAMS jobs >"
  change "PFADD visitors $(many 200 'visitor@'); GEOADD places 13.4 52.5 berlin 2.35 48.86 paris"
  change "SETRANGE large-string 2000000 end"
  # A function, because a cached script would expire.
  change "FUNCTION LOAD \"#!lua name=recorded\\nredis.register_function('fill', function(keys) \
    return redis.call('HSET', keys[1], 'field', string.rep('x', 2000000)) end)\"; FCALL fill 1 large-hash"
}

change_keys_of_format_6() {
  change "XACK jobs workers 1-1 50-1; XCLAIM jobs workers bob 0 2-1; XDEL jobs 3-1; XGROUP CREATECONSUMER jobs workers cleo"
  change "PFADD visitors late; APPEND large-string !; HSET large-hash small 1"
}

# What release 0.6 has added: hash fields that expire, and each database's key count.
write_keys_of_format_7() {
  change "HSETEX fields PXAT $LATE FIELDS 200 $(many 200 "field@ @$PADDING")"
  change "SELECT 13; SET counted 1 PXAT $LATE; MSET $(many 5 'counted@ @')"
  change "SELECT 14; MSET $(many 50 'flushed@ @')"
}

# The script writes more than one command can carry, so it runs as a large transaction. FLUSHDB deletes in batches
# below level 8.
change_keys_of_format_7() {
  change "HPERSIST fields FIELDS 1 field1; HPEXPIRE fields 1 FIELDS 1 field2; HGETDEL fields FIELDS 1 field3"
  change "FUNCTION LOAD \"#!lua name=large\\nredis.register_function('push', function(keys) \
    for i = 1, 5 do redis.call('RPUSH', keys[1], string.rep(i, 1000000)) end end)\"; FCALL push 1 large-list"
  change "SELECT 13; DELEX counted1 IFEQ 1; SELECT 14; FLUSHDB"
}

# What release 0.7 has added: values beyond 4 MiB, in overflow pages. Each page differs from the others, so that a
# misplaced one shows, and yet they compress well.
write_keys_of_format_8() {
  change "FUNCTION LOAD \"#!lua name=paged\\nredis.register_function('page', function(keys) \
    local runs = {} for i = 1, 500 do runs[i] = string.rep(string.format('%04d', i), 2500) end \
    local value = table.concat(runs) redis.call('SET', keys[1], value) \
    return redis.call('HSET', keys[2], 'field', value) end)\"; FCALL page 2 paged-string paged-hash"
}

# SETRANGE stores so few bytes as patches beside their page.
change_keys_of_format_8() {
  change "SETRANGE paged-string 3000000 patch; APPEND paged-string end; HSET paged-hash small 1"
}

# These keys are for leave_unswept_keys, and take many steps to sweep. Those of database 12 are in so many slots that
# the flush marks every slot.
write_keys_to_sweep() {
  change "FCALL page 2 unswept-string unswept-hash"
  change "SELECT 12; MSET $(many 700 'unswept@ @'); HSET after-flush-hash old 1"
}

# Leaves a flush and deleted large values whose records are still stored, if the recording ends at once. Prints what
# the keys must come to. The argument is a command that logs in.
leave_unswept_keys() {
  local flush='SELECT 12; FLUSHDB; SET after-flush new; HSET after-flush-hash new 1'
  change "${1:-PING}; $flush; SELECT 0; DEL unswept-string unswept-hash"
  echo 'EXISTS unswept-string unswept-hash => :0 +OK'
  echo 'SELECT 12; DBSIZE; EXISTS unswept1 unswept350 unswept700 => +OK :2 :0 +OK'
  echo 'SELECT 12; GET after-flush; HGETALL after-flush-hash => +OK $3 new *2 $3 new $1 1 +OK'
}

# Prints lines of the form COMMANDS => REPLIES.
expect_typed_keys() {
  local key replies question questions=(
    'GET string' 'GET counter' 'BITPOS bits 1' 'GET replaced' 'SELECT 15; SMEMBERS other-database'
    'HGETALL small-hash' 'LRANGE small-list 0 -1' 'SMEMBERS small-set' 'ZRANGE small-zset 0 -1 WITHSCORES'
    'XRANGE small-stream - +' 'LRANGE spread1 0 -1' 'LRANGE spread8 0 -1'
    'HGETALL hash' 'HLEN hash' 'HMGET hash field1 field7 field8 field100 field200'
    'LRANGE {pages}list 0 -1' 'LINDEX {pages}list 70'
    'SMEMBERS set' "SMISMEMBER set 1$PADDING 7$PADDING 100$PADDING 200$PADDING"
    'ZRANGE zset 0 -1 WITHSCORES' "ZRANK zset 100$PADDING" 'ZCOUNT zset 50 150'
    'XRANGE stream - +' 'XRANGE stream 49 52' 'XINFO STREAM stream'
  )
  ((format < 6)) || questions+=(
    'XINFO GROUPS jobs' 'XPENDING jobs workers' 'XINFO STREAM jobs FULL COUNT 0' 'PFCOUNT visitors'
    'GEODIST places berlin paris km' 'GETRANGE large-string 2000000 -1' 'HSTRLEN large-hash field' 'FUNCTION LIST'
  )
  ((format < 7)) || questions+=(
    'HLEN fields' 'HPEXPIRETIME fields FIELDS 4 field1 field2 field3 field200' 'HGET fields field200'
    'LLEN large-list' 'SELECT 13; DBSIZE' 'SELECT 14; DBSIZE'
  )
  ((format < 8)) || questions+=(
    'STRLEN paged-string' 'GETRANGE paged-string 2999996 3000011' 'HSTRLEN paged-hash field' 'HGET paged-hash small'
    'SELECT 13; GET counted'
  )
  for key in string small-hash hash '{pages}list' set zset stream deleted expired; do
    questions+=("TYPE $key; PEXPIRETIME $key")
  done
  for question in "${questions[@]}"; do
    replies=$(redis "$question")
    echo "$question => $replies"
  done
}

# Leaves an undecided and a committed transaction for two seconds, and prints what they must come to. Their keys have
# "txn-" in their names. From format 8 on, it also leaves an undecided flush of database 13. Arguments: the cluster
# file, and a new name.
leave_locks() {
  local dropped="{pages}txn-dropped-$2" copy="{pages}txn-copy-$2" lib flushed=()
  ((format < 8)) || flushed=(13)
  echo "EXISTS $dropped => :0 +OK"
  echo "LRANGE $copy 0 -1; PEXPIRETIME $copy => $changed_list"
  lib=$(dirname "$(readlink -f "$flotilla")")
  [[ -d "$lib/lib" ]] || lib+=/launcher/target/flotilla
  "$JAVA_HOME/bin/java" -XX:TieredStopAtLevel=1 --enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow \
    -cp "$lib/lib/*" "$out/LeaveLocks.java" "$1" 'redis/0/{pages}list' "redis/0/$dropped" "redis/0/$copy" \
    "${flushed[@]}" >&2
}
