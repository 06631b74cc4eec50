package dev.flotilla.client;

/**
 * Does the work of a job. It runs outside any transaction, at least once for each job, and must end
 * when its thread is interrupted. Returning completes the job, and an exception fails the attempt.
 */
@FunctionalInterface
public interface JobHandler<T> {
  void handle(ClaimedJob<T> job) throws Exception;
}
