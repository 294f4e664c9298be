# Given secrets instead of made ones, and services that come back after a restart of the machine:
#   COORDINATION_SECRETS_DIR=/etc/coordination/secrets docker compose -f docker-compose.yml -f docker-compose.production.yml up -d --wait
services:
  secrets:
    environment:
      COORDINATION_SECRETS: given
    volumes:
      - ${COORDINATION_SECRETS_DIR:?name the folder with the files postgres-admin, database-owner, database-app, broker-admin, broker-host, broker-agent}:/given:ro
  postgres: { restart: unless-stopped }
  rabbitmq: { restart: unless-stopped }
  # The monitor is not served until somebody says who may use it: docs/operating/monitor.md.
  host:
    restart: unless-stopped
    environment:
      Coordination__Monitor__Enabled: ${COORDINATION_MONITOR:-false}
      Coordination__Monitor__AllowAnonymous: ""
      # The sample's HTTP API and its token are for development.
      Coordination__Api__ToolsFile: ""
      Coordination__Api__TokensFile: ""
  agent-triage: { restart: unless-stopped }
  agent-policy: { restart: unless-stopped }
  agent-fraud: { restart: unless-stopped }
  agent-mood: { restart: unless-stopped }
  agent-decide: { restart: unless-stopped }
  agent-hold: { restart: unless-stopped }
  agent-refund: { restart: unless-stopped }
  agent-reply: { restart: unless-stopped }
