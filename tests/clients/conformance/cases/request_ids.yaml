# Ids that the program chooses, and retries with them.

- name: a chosen id is sent, also to the next node and after an expired grant
  needs: [errors, request-ids]
  fixed_by: [e55722c]
  steps:
    - {program: acquire a, request_id: &id 0b0e6f6e-3f0a-4c58-9d0c-5f4e1c2a7b19}
    - {client: acquire a, request_id: *id}
    - node: become down
    - {client: acquire a, request_id: *id}
    - {node: granted a, age: 61}
    - client: may give_back a
    - {client: acquire a, request_id: *id}
    - node: granted a
    - result: granted a

- name: a retry takes over the place of the waiting request
  needs: [errors, request-ids]
  fakes: queueing
  steps:
    - {program: acquire held, connection: a, limit: 1}
    - client: acquire held
    - node: granted held
    - result: granted held
    - {program: acquire first, connection: a, limit: 1, request_id: order-1}
    - {program: acquire later, connection: a, limit: 1}
    - client: acquire first later
    - {time: passes, seconds: 0.3}
    - {program: acquire retry, connection: a, limit: 1, request_id: order-1}
    - {result: error first, reason: SUPERSEDED}
    - client: cancel first
    - {client: acquire retry, place_of: first, attempt_of: first}
    - expect: nothing
    - program: give_back held
    - client: give_back held
    - node: granted retry
    - result: granted retry

- name: a retry keeps the order of the first request at the next node
  needs: [errors, request-ids]
  steps:
    - {program: acquire first, connection: a, request_id: order-1}
    - program: acquire later
    - client: acquire first later
    - {program: acquire retry, connection: a, request_id: order-1}
    - {result: error first, reason: SUPERSEDED}
    - client: cancel first
    - {client: acquire retry, attempt_of: first}
    - node: become down
    - client: acquire retry later

- name: a retry waits by its own timeout
  needs: [errors, request-ids, deadlines]
  fixed_by: [df40202]
  steps:
    - {program: acquire first, connection: a, request_id: order-1, timeout: 1.5}
    - client: acquire first
    - {time: passes, seconds: 0.3}
    - {program: acquire retry, connection: a, request_id: order-1, timeout: 100}
    - {result: error first, reason: SUPERSEDED}
    - client: cancel first
    - {client: acquire retry, attempt_of: first}
    - {time: passes, seconds: 2}
    - node: granted retry
    - result: granted retry

- name: a retry during an outage is sent in place of the first request
  needs: [errors, request-ids]
  steps:
    - {program: acquire first, connection: a, request_id: order-1}
    - client: acquire first
    - {time: passes, seconds: 0.3}
    - nodes: become down
    - {program: acquire retry, connection: a, request_id: order-1}
    - {result: error first, reason: SUPERSEDED}
    - nodes: become serving
    - {client: acquire retry, place_of: first, attempt_of: first}

- name: an id with other arguments is refused, and the first request keeps waiting
  needs: [errors, request-ids]
  fakes: queueing
  steps:
    - {program: acquire held, connection: a, limit: 2, cost: 2}
    - client: acquire held
    - node: granted held
    - result: granted held
    - {program: acquire first, connection: a, limit: 2, request_id: order-1}
    - client: acquire first
    - {program: acquire cost, connection: a, limit: 2, request_id: order-1, cost: 2}
    - {program: acquire niceness, connection: a, limit: 2, request_id: order-1, niceness: 1}
    - {program: acquire limit, connection: a, limit: 3, request_id: order-1}
    - {result: error cost niceness limit, reason: REQUEST_ID_REUSED}
    - program: give_back held
    - client: give_back held
    - node: granted first
    - result: granted first

- name: an id that waits for another connection is refused
  needs: [errors, request-ids]
  steps:
    - {program: acquire a, request_id: order-1}
    - client: acquire a
    - {program: acquire b, request_id: order-1}
    - {result: error b, reason: REQUEST_ID_REUSED}

- name: the id of a held slot is refused without a message
  needs: [errors, request-ids]
  fakes: all
  fixed_by: [f5c40af, e55722c]
  steps:
    - program: acquire w
    - {program: acquire first, connection: a, request_id: order-1}
    - client: acquire w first
    - result: may granted w
    - node: granted first
    - result: granted first
    - {program: acquire retry, connection: a, request_id: order-1}
    - {result: error retry, reason: ALREADY_GRANTED}

- name: the id of a used slot is refused by the node
  needs: [errors, request-ids]
  fakes: all
  steps:
    - {program: acquire first, connection: a, request_id: order-1}
    - client: acquire first
    - node: granted first
    - result: granted first
    - program: done first
    - client: may done first
    - {program: acquire retry, connection: a, request_id: order-1}
    - {client: acquire retry, waited: false}
    - {node: failed retry, code: ALREADY_EXISTS, reason: ALREADY_GRANTED}
    - {result: error retry, reason: ALREADY_GRANTED}

