# Scopes and fairness keys.

- name: a request has its scopes in order and its tenant, also at the next node
  needs: [scopes]
  steps:
    - program: acquire a
      scopes: [{name: z/issue, limit: 2, token_limit: 50}, {name: m}, {name: a, limit: 5, cost: 2}]
      fairness_key: acme
      fairness_weight: 3
    - client: acquire a
    - node: become down
    - {client: acquire a, at: another node, waited: true}
    - {node: granted a, age: 61}
    - client: may give_back a
    - client: acquire a
    - node: granted a
    - result: granted a

- name: a try does not fail open while the nodes need an upgrade
  needs: [errors, tries, scopes]
  steps:
    - {program: try a, scopes: [{name: site}], fail_open: true}
    - client: acquire a
    - {node: failed a, code: FAILED_PRECONDITION, reason: UPGRADE_NEEDED}
    - {result: error a, reason: UPGRADE_NEEDED}

- name: wrong scopes and weights are refused before anything is sent
  needs: [errors, scopes]
  fakes: all
  steps:
    - {program: acquire five, scopes: [{name: a}, {name: b}, {name: c}, {name: d}, {name: e}]}
    - {program: acquire twice, scopes: [{name: a}, {name: a}]}
    - {program: acquire unnamed, scopes: [{name: ""}]}
    - {program: acquire costless, scopes: [{name: a, cost: 0}]}
    - {program: acquire weightless, fairness_key: acme, fairness_weight: 0}
    - {program: acquire keyless, fairness_weight: 2}
    - {result: error five twice unnamed costless weightless keyless, reason: BAD_INPUT}

- name: a cost that a scope can never hold is refused
  needs: [errors, scopes]
  fakes: all
  steps:
    - {program: acquire a, scopes: [{name: site, limit: 2, cost: 3}]}
    - client: acquire a
    - node: failed a
      code: INVALID_ARGUMENT
      reason: COST_OVER_LIMIT
      field: acquire.scopes
      metadata: {scope: site}
    - {result: error a, reason: COST_OVER_LIMIT}

- name: scopes in the opposite order of another caller are granted
  needs: [scopes]
  fakes: all
  steps:
    - {program: acquire first, connection: a, scopes: [{name: x}, {name: y}]}
    - client: acquire first
    - node: granted first
    - result: granted first
    - {program: acquire second, connection: a, scopes: [{name: y}, {name: x}]}
    - client: acquire second
    - node: granted second
    - result: granted second

- name: a full scope is named, charges nothing and blocks no other scope
  needs: [errors, deadlines, scopes]
  fakes: all
  steps:
    - {program: acquire first, connection: a, limit: 2, scopes: &x [{name: x, limit: 1}]}
    - client: acquire first
    - node: granted first
    - result: granted first
    - {program: acquire second, connection: a, limit: 2, scopes: *x, max_wait: 60}
    - client: acquire second
    - {node: throttled second, retry_after: 3600, blocked_by: {scope: x}}
    - {result: error second, reason: NOT_NOW, scope: x, retry_after: [3500, 3700]}
    - {program: acquire third, connection: a, limit: 2, scopes: [{name: y, limit: 1}], max_wait: 60}
    - client: acquire third
    - node: granted third
    - result: granted third
    - {program: acquire fourth, connection: a, limit: 2, scopes: [{name: z}], max_wait: 60}
    - client: acquire fourth
    - {node: throttled fourth, retry_after: 3600}
    - {result: error fourth, reason: NOT_NOW, scope: null}

- name: a slot that is given back is free in its scopes too
  needs: [scopes]
  fakes: queueing
  steps:
    - {program: acquire first, connection: a, scopes: *x}
    - client: acquire first
    - node: granted first
    - result: granted first
    - {program: acquire second, connection: a, scopes: *x}
    - client: acquire second
    - {program: acquire other, connection: a, scopes: [{name: y, limit: 1}]}
    - client: acquire other
    - node: granted other
    - result: granted other
    - expect: nothing
    - program: give_back first
    - client: give_back first
    - node: granted second
    - result: granted second

- name: a request that a scope defers names that scope
  needs: [errors, tickets, scopes]
  fakes: all
  steps:
    - {program: acquire first, connection: a, scopes: *x}
    - client: acquire first
    - node: granted first
    - result: granted first
    - {program: acquire second, connection: a, scopes: *x, defer_after: 100}
    - client: acquire second
    - node: throttled second
      retry_after: 3600
      blocked_by: {scope: x}
      ticket: "t17043ce18000000000000000000000001000000000000000700000000\
        3b9aca0000000000773594001803754efaeb5e87"
    - {result: error second, reason: DEFERRED, scope: x, ticket: true, retry_after: [3500, 3700]}

- name: tokens that only a scope counts are reconciled
  needs: [errors, tokens, scopes]
  fakes: all
  steps:
    - {program: acquire a, tokens: 80, scopes: [{name: x, token_limit: 100}]}
    - client: acquire a
    - node: granted a
    - result: granted a
    - {program: reconcile a, tokens: 30}
    - client: may done a
    - {client: reconcile a, tokens: 30}
    - {result: reconciled a, refunded: 50, overage: 0}

- name: a retry with other scopes or another tenant is another request
  needs: [errors, request-ids, scopes]
  steps:
    - {program: acquire first, connection: a, request_id: job, scopes: *x, fairness_key: k}
    - client: acquire first
    - {program: acquire unscoped, connection: a, request_id: job, fairness_key: k}
    - {program: acquire foreign, connection: a, request_id: job, scopes: *x, fairness_key: other}
    - {result: error unscoped foreign, reason: REQUEST_ID_REUSED}
