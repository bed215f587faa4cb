-- Takes the method and the body as arguments, and prints the results as CSV.

function init(args)
  wrk.method = args[1]
  wrk.body = args[2]
end

function done(summary, latency)
  local errors = 0
  for _, count in pairs(summary.errors) do
    errors = errors + count
  end

  local p50 = latency:percentile(50) / 1e3
  local p99 = latency:percentile(99) / 1e3
  print("requests,errors,seconds,p50_ms,p99_ms")
  print(table.concat({ summary.requests, errors, summary.duration / 1e6, p50, p99 }, ","))
end
