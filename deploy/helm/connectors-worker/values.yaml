replicas: 4
image: connectors-worker

# The library's values.yaml has all keys.
turnstile:
  # Use `standard` for a new installation.
  profile: legacy
  settings: |
    log_format = "json"
