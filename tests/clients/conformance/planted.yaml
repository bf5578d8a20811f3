# The bugs that `make test SUITE=planted PART=clients` plants, one at a time, in a copy of each
# client. Each replaces a text that occurs once in its file, and the case of its kind must then
# fail.

cases:
  a lost return: a slot that is given back reaches the node
  a wrong age of a grant: a grant that was too old at the node is requested again
  a wrong age of a request: waiting requests move to the next node, oldest first
  reordering after a reconnect: waiting requests move to the next node, oldest first
  a leaked header: >-
    a reading has only the date, the age and the headers about limits, named in lower case

rust:
  a lost return:
    file: src/core/client/remote/slot.rs
    text: self.send(Command::GiveBack { session, id, token });
    with: drop(Command::GiveBack { session, id, token });
  a wrong age of a grant:
    file: src/core/client/remote/messages.rs
    text: Timestamp::from_nanos(stamp).saturating_sub(age)
    with: Timestamp::from_nanos(stamp) + age
  a wrong age of a request:
    file: src/core/client/remote/messages.rs
    text: .then(|| to_duration(waited))
    with: .then(|| to_duration(waited / 100))
  reordering after a reconnect:
    file: src/core/client/remote/waiting.rs
    text: "|waiting| (waiting.queued_at, waiting.number)"
    with: "|waiting| std::cmp::Reverse(waiting.number)"

python:
  a lost return:
    file: turnstile/_sessions/slot.py
    text: self._session.give_back(self._held)
    with: pass
  a wrong age of a grant:
    file: turnstile/_wire/messages.py
    text: message.stamp_nanos - _duration_nanos(message.age)
    with: message.stamp_nanos + _duration_nanos(message.age)
  a wrong age of a request:
    file: turnstile/_wire/pending.py
    text: to_duration(now - self.queued_at)
    with: to_duration((now - self.queued_at) // 100)
  reordering after a reconnect:
    file: turnstile/_sessions/protocol.py
    text: "pending.message.niceness, pending.queued_at"
    with: "pending.message.niceness, -pending.queued_at"
  a leaked header:
    file: turnstile/_wire/report.py
    text: name in ("date", "age")
    with: name.endswith(("date", "age"))

# The built package has the statements of the source.
typescript:
  a lost return:
    file: dist/session/held_permits.js
    text: this.#sendGiveBack(permit.id);
    with: ""
  a wrong age of a grant:
    file: dist/session/grant.js
    text: stampNanos - age
    with: stampNanos + age
  a wrong age of a request:
    file: dist/session/session_codec.js
    text: now - queuedAt
    with: (now - queuedAt) / 100n
  reordering after a reconnect:
    file: dist/session/session_client.js
    text: .sort(pending_acquire_js_1.byTurn)
    with: .sort(pending_acquire_js_1.byTurn).reverse()
