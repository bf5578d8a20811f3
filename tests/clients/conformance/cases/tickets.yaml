# Deferred requests.

- name: a deferred request returns with its ticket
  needs: [errors, tickets]
  fakes: all
  steps:
    - {program: acquire first, connection: a, limit: 1}
    - client: acquire first
    - node: granted first
    - result: granted first
    - {program: acquire second, connection: a, limit: 1, defer_after: 100}
    - client: acquire second
    - node: throttled second
      retry_after: 3600
      ticket: &ticket "t17043ce18000000000000000000000001000000000000000700000000\
        3b9aca0000000000773594001803754efaeb5e87"
    - {result: error second, reason: DEFERRED, ticket: true, retry_after: [3500, 3700]}
    - {fake: advance, seconds: 3600}
    - {program: acquire third, connection: a, limit: 1, defer_after: 100, ticket_of: second}
    - {client: acquire third, waited: false}
    - node: granted third
    - result: granted third

- name: a deferred request may return early with its ticket
  needs: [errors, tickets]
  fakes: all
  steps:
    - {program: acquire first, connection: a, limit: 1}
    - client: acquire first
    - node: granted first
    - result: granted first
    - {program: acquire second, connection: a, limit: 1, defer_after: 100}
    - client: acquire second
    - {node: throttled second, retry_after: 3600, ticket: *ticket}
    - {result: error second, reason: DEFERRED, ticket: true, retry_after: [3500, 3700]}
    - program: give_back first
    - client: give_back first
    - {program: acquire third, connection: a, limit: 1, ticket_of: second}
    - client: acquire third
    - node: granted third
    - result: granted third

- name: the next node gets the ticket, and what is left until the deferral
  needs: [errors, tickets]
  steps:
    - {program: acquire a, defer_after: 100, ticket: *ticket}
    - client: acquire a
    - {time: passes, seconds: 0.3}
    - node: become down
    - {client: acquire a, waited: true}

- name: an owner without tickets refuses in place of deferring
  needs: [errors, tickets]
  steps:
    - {program: acquire a, defer_after: 100}
    - client: acquire a
    - {node: throttled a, retry_after: 200}
    - {result: error a, reason: NOT_NOW, retry_after: 200}

- name: an overdue ticket is bad input
  needs: [errors, tickets]
  steps:
    - {program: acquire a, ticket: *ticket}
    - client: acquire a
    - {node: failed a, code: INVALID_ARGUMENT, reason: BAD_INPUT, field: acquire.ticket}
    - {result: error a, reason: BAD_INPUT}

- name: a request that may be deferred ends if the node never answers it
  needs: [errors, tickets]
  steps:
    - {program: acquire a, defer_after: 0}
    - client: acquire a
    - client: cancel a
    - {result: error a, reason: UNAVAILABLE}
