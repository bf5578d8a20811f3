# Which answers are faults, and which are outages. Only an outage lets a try fail open.

- name: a fault of the only node fails tries and waiting requests
  needs: [errors, tries]
  each: &faulty
    - ending_ok
    - ending_unknown
    - ending_internal
    - forbidding
    - unimplemented
    - http_200
    - http_404
  nodes: [EACH]
  steps:
    - {program: try first, fail_open: true}
    - {result: error first, reason: REFUSED}
    - {program: try second, fail_open: true}
    - {result: error second, reason: REFUSED}
    - program: acquire waiting
    - {result: error waiting, reason: REFUSED}

- name: an outage of the only node lets tries run and requests wait
  needs: [errors, tries, deadlines]
  each: &unreachable
    - ending_cancelled
    - ending_deadline_exceeded
    - ending_unavailable
    - http_502
    - http_503
    - resetting
    - leaving
  nodes: [EACH]
  steps:
    - {program: try open, fail_open: true}
    - {program: acquire waiting, timeout: 0.5}
    - result: ran open
    - {result: error waiting, reason: DEADLINE_EXCEEDED}

- name: a try skips a node with a fault
  needs: [errors, tries]
  each: *faulty
  nodes: [EACH, serving]
  steps: &served
    - {program: try a, fail_open: true}
    - client: acquire a
    - node: throttled a
    - result: skipped a

- name: a try skips a node with an outage
  needs: [errors, tries]
  each: *unreachable
  nodes: [EACH, serving]
  steps: *served

- name: a try does not fail open after invalid answers
  needs: [errors, tries]
  each:
    malformed: {node: message, hex: "12ffffff"}
    compressed: {node: body, hex: "0100000000"}
    for an unknown id: {node: granted stranger}
    an error without an id: {node: message, hex: "22020803"}
    an empty grant: {node: granted a, without: granted.grant}
    a confirmation: {node: ended a}
  nodes: [serving]
  steps:
    - {program: try a, fail_open: true}
    - client: acquire a
    - EACH
    - client: acquire a
    - EACH
    - {result: error a, reason: REFUSED}

- name: one faulty node among unreachable ones is not an outage
  needs: [errors, tries]
  each:
    first: [ending_internal, down, down]
    last: [down, down, ending_internal]
  nodes: EACH
  steps:
    - {program: try a, fail_open: true}
    - {result: error a, reason: REFUSED}
    - program: acquire b
    - {result: error b, reason: REFUSED}

- name: a try may fail open if a proxy reports a lost node as INTERNAL and then as UNAVAILABLE
  needs: [errors, tries]
  nodes: [serving]
  steps:
    - {program: try a, fail_open: true}
    - client: acquire a
    - {node: end, code: INTERNAL}
    - client: acquire a
    - node: become draining
    - result: ran a
