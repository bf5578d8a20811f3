# Calls that run only if a slot is free now.

- name: a try runs its call with a slot, and skips it without one
  needs: [errors, tries]
  fakes: all
  steps:
    - {program: try first, connection: a, limit: 1}
    - client: acquire first
    - node: granted first
    - result: ran first
    - client: may done first
    - {program: try second, connection: a, limit: 1, fail_open: true}
    - client: acquire second
    - node: throttled second
    - result: skipped second

- name: a slot is free again after its window
  needs: [errors, tries]
  fakes: all
  steps:
    - {program: try first, connection: a, limit: 1}
    - client: acquire first
    - node: granted first
    - result: ran first
    - {fake: advance, seconds: 3600}
    - {program: try second, connection: a, limit: 1}
    - client: acquire second
    - node: granted second
    - result: ran second
    - client: may done first second

- name: a slot counts for its own window, whatever limit a later call states
  needs: [errors, tries]
  fakes: all
  fixed_by: [486b1d0]
  steps:
    - {program: try first, connection: a, limit: 2}
    - client: acquire first
    - node: granted first
    - result: ran first
    - {fake: advance, seconds: 2}
    - {program: try often, connection: a, limit: 5, window: 1}
    - client: acquire often
    - node: granted often
    - result: ran often
    - client: may done first often
    - {program: try third, connection: a, limit: 2}
    - client: acquire third
    - node: throttled third
    - result: skipped third

- name: a try moves to the next node with its attempt
  needs: [errors, tries]
  steps:
    - program: try a
    - client: acquire a
    - node: become down
    - {client: acquire a, at: another node}
    - node: throttled a
    - result: skipped a

- name: a try does not run with an expired grant
  needs: [errors, tries]
  steps:
    - program: try a
    - client: acquire a
    - {node: granted a, age: 61}
    - client: may give_back a
    - client: acquire a
    - node: throttled a
    - result: skipped a

- name: a try that the node never answers is cancelled and skipped
  needs: [errors, tries]
  fixed_by: [a1461d3]
  steps:
    - program: try a
    - client: acquire a
    - client: cancel a
    - result: skipped a

- name: during an outage, a try runs only if it may fail open
  needs: [errors, tries]
  nodes: [down, down]
  steps:
    - program: try closed
    - {program: try open, fail_open: true}
    - result: skipped closed
    - result: ran open

- name: a try may fail open if the owner does not answer
  needs: [errors, tries]
  steps:
    - {program: try a, fail_open: true}
    - client: acquire a
    - {node: failed a, code: UNAVAILABLE, reason: OWNER_UNAVAILABLE}
    - result: ran a

- name: a try does not fail open if the nodes refuse the client
  needs: [errors, tries]
  nodes: [refusing, refusing]
  fixed_by: [1ed59c2, 9965f8d, e87462b]
  steps:
    - {program: try a, fail_open: true}
    - {result: error a, reason: REFUSED}

- name: a try does not fail open if one node refuses the client and the other is silent
  needs: [errors, tries]
  nodes: [refusing, silent]
  steps:
    - {program: try a, fail_open: true}
    - {result: error a, reason: REFUSED}

- name: a try does not fail open because its own process was suspended
  needs: [errors, tries]
  fixed_by: [f9b25a5]
  steps:
    - {program: try a, fail_open: true}
    - client: acquire a
    - process: suspend
    - node: throttled a
    - {time: passes, seconds: 1.2}
    - process: resume
    - result: skipped a
