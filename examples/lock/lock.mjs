const url = (process.argv[2] ?? "http://127.0.0.1:8080") + "/v1/kv/lock/nightly";

async function lock(method, parameters, headers) {
  const answer = await fetch(url + parameters, { method, headers });
  if (!answer.ok) throw new Error(answer.status === 412 ? "another process has the lock" : await answer.text());
  return answer.headers.get("ETag");
}

// Only one process creates the key. Its revision, in the ETag, is the fencing token.
const token = await lock("PUT", "?ttl=10s", { "If-None-Match": "*" });

await lock("POST", "?touch=10s", { "If-Match": token }); // every few seconds; an error says that it is lost
console.log("written: the report"); // send the token with the write: the receiver refuses smaller ones
await lock("DELETE", "", { "If-Match": token });
