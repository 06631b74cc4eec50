-- Requests for wrk: form posts to Flotilla, or JSON to etcd. Arguments: form|json writes|reads
-- Writes go through 100,000 keys in order; reads take the first 2,000, so each finds its key.
local sent, keys, template = 0

function init(arguments)
  local writes = arguments[2] == "writes"
  local path, body
  if arguments[1] == "form" then
    wrk.headers["Content-Type"] = "application/x-www-form-urlencoded"
    path = "/request"
    body = "key=key@@@@@&request=" .. (writes and "SET|key@@@@@|" .. string.rep("v", 128) or "GET|key@@@@@|")
  else -- both are Base64; the value has 128 bytes too
    path = writes and "/v3/kv/put" or "/v3/kv/range"
    body = '{"key":"key@@@@@"' .. (writes and ',"value":"' .. string.rep("A", 171) .. '="}' or "}")
  end
  keys = writes and 100000 or 2000
  template = wrk.format("POST", path, nil, body)
end

function request()
  sent = sent + 1
  return (template:gsub("@@@@@", string.format("%05d", sent % keys)))
end

-- Successes a second, p99 in ms, failures.
function done(summary, latency)
  local errors = summary.errors
  io.write(string.format("%.0f\t%.1f\t%d\n", (summary.requests - errors.status) / summary.duration * 1e6,
    latency:percentile(99) / 1e3, errors.status + errors.connect + errors.read + errors.write + errors.timeout))
end
