// ioredis with TLS and a token that may use the keys shop:*. Arguments: PORT CA_FILE TOKEN.
const { readFileSync } = require('node:fs');
const Redis = require('ioredis');

const [port, ca, token] = process.argv.slice(2);

// A refused login ends the connection, and only the event has the reason.
async function show(what, login, call) {
  const redis = new Redis({ host: 'localhost', port, tls: { ca: readFileSync(ca) }, retryStrategy: null, ...login });
  const refused = new Promise((_, reject) => redis.on('error', reject));
  console.log(`${what}: ${await Promise.race([refused, call(redis)]).catch((error) => error.message)}`);
  redis.disconnect();
}

async function main() {
  const shop = { password: token };
  await show('set', shop, (redis) => redis.set('shop:js', 20, 'EX', 600));
  await show('multi', shop, async (redis) => JSON.stringify(await redis.multi().incrby('shop:js', 20).exec()));
  await show('script', shop, (redis) => {
    redis.defineCommand('addTwo', { numberOfKeys: 1, lua: "return redis.call('incrby', KEYS[1], 2)" });
    return redis.addTwo('shop:js');
  });
  await show('named user', { username: 'ann', password: token }, (redis) => redis.get('shop:js'));
  await show('other key', shop, (redis) => redis.get('bank:1'));
  await show('wrong token', { password: `${token}x` }, (redis) => redis.get('shop:js'));
  await show('no token', {}, (redis) => redis.get('shop:js'));
}

main();
