// BullMQ's producers at one port and its workers at another, and a second queue the other way round. Arguments: PORT PORT.
// It prints a line for each completed job. When its input ends it adds no more jobs, and waits until each acknowledged one
// is stored as completed, with its result.
const assert = require('node:assert/strict');
const { setTimeout: sleep } = require('node:timers/promises');
const { Queue, Worker } = require('bullmq');

const [first, second] = process.argv.slice(2);
const BACKLOG = 50;
let producing = true;

const at = (port) => ({ connection: { host: '127.0.0.1', port: Number(port), retryStrategy: () => 200 } });
const report = (error) => error.code === 'ECONNREFUSED' || console.log(`error ${error.message}`);

async function run(name, producerPort, workerPort) {
  const acknowledged = new Map();
  const started = new Set();
  const queue = new Queue(name, at(producerPort)).on('error', report);
  // A job whose reply was lost with a balancer is active without a worker, until its lock ends.
  const options = { ...at(workerPort), concurrency: 4, lockDuration: 5000, stalledInterval: 2000, maxStalledCount: 1000 };
  const worker = new Worker(name, async (job) => (started.add(job.id), 2 * job.data.number), options)
    .on('error', report)
    .on('completed', () => console.log(`completed ${name}`));

  let next = 0;
  async function produce() {
    while (producing) {
      if (acknowledged.size - started.size < BACKLOG) {
        const number = next++;
        await queue.add('double', { number }).then((job) => acknowledged.set(number, job.id), report);
      }
      await sleep(20);
    }
  }
  await Promise.all([produce(), produce()]);

  for (const [number, id] of acknowledged) {
    let state;
    while ((state = await queue.getJobState(id)) !== 'completed') {
      assert.match(state, /waiting|active/, `job ${id} of ${name}`);
      await sleep(100);
    }
    assert.equal((await queue.getJob(id)).returnvalue, 2 * number, `job ${id} of ${name}`);
  }
  await worker.close();
  await queue.close();
  console.log(`${name}: all ${acknowledged.size} acknowledged jobs are completed`);
}

process.stdin.on('end', () => (producing = false)).resume();
Promise.all([run('there', first, second), run('back', second, first)]).then(() => process.exit(0));
