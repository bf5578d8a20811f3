# The addresses of all nodes, by which they find each other. A node must be found before it is
# ready: the first ones form the cluster together. Healing also relies on these records listing
# every pod, ready or not.
apiVersion: v1
kind: Service
metadata:
  name: turnstile-peers
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    turnstile.dev/node: "true"
  ports:
    - name: peers
      port: 7978
