/**
 * Schedules {@linkplain dev.flotilla.redis.job.Job jobs}: decides which of them form a batch, and
 * when that batch is {@linkplain dev.flotilla.redis.batch executed}.
 *
 * <p>{@code Lanes} puts jobs that share a key or a connection into the same queue, a {@code Lane},
 * so that they do not conflict and a pipeline keeps its order. {@code LaneScheduler} takes a {@code
 * LaneBatch} from each idle lane, and starts it once it is admitted. If a batch takes too long, its
 * lane proceeds with the jobs that do not depend on it. Pipelines of unconditional writes that
 * cannot share a commit move to one <i>common</i> lane instead, and so become one batch.
 *
 * <p>An HSET, for example, takes these steps. Only its connection loop touches a connection.
 *
 * <ol>
 *   <li>The connection loop parses and queues the command ({@code CommandReader}, {@code
 *       RedisSession}).
 *   <li>It admits the command, and sends it to the engine loop as a job ({@code
 *       CommandDispatcher}).
 *   <li>The job joins the next batch of its lane.
 *   <li>The batch reads its keys, and runs on copies of them ({@code BatchReader}, {@code
 *       BatchRun}, {@code HashCommands}).
 *   <li>Its writes and checks are committed ({@code Committer}).
 *   <li>The connection loop sends the reply after all earlier ones ({@code ReplyWriter}).
 * </ol>
 *
 * <p>A single SET or INCR usually bypasses the lanes ({@code DirectSets}). A {@link
 * dev.flotilla.redis.batch.LargeJob} leaves its lane, and waits in the {@code LargeJobQueue}.
 *
 * <p>Unless documented otherwise, all classes are confined to the {@linkplain
 * dev.flotilla.redis.engine engine loop}.
 */
@NullMarked
package dev.flotilla.redis.lane;

import org.jspecify.annotations.NullMarked;
