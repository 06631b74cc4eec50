// The client-side cache of node-redis, with a writer on another connection. Argument: PORT.
const { setImmediate: nextTurn } = require('node:timers/promises');
const { createClient, BasicClientSideCache } = require('redis');

async function main() {
  const socket = { host: '127.0.0.1', port: Number(process.argv[2]) };
  const cache = new BasicClientSideCache();
  const reader = await createClient({ socket, RESP: 3, clientSideCache: cache }).connect();
  const writer = await createClient({ socket }).connect();

  await reader.get('js');
  await reader.get('js');
  console.log(`hits: ${cache.stats().hitCount}`);
  for (const [value, change] of [
    ['1', () => writer.set('js', '1')],
    ['12', () => writer.append('js', '2')],
    [null, () => writer.pExpire('js', 1)],
  ]) {
    await change();
    const deadline = Date.now() + 30_000;
    while ((await reader.get('js')) !== value && Date.now() < deadline) {
      await nextTurn();
    }
    console.log(`value: ${await reader.get('js')}`);
  }
  reader.destroy();
  writer.destroy();
}

main();
