apiVersion: v2
name: turnstile-library
description: Templates that add a Turnstile node to the pods of your Deployments
type: library
version: 0.6.0
appVersion: 0.6.0
