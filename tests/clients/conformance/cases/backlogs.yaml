# More calls than a session has places. A bound of 20 gives 19 places, 18 of them for one lane, 8
# for held requests, and one ask. The round trip of `expect` needs a place too, which can displace a
# call.

- name: each acquire of a call states the same time at which the call was made
  needs: [backlogs]
  steps:
    - program: acquire a
    - {client: acquire a, made_at: true}
    - {time: passes, seconds: 0.3}
    - {node: granted a, age: 61, delivery: 60}
    - client: may give_back a
    - {client: acquire a, made_at: true}
    - node: become down
    - {client: acquire a, made_at: true, at: another node}

- name: the calls beyond the places of a lane are parked, and follow by age
  needs: [backlogs]
  max_requests: 20
  steps:
    - {program: acquire a1, connection: a}
    - client: acquire a1
    - expect: nothing
    - {program: acquire a2..21, connection: a}
    - {client: acquire a2..18, made_at: true}
    - expect: nothing
    - program: cancel a19
    - program: cancel a1..2
    - client: cancel a1..2
    - {client: acquire a20..21, made_at: true, waited: false}

- name: parked calls stay behind the others at the next node
  needs: [backlogs]
  max_requests: 20
  steps:
    - {program: acquire a1, connection: a}
    - client: acquire a1
    - expect: nothing
    - {program: acquire a2..20, connection: a}
    - client: acquire a2..18
    - node: become down
    - {client: acquire a1..18, at: another node, made_at: true}
    - program: cancel a1..2
    - client: cancel a1..2
    - {client: acquire a19..20, made_at: true}

- name: a parked call ends in time, and not as an outage
  needs: [backlogs, errors, tries, deadlines]
  max_requests: 10
  steps:
    - {program: acquire u1, connection: a}
    - client: acquire u1
    - expect: nothing
    - {program: acquire u2..9, connection: a}
    - client: acquire u2..9
    - {program: acquire asking, connection: a, niceness: 1}
    - {client: acquire asking, asks: true}
    - {program: try tried, connection: a, niceness: 2, fail_open: true}
    - {program: acquire bounded, connection: a, niceness: 2, max_wait: 0.2}
    - {program: acquire timed, connection: a, niceness: 2, timeout: 0.2}
    - result: skipped tried
    - {result: error bounded, reason: NOT_NOW}
    - {result: error timed, reason: DEADLINE_EXCEEDED}
    - program: cancel u1..2
    - client: cancel u1..2

- name: urgent calls displace the youngest calls of their connection, which return later
  needs: [backlogs]
  max_requests: 20
  steps:
    - {program: acquire a1, connection: a, niceness: 5}
    - client: acquire a1
    - expect: nothing
    - {program: acquire a2..18, connection: a, niceness: 5}
    - client: acquire a2..18
    - {program: acquire u1..4, connection: a}
    - client: acquire u1..4
    - client: cancel a16..18
    - program: cancel u1..4
    - client: cancel u1..4
    - {client: acquire a16..18, made_at: true, new_attempt: true, waited: false}

- name: connections share the places equally, whatever their niceness
  needs: [backlogs]
  max_requests: 20
  steps:
    - {program: acquire a1, connection: a}
    - client: acquire a1
    - expect: nothing
    - {program: acquire a2..18, connection: a}
    - client: acquire a2..18
    - {program: acquire b1..12, connection: b, niceness: 5}
    - client: acquire b1..9
    - client: cancel a11..18
    - client: may cancel a10
    - client: may acquire a10 b10

- name: a lane without a place asks, and asks again before its slot is expected
  needs: [backlogs, errors]
  max_requests: 20
  steps:
    - program: acquire a1
    - client: acquire a1
    - expect: nothing
    - program: acquire a2..19
    - client: acquire a2..19
    - program: acquire b
    - {client: acquire b, asks: true}
    - {node: throttled b, retry_after: 0.6}
    - {client: acquire b, asks: true, made_at: true}
    - {node: failed b, code: UNAVAILABLE, reason: OWNER_UNAVAILABLE}
    - {client: acquire b, asks: true, at: the same session}
    - program: cancel a1..2
    - client: cancel a1..2
    - node: granted b
    - result: granted b

- name: a less urgent lane asks if an urgent backlog has all places of its connection
  needs: [backlogs]
  max_requests: 10
  steps:
    - {program: acquire u1, connection: a}
    - client: acquire u1
    - expect: nothing
    - {program: acquire u2..9, connection: a}
    - client: acquire u2..9
    - {program: acquire a, niceness: 5}
    - {client: acquire a, asks: true}
    - program: cancel u1..2
    - client: cancel u1..2

- name: held requests leave the session when they keep too many places from parked calls
  needs: [backlogs]
  max_requests: 20
  steps:
    - {program: acquire a1, connection: a}
    - client: acquire a1
    - expect: nothing
    - {program: acquire a2..20, connection: a}
    - client: acquire a2..18
    - {node: granted a1..9, delivery: 60}
    - result: granted a1..9
    - {client: done a1, started_age: true, may_start_later: 60}
    - client: acquire a19..20
    - client: may done a2
    - client: may cancel a20
    - client: may acquire a20
