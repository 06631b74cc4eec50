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

async function lock(method, parameters, headers) {
  const answer = await send(method, "/lock/nightly" + parameters, { headers });
  if (!answer.ok) throw new Error("another process has the lock");
  return answer.headers.get("ETag");
}

// Only one process creates the key. Its revision, in the ETag, is the fencing token.
const token = await lock("PUT", "?ttl=10s", { "If-None-Match": "*" });

await lock("POST", "?touch=10s", { "If-Match": token }); // every few seconds; an error says that it is lost
console.log("written: the report"); // send the token with the write: the receiver refuses smaller ones
await lock("DELETE", "", { "If-Match": token });
