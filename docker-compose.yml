# RabbitMQ, PostgreSQL, the host and the sample's agents on one machine:  docker compose up -d --build --wait
# Before the first start of a new installation:  printf 'COORDINATION_RABBITMQ=4.4\nCOORDINATION_DEFAULTS=0.7\n' >> .env
# Passwords are made on the first start and kept in volumes; see docs/operating/compose.md, also for production.
name: coordination

x-ours: &ours
  restart: on-failure
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

x-agent-settings: &agent-settings
  Coordination__Defaults: ${COORDINATION_DEFAULTS:-}
  OTEL_EXPORTER_OTLP_ENDPOINT: ${OTEL_EXPORTER_OTLP_ENDPOINT:-}

x-agent: &agent
  <<: *ours
  image: coordination-triage
  build: { context: ., target: triage }
  # The sample reads whole addresses; the passwords come from its volume, so that nobody who may look at the container's settings reads them.
  entrypoint:
    - sh
    - -c
    - |
      COORDINATION_BROKER="amqp://team-$$TEAM:$$(cat /run/coordination/broker)@rabbitmq/coordination"
      COORDINATION_DATABASE="Host=postgres;Database=coordination;Username=team-$$TEAM;Password=$$(cat /run/coordination/database)"
      export COORDINATION_BROKER COORDINATION_DATABASE
      exec dotnet /app/TicketTriage.dll --role worker --no-migrate --data /data --agent "$$0"
  depends_on:
    host: { condition: service_healthy }
    teams: { condition: service_completed_successfully }
  stop_grace_period: 30s
  # A connection to the broker is open: port 5672, established.
  healthcheck:
    test: ["CMD-SHELL", "cat /proc/net/tcp /proc/net/tcp6 | grep -q ':1628 01 '"]
    interval: 10s
    timeout: 5s
    retries: 6
    start_period: 20s

