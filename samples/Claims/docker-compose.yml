# The Claims sample with its servers, the host and the monitor:  docker compose up -d --build --wait
name: claims

x-service: &service
  image: coordination-claims
  build: { context: ../.., target: claims }
  restart: on-failure
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  # Builds the connection strings from the team's passwords, which are in its volume and not in the container's settings.
  # A shell cannot export a name with a hyphen, so env sets those.
  entrypoint:
    - sh
    - -c
    - |
      broker=$$(cat /run/coordination/broker) database=$$(cat /run/coordination/database)
      export ConnectionStrings__Ledger="Host=ledger;Username=ledger;Password=$$database;GSS Encryption Mode=Disable"
      cd "/app/$$0" && exec env "ConnectionStrings__coordination-broker=amqp://team-$$TEAM:$$broker@rabbitmq/coordination" \
        "ConnectionStrings__coordination-database=Host=postgres;Database=coordination;Username=team-$$TEAM;Password=$$database" \
        dotnet "Claims.$$0.dll"
  depends_on: &installed
    host: { condition: service_healthy }
    teams: { condition: service_completed_successfully }
  stop_grace_period: 40s
  # A connection to the broker is open: port 5672, established.
  healthcheck: &healthcheck
    test: ["CMD-SHELL", "cat /proc/net/tcp /proc/net/tcp6 | grep -q ':1628 01 '"]
    interval: 5s
    retries: 12

services:
  api:
    <<: *service
    command: ["Api"]
    environment: { TEAM: portal }
    volumes: ["portal-secrets:/run/coordination:ro"]
    ports: ["127.0.0.1:${CLAIMS_PORT:-5080}:8080"]
    # A claim is rejected until its agent has announced itself.
    depends_on:
      assessment: { condition: service_healthy }
      documents: { condition: service_healthy }
      payments: { condition: service_healthy }
    healthcheck:
      <<: *healthcheck
      test: ["CMD", "bash", "-c", ": </dev/tcp/127.0.0.1/8080"]

  assessment:
    <<: *service
    command: ["Assessment"]
    environment: { TEAM: assessment }
    volumes: ["assessment-secrets:/run/coordination:ro"]

  # The Python team. The gateway has the team's login, and starts the program without it.
  documents:
    <<: *service
    image: coordination-claims-documents
    build: { context: ../.., target: claims-documents }
    entrypoint:
      - sh
      - -c
      - |
        export Coordination__Broker="amqp://team-documents:$$(cat /run/coordination/broker)@rabbitmq/coordination"
        export Coordination__Database="Host=postgres;Database=coordination;Username=team-documents;Password=$$(cat /run/coordination/database)"
        exec dotnet /app/coordination.dll gateway -- /venv/bin/python /documents/reader.py
    volumes: ["documents-secrets:/run/coordination:ro"]

  payments:
    <<: *service
    command: ["Payments"]
    environment: { TEAM: payments }
    volumes: ["payments-secrets:/run/coordination:ro"]
    depends_on:
      <<: *installed
      ledger: { condition: service_healthy }

  letters:
    <<: *service
    command: ["Letters"]
    environment: { TEAM: letters }
    volumes: ["letters-secrets:/run/coordination:ro"]

  # The payments team's own database.
  ledger:
    image: postgres:17
    restart: on-failure
    environment: { POSTGRES_USER: ledger, POSTGRES_PASSWORD_FILE: /run/coordination/database }
    volumes: ["ledger-data:/var/lib/postgresql/data", "payments-secrets:/run/coordination:ro"]
    depends_on:
      secrets: { condition: service_completed_successfully }
    healthcheck:
      <<: *healthcheck
      test: ["CMD", "pg_isready", "--quiet", "--host=127.0.0.1", "--username=ledger"]

  # Gives each team a login with the rights that it needs.
  teams:
    extends: { file: ../../docker-compose.yml, service: teams }
    entrypoint:
      - sh
      - -ec
      - |
        management="http://admin:$$(cat /run/coordination/broker-admin)@rabbitmq:15672"
        add() { dotnet /app/coordination.dll teams add "$$@" --passwords "/run/coordination/$$1" --management "$$management"; }
        add portal
        add assessment --agents claim,chat --voters coverage,fraud,pricing --publishes Claims.Contracts:ClaimFinished
        add documents --agents reader
        add payments --agents payer,ledger
        add letters --subscribes Claims.Contracts:ClaimFinished

  host:
    extends: { file: ../../docker-compose.yml, service: host }
    environment:
      Coordination__ConsensusFile: /etc/coordination/consensus.json
      Coordination__Guard__OnlyTeams: "true"
      Coordination__Defaults: "0.7"
      # The monitor has no sign-in here, and its port is published on this machine only.
      Coordination__Monitor__AllowAnonymous: viewer,operator,approver,payload-reader
    volumes: ["./consensus.json:/etc/coordination/consensus.json:ro"]

  migrate:
    extends: { file: ../../docker-compose.yml, service: migrate }

  cli:
    extends: { file: ../../docker-compose.yml, service: cli }

  postgres:
    extends: { file: ../../docker-compose.yml, service: postgres }

  rabbitmq:
    extends: { file: ../../docker-compose.yml, service: rabbitmq }
    image: rabbitmq:${COORDINATION_RABBITMQ:-4.2}-management

  # Generates the passwords at the first start, and gives each container its own.
  secrets:
    image: postgres:17
    entrypoint: ["bash", "/deploy/secrets.sh"]
    network_mode: none
    environment: { COORDINATION_TEAMS: portal assessment documents payments letters, COORDINATION_ONLY_TEAMS: "true" }
    volumes:
      - ../../deploy:/deploy:ro
      - all-secrets:/secrets/all
      - postgres-secrets:/secrets/postgres
      - rabbitmq-secrets:/secrets/rabbitmq
      - migrate-secrets:/secrets/migrate
      - host-secrets:/secrets/host
      - teams-secrets:/secrets/teams
      - portal-secrets:/secrets/portal
      - assessment-secrets:/secrets/assessment
      - documents-secrets:/secrets/documents
      - payments-secrets:/secrets/payments
      - letters-secrets:/secrets/letters

volumes:
  postgres-data:
  rabbitmq-data:
  ledger-data:
  all-secrets:
  postgres-secrets:
  rabbitmq-secrets:
  migrate-secrets:
  host-secrets:
  teams-secrets:
  portal-secrets:
  assessment-secrets:
  documents-secrets:
  payments-secrets:
  letters-secrets:
