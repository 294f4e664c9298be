# The Python agent, the bank and Prometheus share one image, which spares the cluster two more.
FROM mcr.microsoft.com/dotnet/runtime-deps:10.0 AS python
RUN apt-get update && apt-get install --yes --no-install-recommends python3-venv prometheus && rm -rf /var/lib/apt/lists/*
COPY sdk/ /sdk/
RUN python3 -m venv /venv && /venv/bin/pip install --no-cache-dir /sdk
COPY *.py /programs/
# This shell does not forward SIGTERM to the program.
CMD ["sh", "-c", "/venv/bin/python /programs/refund.py; exit"]

FROM mcr.microsoft.com/dotnet/aspnet:10.0 AS csharp
COPY published/ /app/
WORKDIR /app
ENTRYPOINT ["dotnet", "/app/Pay.dll"]
