-- Lists the jobs that are not done, and that no queue or registry of RQ holds.
local started = table.concat(redis.call("ZRANGE", "rq:wip:default", 0, -1), " ")
local forgotten = {}
for _, key in ipairs(redis.call("KEYS", "rq:job:*")) do
    local id = key:sub(#"rq:job:" + 1)
    local held = redis.call("SISMEMBER", "done", id) == 1
        or redis.call("LPOS", "rq:queue:default", id)
        or redis.call("LPOS", "rq:queue:default:intermediate", id)
        or redis.call("ZSCORE", "rq:scheduled:default", id)
        or redis.call("ZSCORE", "rq:failed:default", id)
        or (" " .. started):find(" " .. id .. ":", 1, true)
    if not held then
        table.insert(forgotten, "job " .. id .. " is " .. tostring(redis.call("HGET", key, "status")))
    end
end
return forgotten
