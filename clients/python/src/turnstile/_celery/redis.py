"""Stores deferred Celery tasks in the broker's Redis until the tasks are due.

The sorted set ``turnstile.deferred`` has the due times, by the clock of Redis. The messages are
stored among kombu's unacknowledged messages, dated so that any worker restores a message that is a
minute overdue. So tasks return even if no worker has this module.

Promises: a message is either stored or queued, because each move is one atomic script.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from kombu.utils import json

from .broker import CannotKeep, Refused, UnknownKombu

REMEDY = (
    "Allow the broker's user to run scripts, and to use the key turnstile.deferred and the "
    "channels turnstile.deferred.*, each after the global_keyprefix."
)

_PRIVATE_METHODS = (
    "_get_message_priority",
    "_get_pool",
    "_inplace_augment_message",
    "_lookup",
    "_q_for_pri",
)
"""The methods of kombu's channel that have no public counterpart."""

_NAME = "turnstile.deferred"
_OVERDUE_SECONDS = 60
"""Covers the difference between the clocks of Redis and of a worker that restores messages."""

# A queue of kombu is a list for each priority, whose head is on the right. A kept message begins
# with its time in microseconds. Its id is not its delivery tag, under which a worker will file it.
_COMMON = """
local times, unacked, index = KEYS[1], KEYS[2], KEYS[3]
local topic, restore_offset = ARGV[1], tonumber(ARGV[2])
local clock = redis.call('TIME')
local now = clock[1] * 1e6 + clock[2]
local BATCH = 200

local function due_of(message)
  return message and string.match(message, '^{"turnstile_due": ?(%d+),')
end

-- The message is written last, so an error leaves nothing that could be delivered.
local function keep(message, list, quoted_queue)
  local due, id = due_of(message), redis.sha1hex(message) .. ':' .. #message .. ':' .. list
  redis.call('ZADD', times, due, id)
  redis.call('ZADD', index, math.max(math.floor(due / 1e6 + restore_offset), 1), id)
  redis.call('HSET', unacked, id, '[' .. message .. ', "", ' .. quoted_queue .. ']')
end

-- Returns nothing if kombu has restored the message. It leaves one to kombu whose list is unusable.
local function take(id)
  local length, list = string.match(id, '^%x+:(%d+):(.*)$')
  redis.call('ZREM', times, id)
  if not list or type(redis.pcall('LLEN', list)) ~= 'number' then return end
  local entry = redis.call('HGET', unacked, id)
  redis.call('ZREM', index, id)
  redis.call('HDEL', unacked, id)
  return entry and string.sub(entry, 2, length + 1), list
end

local function first_due()
  return tonumber(redis.call('ZRANGE', times, 0, 0, 'WITHSCORES')[2])
end
"""

_KEEP = """
local due, list = now + ARGV[3] * 1e6, ARGV[5]
-- Fails where a script may not use the list, as the one that moves the message must.
redis.call('LLEN', list)
if due < (first_due() or math.huge) then redis.call('PUBLISH', topic, '') end
keep(string.format('{"turnstile_due":%.0f,', due) .. string.sub(ARGV[4], 2), list, ARGV[6])
"""

# Due tasks go ahead of new ones, which would make them miss their turn, but behind those that were
# due before. If too many are there, the workers are too slow, and new tasks must not starve.
# A few tasks that return again and again can keep the workers busy too. So due tasks are numbered
# for as long as some are queued, and after the first AHEAD every tenth number goes to a new task.
_MOVE_DUE = """
local AHEAD, NEW_TASK_EVERY = 200, 10
local NUMBERED = '^{"turnstile_due": ?%d+, ?"turnstile_number": ?(%d+),'

local function last_number(head)
  return tonumber(string.match(head[#head] or '', NUMBERED)) or 0
end

local function append(head, message)
  local due = tonumber(due_of(message)) or now
  local fields = '{"turnstile_due":%.0f,"turnstile_number":%.0f,'
  local plain = message:gsub(NUMBERED, '{'):gsub('^{"turnstile_due": ?%d+,', '{')
  table.insert(head, (plain:gsub('^{', fields:format(due, last_number(head) + 1))))
end

local arrivals = {}
local limit = string.format('%.0f', now)
for _, id in ipairs(redis.call('ZRANGEBYSCORE', times, '-inf', limit, 'LIMIT', 0, BATCH)) do
  local message, list = take(id)
  if message then
    arrivals[list] = arrivals[list] or {}
    table.insert(arrivals[list], message)
  end
end
for list, messages in pairs(arrivals) do
  local head = {}
  local is_full = due_of(redis.call('LINDEX', list, -1))
    and due_of(redis.call('LINDEX', list, -AHEAD))
  while not is_full and #head < AHEAD and due_of(redis.call('LINDEX', list, -1)) do
    table.insert(head, redis.call('RPOP', list))
  end
  for _, message in ipairs(messages) do
    if is_full then
      redis.call('LPUSH', list, message)
    else
      local count = last_number(head)
      local new_task = count >= AHEAD and count % NEW_TASK_EVERY == 0 and redis.call('RPOP', list)
      if new_task then append(head, new_task) end
      append(head, message)
    end
  end
  for position = #head, 1, -1 do redis.call('RPUSH', list, head[position]) end
end
local due = first_due()
return due and math.max(due - now, 0)
"""

