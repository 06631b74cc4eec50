import { randomUUID } from "node:crypto";
import { setTimeout as pause } from "node:timers/promises";

const kv = (process.argv[2] ?? "http://127.0.0.1:8080") + "/v1/kv";
const clientId = randomUUID();
let lastNumber = 0;

// Every attempt has the same id and number, so the request takes effect once. After an error it may have taken effect.
async function send(method, path, { headers, body } = {}) {
  headers = { ...headers, "X-Client-Id": clientId, "X-Request-Seq": `${++lastNumber}` };
  for (let attempt = 1; ; attempt++) {
    const answer = await fetch(kv + path, { method, headers, body, signal: AbortSignal.timeout(10_000) })
      .then(async (got) => ({ ok: got.ok, status: got.status, headers: got.headers, text: await got.text() }))
      .catch((error) => ({ status: 504, text: `${error}` }));
    if (answer.ok || answer.status === 404 || answer.status === 412) return answer;
    if (attempt === 5 || (answer.status < 500 && answer.status !== 429)) throw new Error(answer.text);
    await pause(200 * attempt);
  }
}

// Three calls a minute. The first one starts the minute. HTTP 412: the sum would be more than max.
async function isAllowed(user) {
  return (await send("POST", `/calls/${encodeURIComponent(user)}?add=1&max=3&ttl=1m`)).ok;
}

for (let call = 1; call <= 4; call++) {
  console.log((await isAllowed("dave")) ? "allowed" : "too many calls");
}
