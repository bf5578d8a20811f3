# When calls have started, and how long they took. The runner checks each age and duration against
# its own clock.

- name: a start is reported immediately if other requests wait, and only once
  needs: [start-reports]
  fixed_by: [0978f2f]
  steps:
    - program: acquire w a
    - client: acquire w a
    - {node: granted a, age: 5, report_start: true}
    - result: granted a
    - {time: passes, seconds: 0.2}
    - program: start a a
    - {client: started a, duration: false}
    - program: done a
    - {client: done a, started_age: false, duration: false}

- name: a start is reported with the end if no other request waits
  needs: [start-reports]
  steps:
    - program: acquire w a
    - client: acquire w a
    - {node: granted a, age: 5}
    - result: granted a
    - {time: passes, seconds: 0.2}
    - program: start a
    - expect: nothing
    - {time: passes, seconds: 0.2}
    - program: done a
    - {client: done a, started_age: true, ran_for: 0.2, duration: false}

- name: a call without a reported start has started by its end
  needs: [start-reports]
  steps:
    - program: acquire w a
    - client: acquire w a
    - {node: granted a, age: 5, report_start: true}
    - result: granted a
    - {time: passes, seconds: 0.2}
    - program: done a
    - {client: done a, started_age: true, duration: false}

- name: each of many starts is reported
  needs: [start-reports]
  fixed_by: [3a63a9e]
  steps:
    - program: acquire w a1..250
    - client: acquire w a1..250
    - {node: granted a1..250, report_start: true}
    - result: granted a1..250
    - program: start a1..250
    - client: started a1..250

- name: a call that returns in time is reported once, with its duration
  needs: [start-reports]
  steps:
    - program: acquire w
    - program: throttle a
    - client: acquire w a
    - {node: granted a, age: 5, report_start: true, report_within: 50}
    - result: granted a
    - {time: passes, seconds: 0.3}
    - expect: nothing
    - program: done a
    - {client: done a, started_age: true, duration: measured}

- name: a session without waiting requests stays open for the duration of a call
  needs: [start-reports]
  steps:
    - {program: throttle a, window: 0.1}
    - client: acquire a
    - {node: granted a, report_within: 50}
    - result: granted a
    - {time: passes, seconds: 0.3}
    - program: done a
    - {client: done a, started_age: true, duration: measured}

- name: the end of a permit reports the return of its call
  needs: [start-reports]
  steps:
    - program: acquire w a
    - client: acquire w a
    - {node: granted a, age: 5, report_start: true, report_within: 50}
    - result: granted a
    - program: start a
    - {time: passes, seconds: 0.3}
    - expect: nothing
    - program: done a
    - {client: done a, started_age: true, duration: measured}

- name: without a start, the duration of a permit's call counts from its grant
  needs: [start-reports]
  steps:
    - program: acquire w a
    - client: acquire w a
    - {node: granted a, age: 5, report_start: true, report_within: 50}
    - result: granted a
    - {time: passes, seconds: 0.3}
    - program: done a
    - {client: done a, started_age: true, duration: since_grant}

- name: a call that does not return may still be on its way
  needs: [start-reports]
  each: {it fails: {program: fail a}, it is cancelled: {program: cancel a}}
  fixed_by: [7d5fe33]
  steps:
    - program: acquire w
    - program: throttle a
    - client: acquire w a
    - {node: granted a, report_start: true, report_within: 50}
    - result: granted a
    - EACH
    - {client: done a, started_age: true, duration: unfinished}

- name: a call that outlasts report_within is reported as running
  needs: [start-reports]
  each: {other requests wait: true, no other request waits: false}
  steps:
    - program: acquire w
    - program: throttle a
    - client: acquire w a
    - {node: granted a, report_start: EACH, report_within: 0.1}
    - result: granted a
    - {client: started a, duration: unfinished}
    - program: done a
    - client: done a

- name: without report_within, the start of a running call is reported immediately
  needs: [start-reports]
  steps:
    - program: acquire w
    - program: throttle a
    - client: acquire w a
    - {node: granted a, report_start: true}
    - result: granted a
    - {client: started a, duration: false}

- name: a permit that is handed on reports no return
  needs: [start-reports, holds]
  steps:
    - program: acquire w a
    - client: acquire w a
    - {node: granted a, lease: 3600, report_start: true, report_within: 50}
    - result: granted a
    - program: hand_on a
    - result: handed_on a
    - client: may started a
    - {client: done a, duration: false}

- name: a start is not reported in a later session
  needs: [start-reports]
  steps:
    - program: acquire w a
    - client: acquire w a
    - {node: granted a, report_start: true}
    - result: granted a
    - node: become down
    - client: acquire w
    - program: start a
    - expect: nothing
    - program: done a
