const kv = (process.argv[2] ?? "http://127.0.0.1:8080") + "/v1/kv";

// Log in.
await fetch(`${kv}/session/c3b8?ttl=30m`, { method: "PUT", body: "alice" });

// With each request of the user: read the session and let it live for another 30 minutes.
const session = await fetch(`${kv}/session/c3b8?touch=30m&include=value`, { method: "POST" });
console.log(session.ok ? await session.text() : "please log in");

await fetch(`${kv}/session/c3b8`, { method: "DELETE" }); // log out
