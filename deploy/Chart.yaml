apiVersion: v2
name: coordination
description: Durable orchestration for fleets of LLM agents, with one Deployment for each agent type and definition
type: application
version: 0.7.0
# Native sidecars, and the sleep action of preStop.
kubeVersion: ">=1.30.0-0"
