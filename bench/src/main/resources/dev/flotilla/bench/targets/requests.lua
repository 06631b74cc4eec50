-- Requests for wrk: form posts to Flotilla, or JSON to etcd, for random keys.
-- Arguments: form|json, writes|reads|checked-reads, keys, bytes of a value, seed.
local ALPHABET = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/"
local POOL = 262144
local thread

local function letter(number)
  return ALPHABET:sub(number + 1, number + 1)
end

-- Of one to three bytes.
local function base64(text)
  local a, b, c = text:byte(1, 3)
  local bits, letters = a * 65536 + (b or 0) * 256 + (c or 0), ""
  for i = 0, 3 do
    letters = letters .. (i <= #text and letter(math.floor(bits / 64 ^ (3 - i)) % 64) or "=")
  end
  return letters
end

-- Returns a function that cuts random letters and digits out of a pool.
local function random_text(length)
  local letters = {}
  for i = 1, POOL + length do
    letters[i] = letter(math.random(0, 61))
  end
  local pool = table.concat(letters)
  return function()
    local from = math.random(POOL)
    return pool:sub(from, from + length - 1)
  end
end

-- In both protocols a value begins with its key's number, which the drivers in Java check when they read it.
local function form_body(writes, bytes)
  local text = writes and random_text(bytes - 8)
  return function(number)
    if writes then
      return string.format("key=bench-%07d&request=SET|bench-%07d|%08d%s", number, number, number, text())
    end
    return string.format("key=bench-%07d&request=GET|bench-%07d|", number, number)
  end
end

local function json_body(writes, bytes)
  local prefix, three, one = base64("ben") .. base64("ch-"), {}, {}
  for number = 0, 999 do
    three[number], one[number % 10] = base64(string.format("%03d", number)), base64(tostring(number % 10))
  end
  local text = writes and random_text(4 * (math.floor(bytes / 3) - 3))
  local rest = bytes % 3 == 0 and "" or base64(string.rep("v", bytes % 3))
  return function(number)
    local key = prefix .. three[math.floor(number / 10000)] .. three[math.floor(number / 10) % 1000] .. one[number % 10]
    if not writes then
      return '{"key":"' .. key .. '"}'
    end
    -- Eight digits and a zero make three whole groups of base64.
    local tag = three[math.floor(number / 100000)] .. three[math.floor(number / 100) % 1000] .. three[number % 100 * 10]
    return '{"key":"' .. key .. '","value":"' .. tag .. text() .. rest .. '"}'
  end
end

function setup(only)
  thread = only
end

function init(arguments)
  local form, writes = arguments[1] == "form", arguments[2] == "writes"
  local keys, bytes = tonumber(arguments[3]), tonumber(arguments[4])
  math.randomseed(tonumber(arguments[5]))
  wrk.headers["Content-Type"] = form and "application/x-www-form-urlencoded" or "application/json"
  local body = (form and form_body or json_body)(writes, bytes)
  -- All bodies have the same length, so the head is made only once.
  local first = body(0)
  local path = form and "/request" or writes and "/v3/kv/put" or "/v3/kv/range"
  local head = wrk.format("POST", path, nil, first):sub(1, -#first - 1)
  function request()
    return head .. body(math.random(0, keys - 1))
  end

  -- An absent key has the status 200 too. Looking at the answers slows wrk down, so only warm-ups do it.
  absent = 0
  if arguments[2] == "checked-reads" then
    function response(status, _, answer)
      if status == 200 and not answer:find(form and '"1|' or '"value"', 1, true) then
        absent = absent + 1
      end
    end
  end
end

-- Successes, seconds, p50 and p99 in ms, failures, absent keys.
function done(summary, latency)
  local errors = summary.errors
  io.write(string.format("result %d %.3f %.3f %.3f %d %d\n", summary.requests - errors.status, summary.duration / 1e6,
    latency:percentile(50) / 1e3, latency:percentile(99) / 1e3,
    errors.status + errors.connect + errors.read + errors.write + errors.timeout, thread:get("absent")))
end
