# Nodes that find each other by DNS need no rights. The component `kubernetes` gives this account
# rights, and mounts its token only into the node's container.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: turnstile
automountServiceAccountToken: false
