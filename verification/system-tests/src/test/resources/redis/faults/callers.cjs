// A subscriber and three writers with default settings; see FaultedLibraries.java. Arguments: PORT LIBRARY.
const { setTimeout: sleep } = require('node:timers/promises');

const [port, library] = process.argv.slice(2);
const url = `redis://default:${library}@127.0.0.1:${port}/1`;
const say = (...words) => console.log(library, ...words);

function ioredis(Redis) {
  const send = async (batch, pushes) => {
    pushes.forEach((push) => batch.rpush(...push));
    for (const [error] of await batch.exec()) {
      if (error) throw error;
    }
  };
  return {
    // It needs no listener for errors.
    connect: async () => new Redis(url),
    subscribe: (client) => client.on('message', (_, text) => say('heard', text)).subscribe('news'),
    lone: (client, [push]) => client.rpush(...push),
    pipeline: (client, pushes) => send(client.pipeline(), pushes),
    multi: (client, pushes) => send(client.multi(), pushes),
  };
}

function nodeRedis({ createClient }) {
  const batch = (client, pushes) => pushes.reduce((multi, push) => multi.rPush(...push), client.multi());
  return {
    // Without a listener, every closed connection ends the process.
    connect: () => createClient({ url }).on('error', (error) => console.error(error.message)).connect(),
    subscribe: (client) => client.subscribe('news', (text) => say('heard', text)),
    lone: (client, [push]) => client.rPush(...push),
    pipeline: (client, pushes) => batch(client, pushes).execAsPipeline(),
    multi: (client, pushes) => batch(client, pushes).exec(),
  };
}

const calls = {
  'ioredis-5': () => ioredis(require('ioredis5')),
  'ioredis-6': () => ioredis(require('ioredis')),
  'node-redis': () => nodeRedis(require('redis')),
}[library]();

async function write(kind, size) {
  const client = await calls.connect();
  for (let round = Date.now(); ; round++) {
    const pushes = Array.from({ length: size }, (_, i) => [`${library}:${kind}:${i % 20}`, `${round}.${i}`]);
    await calls[kind](client, pushes).then(
      () => say('done', kind, round, size),
      (error) => say('failed', kind, round, error.message));
    await sleep(200);
  }
}

calls.connect().then(calls.subscribe);
write('lone', 1);
write('pipeline', 40);
write('multi', 3);
