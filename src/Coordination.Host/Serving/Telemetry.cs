using Coordination.Telemetry;
using Npgsql;
using OpenTelemetry.Metrics;

namespace Coordination.Host.Serving;

/// <summary>Exports the host's telemetry over OTLP, if a collector is configured.</summary>
internal static class Telemetry
{
    public static void AddTelemetry(this IServiceCollection services, IConfiguration configuration) =>
        OtlpExport
            .Add(services, configuration, "coordination-host", logsByDefault: false, "MassTransit", "Npgsql")
            ?.WithTracing(tracing => tracing.AddSource("MassTransit").AddNpgsql())
            .WithMetrics(metrics => metrics.AddMeter("Coordination.*", "MassTransit", "Npgsql").AddAspNetCoreInstrumentation());
}
