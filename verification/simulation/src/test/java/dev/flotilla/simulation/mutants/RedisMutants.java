package dev.flotilla.simulation.mutants;

import java.util.List;

/** Mutants of the Redis port's command batching and of the storage of collection pages (parts). */
final class RedisMutants {
  private RedisMutants() {}

  static List<Mutant> all() {
    return List.of(
        of("redis-reads-unchecked", Focus.BUSY_REDIS, "a key that is only read is not checked")
            .edit(
                "CommitPlan",
                "return condition == null ? null",
                "return condition == null || version == null ? null"),
        of(
                "redis-loose-snapshot",
                Focus.UNCACHED_REDIS,
                "MGET reads its groups at different instants")
            .within(30)
            .edit(
                "BatchReader",
                "snapshot ? KvRequest.Txn.ordered(ops, reservation)",
                "snapshot ? KvRequest.Txn.perGroupRead(ops, reservation)"),
        of("redis-pipeline-unordered", Focus.BUSY_REDIS, "a pipeline is spread over lanes")
            .edit("Lanes", "Lane lane = merge(null, job.source.assignment);", "Lane lane = null;"),
        of(
                "redis-read-overtakes-write",
                Focus.MIXED_PIPELINES,
                "a read passes its pipeline's write")
            .edit("BatchWorkspace", "linearizedAtCommit.add(ended.source);", ""),
        of("redis-timeout-not-cancelled", Focus.TIMED_OUT_WRITES, "a write follows later commands")
            .edit("BatchProcessor", "context.timedOutWrites.add(write, writtenKeys.get());", ""),
        of(
                "redis-cache-passes-timeout",
                Focus.TIMED_OUT_WRITES,
                "a cached read passes a late write")
            .edit("ReadPath", "context.timedOutWrites.containsAny(reads.keys()) ||", ""),
        of("redis-closed-client-pops", Focus.LEFTOVERS, "a client that has left takes an element")
            .within(1)
            .edit("CommandDispatcher", "database = 0; unblock(null);", "database = 0;")
            .edit("Job", "delayed)) || (source.isClosed() && mayBlock())", "delayed))"),
        of("redis-dead-balancer-counted", Focus.LEFTOVERS, "a dead balancer's subscribers count")
            .within(1)
            .edit("Roster", "!alive.contains(balancer)", "false"),
        of("redis-call-before-roster", Focus.BALANCER_CALLS, "a new balancer lists only itself")
            .within(1)
            .edit("BalancerCalls", "known.revision() == 0", "false"),
        of("redis-call-skips-slow", Focus.BALANCER_CALLS, "CLIENT LIST leaves out a balancer")
            .within(1)
            .edit("BalancerCalls", "roster.get().registrationOf(callee) != 0", "false"),
        of("redis-call-awaits-dead", Focus.BALANCER_CALLS, "a dead balancer fails CLIENT KILL")
            .within(1)
            .edit("BalancerCalls", "roster.get().registrationOf(callee) != 0", "true"),
        of("redis-push-overtakes-pop", Focus.ARRIVING_WAITERS, "a write passes an unparked pop")
            .within(1)
            .edit("ArrivingWaiters", "if (byKey.isEmpty() ||", "if (byKey.size() >= 0 ||"),
        of("redis-refused-pop-loses-turn", Focus.REFUSED_WAITERS, "a failed commit costs the turn")
            .edit("BlockingJob", "if (keepsTurnAfter(result.outcome())) {", "if (false) {"),
        of("redis-waiters-stay-out", Focus.BLOCKED_CLIENTS, "a batch commits without its waiters")
            .edit("BatchWaiters", "if (missing.isEmpty()) {", "if (missing.size() >= 0) {"),
        of("redis-waiters-run-once", Focus.BLOCKED_CLIENTS, "waiters run only before the push")
            .edit("BatchRun", "blockedJobs.afterRunOf(job);", ""),
        of("redis-move-serves-nobody", Focus.BLOCKED_CLIENTS, "BLMOVE makes no key ready")
            .edit("BlockedJobs", "ready.addAll(writes.keysOfJob());", ""),
        of("redis-flush-wakes-nobody", Focus.FLUSHED_STREAMS, "a group's reader awaits the sweep")
            .edit("Waiters", "if (event.getFlushed()) {", "if (false) {"),
        of("redis-expired-key-returns", Focus.RENEWED_KEYS, "a read overtakes a PERSIST")
            .edit(
                "ClientRequests",
                "batch.time().expiringBy(proposals.oldestStampMillis())",
                "batch.time()"),
        of("redis-refused-pipeline-goes-on", Focus.BUSY_REDIS, "commands run behind a TRYAGAIN")
            .edit(
                "PipelineState",
                "return refused && command.needsCluster()",
                "return false && command.needsCluster()"),
        of("redis-lanes-ignore-refusal", Focus.BUSY_REDIS, "jobs run behind a refused job")
            .edit("Job", "source.refusedCommand = commandNumber;", ""),
        of("redis-direct-set-overtaken", Focus.BUSY_REDIS, "later commands pass a direct SET")
            .edit("CommandDispatcher", "onResult)) { queue.makeBarrier(command);", "onResult)) {"),
        of("redis-stalled-batch-overtaken", Focus.BUSY_REDIS, "a pipeline passes its stalled batch")
            .edit("Lane", "connection.stalledJobs > 0", "false"),
        of("redis-probe-answers", Focus.BUSY_REDIS, "a pop answers from its discarded probe")
            .edit("BatchRun", "result.needsRegularRun = true;", ""),
        of("redis-reply-on-engine-loop", Focus.BUSY_REDIS, "the engine loop calls a connection")
            .edit(
                "LoopLink",
                "fromEngine.execute(() -> callback.accept(value))",
                "callback.accept(value)"),
        of("redis-watch-ignored", Focus.BUSY_REDIS, "EXEC misses a change since its WATCH")
            .edit(
                "JobContext",
                "key.changeRevision != WatchedVersion.changeRevision(entry.getValue())",
                "false"),
        of("redis-count-of-one-balancer", Focus.SUBSCRIBED_REDIS, "PUBLISH counts one balancer")
            .edit(
                "Broker", "hasStoredCounts() ? new StoredChannels(", "false ? new StoredChannels("),
        of("redis-count-unchecked", Focus.SUBSCRIBED_REDIS, "PUBLISH does not validate its count")
            .within(30)
            .edit("JobRecords", "workspace.recordRead(key);", ""),
        of(
                "redis-subscribed-before-marker",
                Focus.SUBSCRIBED_REDIS,
                "a subscription precedes its count")
            .edit("CountWriter", "log.feed.awaitMarker(token, marker);", "marker.complete(true);"),
        of(
                "redis-generic-event-lost",
                Focus.SUBSCRIBED_REDIS,
                "a write lacks the note of its EXPIRE")
            .edit(
                "GenericEvents",
                "else if (!isInferred(key, events))",
                "else if (key.stored != null)"),
        of("redis-stale-page", Focus.BUSY_REDIS, "the cache ignores the stamp of a page")
            .edit("PageCache", "part != null && hasStamp(part, stamp) ? part : null", "part"),
        of("redis-unknown-repeated", Focus.LATE_REDIS, "a batch in doubt runs again")
            .edit("BatchProcessor", "if (failed.outcome().isUnknown()) {", "if (size() == 0) {"),
        of("redis-empty-page-kept", Focus.BUSY_REDIS, "a page that has left its tree stays stored")
            .edit(
                "CommitPlan",
                "!version.partsDropped() || !edit.after().isEmpty()",
                "!edit.after().isEmpty()"),
        of("overflow-pages-kept", Focus.LARGE_VALUES, "a removed element leaves its overflow pages")
            .edit("PageStore", "overflow().release(leaf, from, to);", ""),
        of("overflow-pages-trimmed-unread", Focus.LARGE_VALUES, "a trimmed leaf is not read")
            .edit("Tree", "parent.height > 1 || mayOverflow", "parent.height > 1"),
        of("overflow-pages-unversioned", Focus.LARGE_VALUES, "a read mixes versions of a value")
            .edit("Overflow", "chunkBytes, view.newStamp(),", "chunkBytes, 1,"),
        of("overflow-root-unmarked", Focus.LARGE_VALUES, "a root hides that it has overflow pages")
            .edit("Overflow", "store.root.hasOverflow = true;", ""),
        of("overflow-rewrite-unversioned", Focus.LARGE_VALUES, "a changed chunk keeps its stamp")
            .edit("Overflow", "long stamp = view.newStamp();", "long stamp = old.stamp;"),
        of("chunk-page-kept", Focus.LARGE_VALUES, "an overwritten chunk leaves its page")
            .edit("StringChunks", "path.index() + (path.found ? 1 : 0)", "path.index()"),
        of("chunk-patches-lost", Focus.LARGE_VALUES, "a rewritten page lacks its patches")
            .edit("StringChunks", "chunk.patches.applyTo(bytes, 0);", ""),
        of("chunk-patches-unread", Focus.LARGE_VALUES, "a read ignores the patches of a page")
            .edit("ChunkPatches", "within.applyTo(bytes, from);", ""),
        of("chunk-hole-skipped", Focus.LARGE_VALUES, "a hole does not read as zeros")
            .edit("StringChunks", "addZeros(pieces, offset - end[0]);", ""),
        of(
                "string-emptied-by-growth",
                Focus.LARGE_VALUES,
                "a string loses its bytes when it gets large")
            .edit("StoredString", "chunks.write(0, inline);", ""),
        of("patch-drops-other-pages", Focus.PAGED_STRINGS, "a first patch keeps only its own pages")
            .edit("PagedStrings", "before.isPaged() ? 0 : before.valueBytes()", "true ? 0 : 0"),
        of("patch-drops-its-page", Focus.PAGED_STRINGS, "a patch clears the rest of its page")
            .edit("PagedStrings", "before.page(number).copyTo(page, 0);", ""),
        of("patches-unread", Focus.PAGED_STRINGS, "a GET misses the patches of its own batch")
            .edit("DatabaseView", "item = StringPatches.withValue(source, item);", ""),
        of("patch-of-unread-page", Focus.PAGED_STRINGS, "a page that is not loaded counts as zeros")
            .edit("PatchedString", "workspace.recordMiss();", ""),
        of("increment-is-lenient", Focus.INCREMENTS, "INCR accepts leading zeros")
            .edit("DirectSets", ".setStrict(true)", ""),
        of("increment-error-is-raw", Focus.INCREMENTS, "INCR passes on the group's own error")
            .edit("DirectSets", "&& !isCausedByValue(failed)", ""),
        of("increments-starve", Focus.HOT_COUNTER, "a hot counter ignores reservations")
            .edit("DirectSets", "|| mayBeReserved(key)", ""),
        of("resize-drops-pages", Focus.RESIZED_CACHES, "a cache is replaced with its dirty records")
            .edit("WriteBackEngine", "writeAll(); isResizing = false;", "awaitBackgroundWrite();"),
        of("large-get-starves", Focus.REWRITTEN_LARGE_VALUE, "a large read does not lock its key")
            .edit("LockingReader", "RedisKeys.ALL_DATABASES.contains(key.name)", "false"),
        of("large-get-torn", Focus.REWRITTEN_LARGE_VALUE, "a large read mixes two versions")
            .edit("LockingReader", "RedisKeys.ALL_DATABASES.contains(key.name)", "false")
            .edit("LockingReader", "throw AttemptFailure.locksLost();", "")
            .edit("Overflow", "long stamp = view.newStamp();", "long stamp = old.stamp;"),
        of("large-message-kept", Focus.LARGE_MESSAGE, "the text of a large message never expires")
            .edit("MessageLog", "context.now() + 2 * TTL_MILLIS", "0"),
        of("large-message-overtaken", Focus.LARGE_VALUES, "messages pass one that is being read")
            .edit(
                "MessageDelivery",
                "while (currentRead == null && !waiting.isEmpty())",
                "while (!waiting.isEmpty())"),
        of("parts-outlive-their-key", Focus.BUSY_REDIS, "a deleted key leaves its parts behind")
            .edit(
                "PartStore",
                "records.replace(KeyCodec.garbage(slot, id), null, garbageDueNow(0));",
                ""),
        of("parts-lost-in-move", Focus.MOVING_REDIS, "the new owner of a slot lacks its parts")
            .edit(
                "MoveExecutor",
                "state.acquireSlots(",
                """
                var none = new dev.flotilla.kv.record.DataRecord.PartsId(0, 0);
                for (int slot : incoming.slots().stream().toArray()) {
                  List<byte[]> parts = new java.util.ArrayList<>();
                  state.scanWithinPrefix(
                      KeyCodec.part(slot, none, 0),
                      KeyCodec.garbage(slot, none),
                      (key, value) -> parts.add(key));
                  parts.forEach(key -> replace(key, state.get(key), null));
                }
                state.acquireSlots(
                """),
        of("parts-lost-in-restore", Focus.CUT_REDIS, "a restore leaves out the parts")
            .edit(
                "KvRestore",
                "RecordValue value = kind.restore(",
                "if (kind == RecordKind.PART) { return; } RecordValue value = kind.restore("));
  }

  private static Mutant of(String name, Focus focus, String what) {
    return Mutant.of(name, "the Redis port", what).in(focus).within(10);
  }
}
