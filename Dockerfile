# Four images: `host` is the program `coordination`; `triage`, `claims` and `claims-documents` are the programs of two samples.
#   docker build --target host -t coordination .      (BuildKit, which is the default)
FROM node:26-slim AS web
WORKDIR /web
COPY src/Coordination.Monitor/web/package.json src/Coordination.Monitor/web/package-lock.json src/Coordination.Monitor/web/.npmrc ./
RUN --mount=type=cache,target=/npm npm ci --cache /npm --no-audit --no-fund
COPY src/Coordination.Monitor/web/ ./
RUN npm run build && node compress.mjs

FROM mcr.microsoft.com/dotnet/sdk:11.0 AS build
ARG TARGETARCH
# The tests run the analyzers, which would take much of this build's time.
ENV NUGET_PACKAGES=/nuget RunAnalyzers=false
WORKDIR /source

# The project files first: packages are restored again only when these change.
COPY global.json Directory.*.props Directory.*.targets .editorconfig ./
COPY eng eng
COPY src/Coordination.Contracts/*.csproj src/Coordination.Contracts/packages.lock.json src/Coordination.Contracts/
COPY src/Coordination.Store/*.csproj src/Coordination.Store/packages.lock.json src/Coordination.Store/
COPY src/Coordination.Store.Sqlite/*.csproj src/Coordination.Store.Sqlite/packages.lock.json src/Coordination.Store.Sqlite/
COPY src/Coordination.Client/*.csproj src/Coordination.Client/packages.lock.json src/Coordination.Client/
COPY src/Coordination.Persistence/*.csproj src/Coordination.Persistence/packages.lock.json src/Coordination.Persistence/
COPY src/Coordination.Sagas/*.csproj src/Coordination.Sagas/packages.lock.json src/Coordination.Sagas/
COPY src/Coordination.Analyzers/*.csproj src/Coordination.Analyzers/packages.lock.json src/Coordination.Analyzers/
COPY src/Coordination.Workers/buildTransitive/ src/Coordination.Workers/buildTransitive/
COPY src/Coordination.Workers/*.csproj src/Coordination.Workers/packages.lock.json src/Coordination.Workers/
COPY src/Coordination.Hosting/buildTransitive/ src/Coordination.Hosting/buildTransitive/
COPY src/Coordination.Hosting/*.csproj src/Coordination.Hosting/packages.lock.json src/Coordination.Hosting/
COPY src/Coordination.Mcp/*.csproj src/Coordination.Mcp/packages.lock.json src/Coordination.Mcp/
COPY src/Coordination.Operations/*.csproj src/Coordination.Operations/packages.lock.json src/Coordination.Operations/
COPY src/Coordination.AspNetCore/*.csproj src/Coordination.AspNetCore/packages.lock.json src/Coordination.AspNetCore/
COPY src/Coordination.Monitor/*.csproj src/Coordination.Monitor/*.targets src/Coordination.Monitor/packages.lock.json src/Coordination.Monitor/
COPY src/Coordination.Api/*.csproj src/Coordination.Api/packages.lock.json src/Coordination.Api/
COPY src/Coordination.Mcp.Server/*.csproj src/Coordination.Mcp.Server/packages.lock.json src/Coordination.Mcp.Server/
COPY src/Coordination.Gateway/*.csproj src/Coordination.Gateway/packages.lock.json src/Coordination.Gateway/
COPY src/Coordination.Telemetry/*.csproj src/Coordination.Telemetry/packages.lock.json src/Coordination.Telemetry/
COPY src/Coordination.TestHost/*.csproj src/Coordination.TestHost/packages.lock.json src/Coordination.TestHost/
COPY src/Coordination.Host/*.csproj src/Coordination.Host/packages.lock.json src/Coordination.Host/
COPY samples/Directory.Build.targets samples/
COPY samples/TicketTriage/*.csproj samples/TicketTriage/packages.lock.json samples/TicketTriage/
RUN --mount=type=cache,target=/nuget \
    dotnet restore src/Coordination.Host -a ${TARGETARCH:-$(dpkg --print-architecture)} -p:PublishReadyToRun=true \
    && dotnet restore samples/TicketTriage -a ${TARGETARCH:-$(dpkg --print-architecture)} -p:PublishReadyToRun=true

COPY src/ src/
# The page is built above, where Node is: here it is only embedded.
COPY --from=web /web/dist/ src/Coordination.Monitor/web/dist/
# The build has no Git history to take the version from.
ARG VERSION
# Compiled ahead of time, for one architecture (the lock files know none, so they are written anew here): a process that starts beside others takes less from them.
RUN --mount=type=cache,target=/nuget \
    dotnet publish src/Coordination.Host --no-restore -c Release -a ${TARGETARCH:-$(dpkg --print-architecture)} --no-self-contained -p:PublishReadyToRun=true -p:SkipWeb=true ${VERSION:+-p:Version=$VERSION} -o /out/host

FROM build AS build-triage
ARG TARGETARCH
ARG VERSION
COPY samples/TicketTriage/ samples/TicketTriage/
RUN --mount=type=cache,target=/nuget \
    dotnet publish samples/TicketTriage --no-restore -c Release -a ${TARGETARCH:-$(dpkg --print-architecture)} --no-self-contained -p:PublishReadyToRun=true -p:SkipWeb=true ${VERSION:+-p:Version=$VERSION} -o /out/triage

FROM build AS build-claims
ARG VERSION
COPY samples/Claims/ samples/Claims/
RUN --mount=type=cache,target=/nuget \
    for service in Api Assessment Payments Letters; do \
        dotnet publish samples/Claims/Claims.$service -c Release ${VERSION:+-p:Version=$VERSION} -o /out/claims/$service || exit; \
    done

FROM mcr.microsoft.com/dotnet/aspnet:11.0 AS claims
WORKDIR /app
COPY --from=build-claims /out/claims/ ./
USER $APP_UID

FROM mcr.microsoft.com/dotnet/aspnet:11.0 AS host
WORKDIR /app
COPY --from=build /out/host/ ./
USER $APP_UID
EXPOSE 8080
# Its address is 127.0.0.1 by default: a container says itself that others may reach it.
ENV Coordination__Urls=http://0.0.0.0:8080
ENTRYPOINT ["dotnet", "/app/coordination.dll"]
CMD ["host"]

# A Python agent beside its gateway.
FROM host AS claims-documents
USER root
RUN apt-get update && apt-get install --yes --no-install-recommends python3-venv && rm -rf /var/lib/apt/lists/*
COPY sdks/python/ /sdk/
RUN python3 -m venv /venv && /venv/bin/pip install --no-cache-dir /sdk
COPY samples/Claims/documents/ /documents/
USER $APP_UID
CMD ["gateway", "--", "/venv/bin/python", "/documents/reader.py"]

FROM mcr.microsoft.com/dotnet/aspnet:11.0 AS triage
WORKDIR /app
# A volume mounted here belongs to the program's user.
RUN mkdir /data && chown "$APP_UID" /data
COPY --from=build-triage /out/triage/ ./
USER $APP_UID
ENTRYPOINT ["dotnet", "/app/TicketTriage.dll"]
