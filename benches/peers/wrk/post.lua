-- Has wrk send POSTs of 1 KB, and print a line that src/callers/wrk.rs reads.

local opening, closing = '{"text":"', '"}'
wrk.method = "POST"
wrk.headers["Content-Type"] = "application/json"
wrk.body = opening .. string.rep("x", 1024 - #opening - #closing) .. closing

-- wrk's own count leaves out the statuses below 400. Only a global can be read from a thread.
refused = 0

function response(status)
  if status < 200 or status > 299 then
    refused = refused + 1
  end
end

local threads = {}

function setup(thread)
  table.insert(threads, thread)
end

function done(summary, latency)
  local all_refused = 0
  for _, thread in ipairs(threads) do
    all_refused = all_refused + thread:get("refused")
  end
  local errors = summary.errors
  local broken = errors.connect + errors.read + errors.write + errors.timeout
  print(string.format("result %d %d %d %d %d",
    summary.requests, summary.duration, latency:percentile(50), all_refused, broken))
end
