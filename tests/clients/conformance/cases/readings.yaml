# Limits that follow their platform, and the reports of responses.

- name: follow is sent with the limits of a connection
  needs: [readings]
  fakes: all
  steps:
    - {program: acquire plain, limits: [{count: 10, window: 60, follow: {}}]}
    - program: acquire full
      limit: 100
      limits: [{count: 10, window: 60, follow: {leave_percent: 5, up_to: 50, source: openai}}]
    - {program: acquire zero, limits: [{count: 10, window: 60, follow: {leave_percent: 0}}]}
    - client: acquire plain full zero
    - {node: granted plain full zero, wants_readings: true}
    - {result: granted plain full zero, wants_readings: true}
    - program: acquire fixed
    - client: acquire fixed
    - node: granted fixed
    - {result: granted fixed, wants_readings: false}

- name: follow is sent with a calendar quota and with the limits of a scope
  needs: [scopes, calendar-quotas, readings]
  fakes: all
  steps:
    - {program: acquire daily, limits: [{count: 10, per: day, follow: {source: hubspot-daily}}]}
    - program: acquire scoped
      scopes: [{name: shop, limits: [{count: 40, window: 20, follow: {up_to: 400}}]}]
    - client: acquire daily scoped
    - {node: granted daily scoped, wants_readings: true}
    - {result: granted daily scoped, wants_readings: true}

- name: a wrong follow is refused before anything is sent
  needs: [errors, holds, readings]
  fakes: all
  steps:
    - {program: acquire all, limits: [{count: 10, window: 60, follow: {leave_percent: 100}}]}
    - {program: acquire low, limits: [{count: 10, window: 60, follow: {up_to: 9}}]}
    - {program: acquire unknown, limits: [{count: 10, window: 60, follow: {source: nobody}}]}
    - {program: acquire concurrent, limits: [{max_concurrent: 5, follow: {}}]}
    - {result: error all low unknown concurrent, reason: BAD_INPUT}

- name: a limit with follow lets a cost above its stated count reach the node
  needs: [readings]
  steps:
    - {program: acquire a, cost: 50, limits: [{count: 10, window: 60, follow: {up_to: 50}}]}
    - client: acquire a
    - {node: granted a, wants_readings: true}
    - result: granted a

- name: a reading is sent in the session with the permit of its grant
  needs: [readings]
  fakes: all
  steps:
    - {program: acquire a b, limits: &following [{count: 10, window: 60, follow: {}}]}
    - client: acquire a b
    - {node: granted a b, wants_readings: true}
    - result: granted a b
    - program: observe b
      status: 200
      headers: &budget [[x-ratelimit-limit, "60"], [x-ratelimit-remaining, "59"]]
    - {client: observe b, status: 200, headers: *budget}
    - {program: observe a, status: 429, headers: *budget, max_pause: 1.5}
    - {client: observe a, status: 429, headers: *budget, max_pause: 1.5}
    - program: done a b
    - client: done a b

- name: only the grant decides whether a reading is sent
  needs: [readings]
  steps:
    - {program: acquire overruled, limits: *following}
    - program: acquire plain
    - client: acquire overruled plain
    - node: granted overruled
    - {node: granted plain, wants_readings: true}
    - {result: granted overruled, wants_readings: false}
    - {result: granted plain, wants_readings: true}
    - {program: observe overruled plain, status: 200, headers: *budget}
    - {client: observe plain, status: 200, headers: *budget}

- name: a reading has only the date, the age and the headers about limits, named in lower case
  needs: [readings]
  steps:
    - {program: acquire a, limits: *following}
    - client: acquire a
    - {node: granted a, wants_readings: true}
    - result: granted a
    - program: observe a
      status: 200
      headers:
        - [Date, "Tue, 15 Nov 1994 08:12:31 GMT"]
        - [Set-Cookie, limit=secret]
        - [AGE, "0"]
        - [X-Page, "2"]
        - [Sforce-LIMIT-Info, API-Usage=18/5000]
        - [Retry-After, "3"]
        - [RateLimit, '"minute";r=5']
        - [RateLimit, '"day";r=50']
    - client: observe a
      status: 200
      headers:
        - [date, "Tue, 15 Nov 1994 08:12:31 GMT"]
        - [age, "0"]
        - [sforce-limit-info, API-Usage=18/5000]
        - [ratelimit, '"minute";r=5']
        - [ratelimit, '"day";r=50']

- name: a reading leaves out each header that does not fit into 2 KiB
  needs: [readings]
  steps:
    - {program: acquire a, limits: *following}
    - client: acquire a
    - {node: granted a, wants_readings: true}
    - result: granted a
    # With their names, a has 2,000 bytes, b has 49, and c has the 48 that are left.
    - program: observe a
      status: 200
      headers:
        - [cookie, x, 100]
        - [limit-a, x, 1993]
        - [limit-b, x, 42]
        - [limit-c, x, 41]
        - [age, "0"]
    - {client: observe a, status: 200, headers: [[limit-a, x, 1993], [limit-c, x, 41]]}

- name: a response without a reading is reported, because other requests may wait for it
  needs: [readings]
  steps:
    - {program: acquire a, limits: *following}
    - client: acquire a
    - {node: granted a, wants_readings: true}
    - result: granted a
    - {program: observe a, status: 500, headers: [[Server, proxy]]}
    - {client: observe a, status: 500}

- name: readings from a body are sent as they are given
  needs: [readings]
  steps:
    - {program: acquire a, limits: *following}
    - client: acquire a
    - {node: granted a, wants_readings: true}
    - result: granted a
    - program: observe a
      readings: &body
        - {dimension: tokens, limit: 2000, remaining: 1900.5, refill_per_second: 100}
        - {limit: 60, remaining: 0, reset_seconds: 12.5, source: github-graphql}
    - {client: observe a, readings: *body}

- name: a reading of a grant from an earlier session is sent in the current one
  needs: [readings]
  steps:
    - {program: acquire a b, limits: *following}
    - client: acquire a b
    - {node: granted a, wants_readings: true}
    - result: granted a
    - node: become down
    - {client: acquire b, at: another node}
    - node: granted b
    - result: granted b
    - {program: observe a, status: 200, headers: *budget}
    - {client: observe a, status: 200, headers: *budget}

- name: a reading neither waits nor fails while no node can be reached
  needs: [readings]
  steps:
    - {program: acquire a, limits: *following}
    - client: acquire a
    - {node: granted a, wants_readings: true}
    - result: granted a
    - nodes: become down
    - {program: observe a, status: 200, headers: *budget}
    - client: may observe a
    - program: done a
    - nodes: become serving
    - program: acquire b
    - client: acquire b
    - node: granted b
    - result: granted b
