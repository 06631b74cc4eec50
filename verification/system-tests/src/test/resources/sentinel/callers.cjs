// See SentinelClients.java. The argument is a library, or "writer" for an ioredis that only writes, and more often.
const { setTimeout: sleep } = require("node:timers/promises");
const Redis = require("ioredis");
const connection = require("./ioredis-settings.cjs");

const report = (library, event, mark) => console.log(library, event, mark, String(Date.now()));
const logError = (library) => (error) => console.error(Date.now(), library, String(error));
const ioredis = () => new Redis(connection).on("error", logError("ioredis"));

async function repeat(library, millis, step) {
  for (;;) {
    await step(String(Date.now())).catch(logError(library));
    await sleep(millis);
  }
}

function runWriter() {
  const client = ioredis();
  repeat("ioredis", 10, async (mark) => {
    await client.sadd("written:ioredis", mark);
    report("ioredis", "wrote", mark);
  });
}

function runIoredis() {
  const [client, subscriber, worker] = [ioredis(), ioredis(), ioredis()];
  subscriber.on("message", (_, mark) => report("ioredis", "heard", mark)).subscribe("ioredis");
  repeat("ioredis", 50, async () => {
    const job = await worker.blpop("jobs:ioredis", 2);
    if (job) report("ioredis", "took", job[1]);
  });
  repeat("ioredis", 500, async (mark) => {
    await client.sadd("written:ioredis", mark);
    report("ioredis", "wrote", mark);
    await client.publish("ioredis", mark);
    await client.rpush("jobs:ioredis", mark);
  });
}

function runBullMq() {
  const { Queue, Worker } = require("bullmq");
  const queue = new Queue("jobs", { connection }).on("error", logError("bullmq"));
  new Worker("jobs", async (job) => report("bullmq", "took", job.name), { connection }).on("error", logError("bullmq"));
  repeat("bullmq", 1000, async (mark) => {
    await queue.add(mark, {}, { jobId: `mark${mark}` });
    report("bullmq", "wrote", mark);
  });
}

async function runNodeRedis() {
  const connect = () =>
    require("redis").createSentinel(require("./node-redis-settings.cjs")).on("error", logError("node-redis")).connect();
  const [client, worker] = [await connect(), await connect()];
  await client.subscribe("node-redis", (mark) => report("node-redis", "heard", mark));
  repeat("node-redis", 50, async () => {
    const job = await worker.blPop("jobs:node-redis", 2);
    if (job) report("node-redis", "took", job.element);
  });
  repeat("node-redis", 500, async (mark) => {
    await client.sAdd("written:node-redis", mark);
    report("node-redis", "wrote", mark);
    await client.publish("node-redis", mark);
    await client.rPush("jobs:node-redis", mark);
  });
}

({ writer: runWriter, ioredis: runIoredis, bullmq: runBullMq, "node-redis": runNodeRedis })[process.argv[2]]();