_RELEASE = """
if redis.call('PUBLISH', topic, '') > 0 then return false end
local ids = redis.call('ZREVRANGE', times, 0, BATCH - 1)
for _, id in ipairs(ids) do
  local message, list = take(id)
  if message then redis.call('RPUSH', list, message) end
end
return #ids == BATCH
"""

_RECLAIM = """
local list = ARGV[3]
redis.call('PUBLISH', topic, '')
for _ = 1, BATCH do
  local message = redis.call('LINDEX', list, -1)
  if not due_of(message) then return false end
  keep(message, list, ARGV[4])
  redis.call('RPOP', list)
end
return true
"""


@contextmanager
def private_methods(channel: Any) -> Iterator[None]:
    """Surrounds each use of them. Unless all exist, a task could be kept and never be moved."""
    try:
        for name in _PRIVATE_METHODS:
            getattr(channel, name)
        yield
    except (AttributeError, TypeError) as error:
        raise UnknownKombu(f"this version of kombu is not known: {error}") from error


def keep(channel: Any, message: Any, exchange: str, routing_key: str, delay: float) -> None:
    """Publishes a message on a channel of kombu so that it arrives after ``delay`` seconds."""
    if exchange and channel.typeof(exchange).type == "fanout":
        raise CannotKeep("a broadcast has no queue in Redis")
    with private_methods(channel):
        channel._inplace_augment_message(message, exchange, routing_key)
        tasks = KeptTasks(channel, channel.client)
        priority = channel._get_message_priority(message, reverse=False)
        for queue in channel._lookup(exchange, routing_key):
            tasks.add(message, queue, priority, delay)


class KeptTasks:
    """The deferred tasks in the Redis of a channel. Each method can raise ``Refused``."""

    def __init__(self, channel: Any, client: Any) -> None:
        self._channel, self._client = channel, client
        prefix = channel.global_keyprefix
        self._keys = [
            prefix + key for key in (_NAME, channel.unacked_key, channel.unacked_index_key)
        ]
        # All databases of a server share their topics.
        self.topic = f"{prefix}{_NAME}.{client.connection_pool.connection_kwargs.get('db', 0)}"
        """Tells the workers that another task is now the first to be due."""

    def add(self, message: Any, queue: str, priority: int, delay: float) -> None:
        """Keeps a message of kombu for ``delay`` seconds."""
        self._run(_KEEP, delay, _to_json(message), self._list(queue, priority), _to_json(queue))

    def move_due(self) -> float | None:
        """Moves some due tasks to their queues. Returns the seconds until the next one is due."""
        microseconds = self._run(_MOVE_DUE)
        return None if microseconds is None else float(microseconds) / 1e6

    def release(self) -> None:
        """Moves all tasks to the heads of their queues, unless a worker listens to the topic."""
        while self._run(_RELEASE):
            pass

    def reclaim(self, queue: str) -> None:
        """Undoes :meth:`release` for a queue."""
        for priority in self._channel.priority_steps:
            while self._run(_RECLAIM, self._list(queue, priority), _to_json(queue)):
                pass

    def _list(self, queue: str, priority: int) -> str:
        return f"{self._channel.global_keyprefix}{self._channel._q_for_pri(queue, priority)}"

    def _run(self, script: str, *arguments: object) -> Any:
        offset = _OVERDUE_SECONDS - self._channel.visibility_timeout
        try:
            # Not EVALSHA, to whose first key alone kombu's client would add the prefix.
            return self._client.eval(
                _COMMON + script, len(self._keys), *self._keys, self.topic, offset, *arguments
            )
        except self._channel.ResponseError as error:
            raise Refused(str(error)) from error


def _to_json(value: object) -> str:
    return str(json.dumps(value))  # type: ignore[no-untyped-call]
