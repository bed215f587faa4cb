apiVersion: v2
name: ordo
description: A distributed sequencer and coordination service
type: application
# eng/release sets both versions.
version: 0.0.0
appVersion: 0.0.0
kubeVersion: ">=1.28.0-0"
