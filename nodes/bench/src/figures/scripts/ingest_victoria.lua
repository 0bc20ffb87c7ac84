-- The same batches as lines of Influx's protocol, the fastest of those that it takes and that are made by hand.
repeating(10, function(batch)
  local lines = {}
  for n = 0, 999 do
    lines[#lines + 1] = string.format(
      'bench_%d,host=server%d value=%d.25', n % 10, math.floor(n / 10), (batch * 1000 + n) * 7919 % 1000)
  end
  return wrk.format("POST", "/write", {}, table.concat(lines, "\n"))
end)
