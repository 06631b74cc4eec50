// Usage: node jobs.mjs PORT[,PORT] [waitaof]
// Runs empty jobs through one queue on this machine. Each line of input is a turn: the seconds of lead-in and of
// measurement. The answer is a line with jobs, seconds, the median and the 99th percentile in ms, failures, and the
// jobs outside the measured time. The producers and the workers are each divided among the ports.
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { Queue, Worker } from 'bullmq';
import { Redis } from 'ioredis';

const PAIRS = 32; // of a producer and a worker
const MAX_UNFINISHED = 256;
const GRACE_SECONDS = 60;

const [portList, waitaof] = process.argv.slice(2);
const ports = portList.split(',').map(Number);
const optionsOf = (pair) => ({ connection: { host: '127.0.0.1', port: ports[pair % ports.length] }, prefix: 'bench' });
const each = (make) => Array.from({ length: PAIRS }, (_, pair) => make(optionsOf(pair)));
let waits = 0;

// BullMQ writes only by scripts.
if (waitaof) {
  const send = Redis.prototype.sendCommand;
  Redis.prototype.sendCommand = function (command, stream) {
    const reply = send.call(this, command, stream);
    if (!command.name.startsWith('eval')) return reply;
    waits++;
    return Promise.all([reply, this.call('waitaof', 1, 1, 0)]).then(([result]) => result);
  };
}

async function turn(leadIn, seconds) {
  const name = `jobs-${Date.now()}`;
  const waitsBefore = waits;
  const producersAsleep = [];
  let latencies = [];
  let [added, completed, failures, stopped] = [0, 0, 0, false];

  function fail(error) {
    if (failures++ === 0) console.error(error);
  }

  function complete(job) {
    completed++;
    latencies.push(performance.now() - job.data.since);
    producersAsleep.shift()?.();
  }

  async function produce(queue) {
    while (!stopped) {
      if (added - completed >= MAX_UNFINISHED) {
        await new Promise((wake) => producersAsleep.push(wake));
      } else {
        added++;
        await queue.add('job', { since: performance.now() }, { removeOnComplete: true }).catch((error) => {
          added--;
          fail(error);
        });
      }
    }
  }

  const queues = each((options) => new Queue(name, options).on('error', fail));
  const workers = each((options) => new Worker(name, async () => {}, options).on('error', fail).on('completed', complete));
  await Promise.all([...queues, ...workers].map((client) => client.waitUntilReady()));
  const producers = queues.map(produce);
  // A new connection first sends the whole text of each script.
  while (completed < MAX_UNFINISHED) await sleep(10);
  await sleep(leadIn * 1000);
  latencies = [];
  const start = performance.now();
  await sleep(seconds * 1000);
  while (latencies.length === 0) await sleep(10);
  const took = (performance.now() - start) / 1000;
  const sorted = latencies.toSorted((a, b) => a - b);

  stopped = true;
  producersAsleep.splice(0).forEach((wake) => wake());
  await Promise.all(producers);
  while (completed < added) await sleep(10);
  // Blocked workers would be a load on the turns of others.
  await Promise.all([...workers, ...queues].map((client) => client.close()));
  if (waitaof && waits - waitsBefore < 2 * completed) throw new Error('some scripts ran without WAITAOF');
  const percentile = (share) => sorted[Math.floor(share * sorted.length)];
  return [sorted.length, took, percentile(0.5), percentile(0.99), failures, completed - sorted.length];
}

for await (const line of createInterface({ input: process.stdin })) {
  const [leadIn, seconds] = line.split(' ').map(Number);
  const limit = setTimeout(() => {
    throw new Error('the jobs have not completed in time');
  }, (leadIn + seconds + GRACE_SECONDS) * 1000);
  console.log((await turn(leadIn, seconds)).join(' '));
  clearTimeout(limit);
}
