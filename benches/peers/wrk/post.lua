-- Has wrk send POSTs of 1 KB, and print a line that src/callers/wrk.rs reads.

local opening, closing = '{"text":"', '"}'
wrk.method = "POST"
wrk.headers["Content-Type"] = "application/json"
wrk.body = opening .. string.rep("x", 1024 - #opening - #closing) .. closing

-- With a function `response`, wrk would be slower than nginx, and so hide a part of the difference.
function done(summary, latency)
  local errors = summary.errors
  local broken = errors.connect + errors.read + errors.write + errors.timeout
  print(string.format("result %d %d %d %d %d",
    summary.requests, summary.duration, latency:percentile(50), errors.status, broken))
end
