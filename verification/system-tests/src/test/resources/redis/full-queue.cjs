// Adds BullMQ's jobs until one is refused, and then lets a worker drain the queue while the producer keeps trying.
// Argument: PORT.
const assert = require('node:assert/strict');
const { once } = require('node:events');
const { Queue, Worker } = require('bullmq');

const connection = { host: '127.0.0.1', port: Number(process.argv[2]) };
const OOM = /^OOM command not allowed when the quota on 'redis\/0\/bull:' is full/;

async function main() {
  // With so few events kept, each job trims their stream.
  const queue = new Queue('mail', { connection, streams: { events: { maxLen: 10 } } });
  const pending = new Set();
  async function add() {
    try {
      pending.add((await queue.add('send', { text: 'x'.repeat(2000) }, { removeOnComplete: true })).id);
      return true;
    } catch (error) {
      assert.match(error.message, OOM);
      return false;
    }
  }

  while (await add());
  const waiting = pending.size;
  for (let i = 0; i < 200; i++) {
    assert.equal(await add(), false, 'a full queue has taken a job');
  }
  assert.equal(await queue.getWaitingCount(), waiting);
  console.log('refused');

  // The check for stalled jobs adds a key, and is repeated when it fails.
  const worker = new Worker('mail', async () => 'sent', { connection, concurrency: 8 })
    .on('error', (error) => assert.match(error.message, OOM))
    .on('completed', (job) => pending.delete(job.id));
  while (pending.size > 0) {
    await once(worker, 'completed').catch((error) => assert.match(error.message, OOM));
  }
  await worker.close();
  console.log('drained');

  while (!(await add()));
  console.log('accepted');
  await queue.close();
}

main().then(() => process.exit(0));
