# Nodes read the selector and the port from here.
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
