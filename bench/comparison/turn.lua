-- One turn of wrk, with one thread. turn.py passes the arguments and reads the last line of the output.
--
-- At the end of its duration wrk drops the requests in flight. They would be missing from the rate, and would load the
-- machine in the next store's turn. So delay() parks each connection when the turn is over, and reports the last.
--
-- wrk calls delay() when a connection is open. The turn begins a little after the first call, so that it does not
-- include the TLS handshakes of the other connections.

local ffi = require("ffi")
ffi.cdef([[
  typedef struct { long seconds; long nanoseconds; } moment;
  int clock_gettime(int clock, moment *result);
]])
local CLOCK_MONOTONIC = 1
local PARKED_MS = 86400000
local STAMP_INTERVAL = 65536
local LONGEST_CHECKED_ANSWER = 524288

local moment = ffi.new("moment")
local function now()
  ffi.C.clock_gettime(CLOCK_MONOTONIC, moment)
  return tonumber(moment.seconds) + tonumber(moment.nanoseconds) / 1e9
end

local requests, upload = {}, nil
local connections, seconds, limit, payload, answer_bytes, handshake_seconds, is_range
local began, cpu_at_begin
local admitted, parked = 0, 0
-- Global, because done() reads them from another Lua state.
sent, elapsed, cpu, wrong, first_wrong = 0, 0, 0, 0, ""

local function check(status, _, body)
  if status < 200 or status > 299 or #body < answer_bytes or is_range and (status ~= 206 or #body > answer_bytes) then
    wrong = wrong + 1
    if wrong == 1 then
      first_wrong = ("HTTP %d with %d bytes: %s"):format(status, #body, (body:sub(1, 300):gsub("[^ -~]", " ")))
    end
  end
end

function init(arguments)
  connections, seconds, limit = tonumber(arguments[2]), tonumber(arguments[3]), tonumber(arguments[4])
  payload, answer_bytes, handshake_seconds = tonumber(arguments[5]), tonumber(arguments[6]), tonumber(arguments[7])
  for text in assert(io.open(arguments[1], "rb")):read("*a"):gmatch("%Z+") do
    requests[#requests + 1] = text
  end
  is_range = requests[1]:find("\r\nRange: ", 1, true)
  if payload > 0 then
    upload = requests[1] .. assert(io.open("/dev/urandom", "rb")):read(payload)
  end
  -- With this function wrk copies each answer twice. For long ones turn.py checks the sum of their lengths instead.
  if answer_bytes <= LONGEST_CHECKED_ANSWER then
    response = check
  end
end

-- wrk calls this before each request of a connection.
function delay()
  began = began or now() + handshake_seconds
  local since = now() - began
  if admitted < limit and since < seconds then
    admitted = admitted + 1
    return math.max(0, math.ceil(-1000 * since))
  end
  parked = parked + 1
  if parked == connections then
    elapsed, cpu = since, os.clock() - (cpu_at_begin or 0)
    print("over")
    io.stdout:flush()
  end
  return PARKED_MS
end

function request()
  local text = requests[sent % #requests + 1]
  -- wrk asks for one request before the turn, only to parse it.
  if began then
    cpu_at_begin = cpu_at_begin or os.clock()
    sent = sent + 1
  end
  if payload == 0 then
    return text
  end
  -- A new string of 32 MiB would cost as much CPU as some stores need for it, so this one is changed in place.
  assert(#text + payload == #upload, "the heads of all uploads must have one length")
  local bytes = ffi.cast("char *", upload)
  ffi.copy(bytes, text, #text)
  -- Garage stores equal blocks once, so each block gets the number of its request.
  for offset = 0, payload - 8, STAMP_INTERVAL do
    ffi.cast("double *", bytes + #text + offset)[0] = sent
  end
  return upload
end

local thread

function setup(only_thread)
  thread = only_thread
end

function done(summary, latency)
  local errors = summary.errors
  print(table.concat({
    thread:get("sent"), summary.requests, summary.bytes, math.max(errors.status, thread:get("wrong")),
    errors.connect + errors.read + errors.write + errors.timeout,
    thread:get("elapsed"), thread:get("cpu"), latency:percentile(99), thread:get("first_wrong"),
  }, "\t"))
end