- name: the id of a used slot is free for another connection, and after the window
  needs: [errors, request-ids]
  fakes: all
  steps:
    - {program: acquire first, connection: a, request_id: order-1}
    - client: acquire first
    - node: granted first
    - result: granted first
    - program: done first
    - {program: acquire other, connection: b, request_id: order-1}
    - client: acquire other
    - node: granted other
    - result: granted other
    - program: done other
    - client: may done first other
    - {fake: advance, seconds: 3601}
    - {program: acquire again, connection: a, request_id: order-1}
    - client: acquire again
    - node: granted again
    - result: granted again

- name: the id of a slot that was given back is a new request
  needs: [errors, request-ids]
  fakes: all
  fixed_by: [2dd0dc7]
  steps:
    - program: acquire w
    - {program: acquire first, connection: a, request_id: order-1}
    - client: acquire w first
    - result: may granted w
    - node: granted first
    - result: granted first
    - node: stop_confirming
    - program: give_back first
    - client: give_back first
    - {program: acquire again, connection: a, request_id: order-1}
    - {client: acquire again, waited: false}
    - node: ended first
    - node: granted again
    - result: granted again

- name: a grant that crosses a cancel does not go to the next request with its id
  needs: [errors, request-ids]
  fixed_by: [2dd0dc7, 7d5fe33]
  steps:
    - program: acquire w
    - {program: acquire first, connection: a, request_id: order-1}
    - client: acquire w first
    - node: stop_confirming
    - program: cancel first
    - client: cancel first
    - {program: acquire again, connection: a, request_id: order-1}
    - {client: acquire again, waited: false, attempt_of: first}
    - node: granted first
    - node: ended first
    - expect: nothing
    - node: granted again
    - result: granted again

- name: the end of a slot of a lost session does not end the next request with its id
  needs: [errors, request-ids]
  steps:
    - program: acquire w
    - {program: acquire first, connection: a, request_id: order-1}
    - client: acquire w first
    - node: granted first
    - result: granted first
    - node: become down
    - client: acquire w
    - {program: acquire again, connection: a, request_id: order-1}
    - client: acquire again
    - node: granted again
    - result: granted again
    - program: done first

- name: a retry continues an attempt that ended without an answer
  needs: [errors, request-ids]
  fixed_by: [0978f2f]
  steps:
    - {program: acquire first, connection: a, request_id: order-1}
    - client: acquire first
    - nodes: become down
    - program: cancel first
    - {time: passes, seconds: 0.1}
    - nodes: become serving
    - {program: acquire retry, connection: a, request_id: order-1}
    - {client: acquire retry, attempt_of: first}
    # After an answer, the id begins a new attempt.
    - {node: failed retry, code: PERMISSION_DENIED, reason: FORBIDDEN}
    - result: error retry
    - {program: acquire again, connection: a, request_id: order-1}
    - client: acquire again

- name: a retry does not hang if the node refuses the cancel before it
  needs: [errors, request-ids]
  steps:
    - {program: acquire first, connection: a, request_id: order-1}
    - client: acquire first
    - node: stop_confirming
    - {program: acquire retry, connection: a, request_id: order-1}
    - {result: error first, reason: SUPERSEDED}
    - client: cancel first
    - {client: acquire retry, attempt_of: first}
    - {node: failed first first, code: INVALID_ARGUMENT, reason: BAD_INPUT}
    - {client: acquire retry, at: another node}

- name: a retry from another process supersedes a request
  needs: [errors, request-ids]
  steps:
    - {program: acquire a, request_id: order-1}
    - {program: acquire b, request_id: order-2}
    - client: acquire a b
    - {node: failed a, code: ABORTED, reason: SUPERSEDED}
    - {result: error a, reason: SUPERSEDED}
    - {node: failed b, code: ALREADY_EXISTS, reason: REQUEST_ID_REUSED}
    - {result: error b, reason: REQUEST_ID_REUSED}

- name: a chosen id that is taken at the next node is an error
  needs: [errors, request-ids]
  fixed_by: [7d5fe33]
  steps:
    - {program: acquire a, request_id: order-1}
    - client: acquire a
    - node: become down
    - client: acquire a
    - {node: failed a, code: ALREADY_EXISTS, reason: ALREADY_GRANTED}
    - {result: error a, reason: ALREADY_GRANTED}

- name: a generated id that is taken at the next node is replaced once
  needs: [errors, request-ids]
  steps:
    - program: acquire a
    - client: acquire a
    - {time: passes, seconds: 0.3}
    - node: become down
    - client: acquire a
    - {node: failed a, code: ABORTED, reason: SUPERSEDED}
    - {client: acquire a, new_id: true, waited: true}
    - {node: failed a, code: ALREADY_EXISTS, reason: ALREADY_GRANTED}
    - {result: error a, reason: ALREADY_GRANTED}

- name: an id that the session has under another spelling is already granted
  needs: [errors, request-ids]
  steps:
    - {program: acquire a, request_id: *id}
    - client: acquire a
    - {node: failed a, code: ALREADY_EXISTS, reason: REQUEST_ID_IN_USE}
    - {result: error a, reason: ALREADY_GRANTED}
