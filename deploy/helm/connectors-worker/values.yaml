replicas: 4
image: connectors-worker

# The library's values.yaml has all keys.
turnstile:
  settings: |
    log_format = "json"
