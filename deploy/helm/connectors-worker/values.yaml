replicas: 4
image: connectors-worker

# The library's values.yaml has all keys.
turnstile:
  # `kubernetes` is recommended. It adds a Role.
  discovery: dns
  settings: |
    log_format = "json"
