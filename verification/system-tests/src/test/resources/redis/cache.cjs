// The client-side cache of node-redis. Arguments: the ports of the reader and of the writer.
const { setImmediate: nextTurn } = require('node:timers/promises');
const { createClient, BasicClientSideCache } = require('redis');

async function until(condition) {
  const deadline = Date.now() + 30_000;
  while (Date.now() < deadline) {
    if (await condition()) {
      return true;
    }
    await nextTurn();
  }
  return false;
}

async function main() {
  const socket = (argument) => ({ host: '127.0.0.1', port: Number(process.argv[argument]) });
  const cache = new BasicClientSideCache();
  const reader = await createClient({ socket: socket(2), RESP: 3, clientSideCache: cache }).connect();
  const writer = await createClient({ socket: socket(3) }).connect();
  const string = () => reader.get('js');
  const field = () => reader.hGet('js:hash', 'f');

  for (const [read, change] of [
    [string, () => writer.set('js', '1')],
    [string, () => writer.append('js', '2')],
    [string, () => writer.pExpire('js', 1)],
    [field, () => writer.hSet('js:hash', 'f', 'a')],
    [field, () => writer.multi().hSet('js:hash', 'f', 'b').set('js', '3').exec()],
    [field, () => writer.flushAll()],
  ]) {
    const before = await read();
    const hits = cache.stats().hitCount;
    const cached = await until(async () => (await read()) === before && cache.stats().hitCount > hits);
    await change();
    await until(async () => (await read()) !== before);
    console.log(`${cached ? 'cached' : 'not cached'}, then ${await read()}`);
  }
  reader.destroy();
  writer.destroy();
}

main();
