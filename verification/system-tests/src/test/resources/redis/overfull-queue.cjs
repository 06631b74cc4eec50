// Adds plain, prioritized, delayed and failing BullMQ jobs to database 4, or works them off and keeps their results.
// Arguments: PORT (fill | drain).
const assert = require('node:assert/strict');
const { Queue, Worker } = require('bullmq');

const connection = { host: '127.0.0.1', port: Number(process.argv[2]), db: 4 };
const KINDS = [
  ['plain', {}],
  ['removed', { removeOnComplete: true }],
  ['prioritized', { priority: 5 }],
  ['delayed', { delay: 1 }],
  ['flaky', { attempts: 2, backoff: 1 }],
  ['broken', { attempts: 5, priority: 9 }],
];
const JOBS = Array(10).fill(KINDS).flat().map(([name, opts]) => ({ name, data: {}, opts }));

async function work(job) {
  if (job.name === 'broken' || (job.name === 'flaky' && job.attemptsMade === 0)) {
    throw new Error('the job has failed');
  }
  return 'result'.repeat(500);
}

async function drain() {
  let completed = 0;
  let failed = 0;
  // A worker that dies with a job. Only the check for stalled jobs brings that job back.
  assert.ok(await new Worker('mail', null, { connection, lockDuration: 1 }).getNextJob('token'));
  await new Promise((resolve) => {
    const check = () => completed + failed === JOBS.length && resolve();
    new Worker('mail', work, { connection, concurrency: 4, stalledInterval: 100 })
      .on('error', assert.ifError)
      .on('completed', () => {
        completed++;
        check();
      })
      .on('failed', (job) => {
        failed += job.attemptsMade === job.opts.attempts ? 1 : 0;
        check();
      });
  });
  console.log(`completed ${completed}, failed ${failed}`);
}

const done = process.argv[3] === 'fill' ? new Queue('mail', { connection }).addBulk(JOBS) : drain();
done.then(() => process.exit(0));