services:
  # Makes the passwords, or takes the given ones, and gives each container its own.
  secrets:
    image: postgres:17
    entrypoint: ["bash", "/deploy/secrets.sh"]
    network_mode: none
    environment:
      COORDINATION_SECRETS: generated
      COORDINATION_ONLY_TEAMS: ${COORDINATION_ONLY_TEAMS:-false}
    volumes:
      - ./deploy:/deploy:ro
      - all-secrets:/secrets/all
      - postgres-secrets:/secrets/postgres
      - rabbitmq-secrets:/secrets/rabbitmq
      - migrate-secrets:/secrets/migrate
      - host-secrets:/secrets/host
      - agents-secrets:/secrets/agents
      - teams-secrets:/secrets/teams
      - reading-secrets:/secrets/reading
      - rules-secrets:/secrets/rules
      - payments-secrets:/secrets/payments
      - post-secrets:/secrets/post

  postgres:
    image: postgres:17
    restart: on-failure
    environment:
      POSTGRES_PASSWORD_FILE: /run/coordination/postgres-admin
    volumes:
      - postgres-data:/var/lib/postgresql/data
      - postgres-secrets:/run/coordination:ro
      - ./deploy/postgres:/docker-entrypoint-initdb.d:ro
    depends_on:
      secrets: { condition: service_completed_successfully }
    shm_size: 256mb
    # Over TCP: while the first start creates the database, the server listens on its socket alone. Then: has that first start ended well?
    healthcheck:
      test: ["CMD-SHELL", "pg_isready --quiet --host=127.0.0.1 && psql --quiet --username=postgres --dbname=coordination --command='' "]
      interval: 5s
      timeout: 5s
      retries: 24

  rabbitmq:
    # The default suits existing data. New installations set a supported version in .env: see docs/operating/compose.md, also for upgrades.
    image: rabbitmq:${COORDINATION_RABBITMQ:-4.2}-management
    command: ["sh", "/deploy/start.sh"]
    restart: on-failure
    # The data belongs to this name.
    hostname: rabbitmq
    # The health check runs as this user too: run by root before the server made its cookie, it would make one the server cannot read.
    user: rabbitmq
    volumes:
      - rabbitmq-data:/var/lib/rabbitmq
      - rabbitmq-secrets:/run/coordination:ro
      - ./deploy/rabbitmq/start.sh:/deploy/start.sh:ro
      - ./deploy/rabbitmq/coordination.conf:/etc/rabbitmq/conf.d/20-coordination.conf:ro
    depends_on:
      secrets: { condition: service_completed_successfully }
    ports:
      - "127.0.0.1:${COORDINATION_MANAGEMENT_PORT:-15672}:15672"
    healthcheck:
      test: ["CMD", "rabbitmq-diagnostics", "-q", "check_port_connectivity"]
      interval: 10s
      timeout: 15s
      retries: 12
      start_period: 20s

  migrate:
    <<: *ours
    image: coordination
    build: { context: ., target: host }
    command: ["migrate"]
    environment:
      Coordination__Database: Host=postgres;Database=coordination;Username=coordination_owner
      Coordination__DatabasePasswordFile: /run/coordination/database-owner
    volumes:
      - migrate-secrets:/run/coordination:ro
    depends_on:
      postgres: { condition: service_healthy }

  # Gives each of the sample's teams its own user of the broker and role of the database, at every start the same. With arguments it is `coordination teams`, with the
  # rights that it needs:  docker compose run --rm -T teams add greetings --agents greeter > greetings.env
  teams:
    <<: *ours
    image: coordination
    build: { context: ., target: host }
    entrypoint:
      - sh
      - -ec
      - |
        teams() { dotnet /app/coordination.dll teams "$$@"; }
        management="http://admin:$$(cat /run/coordination/broker-admin)@rabbitmq:15672"
        add() { teams add "$$1" --agents "$$2" --passwords "/run/coordination/$$1" --management "$$management"; }
        case "$$1" in
        "")
          add reading triage,mood
          add rules policy,decide
          add payments fraud,hold,refund
          add post reply ;;
        list) teams "$$@" ;;
        *) teams "$$@" --management "$$management" ;;
        esac
      - teams
    environment:
      Coordination__Broker: amqp://coordination-host@rabbitmq/coordination
      Coordination__Database: Host=postgres;Database=coordination;Username=postgres
      Coordination__DatabasePasswordFile: /run/coordination/postgres-admin
    volumes:
      - teams-secrets:/run/coordination:ro
    depends_on:
      migrate: { condition: service_completed_successfully }
      rabbitmq: { condition: service_healthy }

  host:
    <<: *ours
    image: coordination
    build: { context: ., target: host }
    environment: &host-settings
      Coordination__Broker: amqp://coordination-host@rabbitmq/coordination
      Coordination__BrokerPasswordFile: /run/coordination/broker-host
      Coordination__Database: Host=postgres;Database=coordination;Username=coordination_app
      Coordination__DatabasePasswordFile: /run/coordination/database-app
      OTEL_EXPORTER_OTLP_ENDPOINT: ${OTEL_EXPORTER_OTLP_ENDPOINT:-}
      # The port below is this machine's alone. Whoever reaches it has these roles: viewer, operator, approver, admin, payload-reader.
      Coordination__Monitor__Enabled: "true"
      Coordination__Monitor__AllowAnonymous: ${COORDINATION_MONITOR_ROLES-viewer}
      Coordination__Monitor__TraceUrl: ${COORDINATION_TRACE_URL:-}
      # True rejects messages from agents that use the shared user coordination-agent.
      Coordination__Guard__OnlyTeams: ${COORDINATION_ONLY_TEAMS:-false}
      # Empty values leave existing installations unchanged. New ones name the defaults in .env: see docs/operating/compose.md.
      Coordination__Defaults: ${COORDINATION_DEFAULTS:-}
      Coordination__Runs__Loops: ${COORDINATION_LOOPS:-}
      # The HTTP API refuses every request without the generated token: see docs/guides/http-api.md.
      Coordination__Api__ToolsFile: /deploy/agents.json
      Coordination__Api__TokensFile: /run/coordination/api-tokens.json
    volumes:
      - host-secrets:/run/coordination:ro
      - ./deploy/agents.json:/deploy/agents.json:ro
    depends_on:
      migrate: { condition: service_completed_successfully }
      rabbitmq: { condition: service_healthy }
    ports:
      - "127.0.0.1:${COORDINATION_HTTP_PORT:-8080}:8080"
    stop_grace_period: 60s
    healthcheck:
      test: ["CMD", "dotnet", "/app/coordination.dll", "health"]
      interval: 10s
      timeout: 10s
      retries: 6
      start_period: 20s

  # The command line:  docker compose run --rm cli runs list
  cli:
    <<: *ours
    image: coordination
    build: { context: ., target: host }
    restart: "no"
    profiles: [cli]
    environment: *host-settings
    volumes:
      - host-secrets:/run/coordination:ro
    depends_on:
      postgres: { condition: service_healthy }

  agent-triage:
    <<: *agent
    command: ["triage"]
    environment: { <<: *agent-settings, TEAM: reading }
    volumes: ["reading-secrets:/run/coordination:ro", "triage-data:/data"]
  agent-policy:
    <<: *agent
    command: ["policy"]
    environment: { <<: *agent-settings, TEAM: rules }
    volumes: ["rules-secrets:/run/coordination:ro", "triage-data:/data"]
  agent-fraud:
    <<: *agent
    command: ["fraud"]
    environment: { <<: *agent-settings, TEAM: payments }
    volumes: ["payments-secrets:/run/coordination:ro", "triage-data:/data"]
  agent-mood:
    <<: *agent
    command: ["mood"]
    environment: { <<: *agent-settings, TEAM: reading }
    volumes: ["reading-secrets:/run/coordination:ro", "triage-data:/data"]
  agent-decide:
    <<: *agent
    command: ["decide"]
    environment: { <<: *agent-settings, TEAM: rules }
    volumes: ["rules-secrets:/run/coordination:ro", "triage-data:/data"]
  agent-hold:
    <<: *agent
    command: ["hold"]
    environment: { <<: *agent-settings, TEAM: payments }
    volumes: ["payments-secrets:/run/coordination:ro", "triage-data:/data"]
  agent-refund:
    <<: *agent
    command: ["refund"]
    environment: { <<: *agent-settings, TEAM: payments }
    volumes: ["payments-secrets:/run/coordination:ro", "triage-data:/data"]
  agent-reply:
    <<: *agent
    command: ["reply"]
    environment: { <<: *agent-settings, TEAM: post }
    volumes: ["post-secrets:/run/coordination:ro", "triage-data:/data"]

  # A collector and viewers for traces and metrics: see docs/operating/tracing.md. The viewers have no sign-in and no durable storage.
  collector:
    <<: *ours
    image: otel/opentelemetry-collector-contrib:0.148.0
    profiles: [telemetry]
    command: ["--config=/deploy/collector.yml", "--config=/deploy/${COORDINATION_COLLECTOR_CONFIG:-collector.yml}"]
    volumes:
      - ./deploy/otel:/deploy:ro
  jaeger:
    <<: *ours
    image: jaegertracing/jaeger:2.11.0
    profiles: [telemetry]
    ports:
      - "127.0.0.1:${COORDINATION_JAEGER_PORT:-16686}:16686"
  prometheus:
    <<: *ours
    image: prom/prometheus:v3.5.0
    profiles: [telemetry]
    command: ["--config.file=/deploy/prometheus.yml", "--storage.tsdb.path=/prometheus", "--web.enable-otlp-receiver"]
    volumes:
      - ./deploy/prometheus:/deploy:ro
    ports:
      - "127.0.0.1:${COORDINATION_PROMETHEUS_PORT:-9090}:9090"

volumes:
  postgres-data:
  rabbitmq-data:
  triage-data:
  all-secrets:
  postgres-secrets:
  rabbitmq-secrets:
  migrate-secrets:
  host-secrets:
  agents-secrets:
  teams-secrets:
  reading-secrets:
  rules-secrets:
  payments-secrets:
  post-secrets:
