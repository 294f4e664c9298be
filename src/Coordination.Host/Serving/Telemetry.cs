using Coordination.Telemetry;
using Npgsql;
using OpenTelemetry.Metrics;

namespace Coordination.Host.Serving;

/// <summary>Exports the host's telemetry over OTLP and for Prometheus, as far as these are configured.</summary>
internal static class Telemetry
{
    /// <summary>If false, the host omits the spans and metrics of the libraries that it uses, which saves CPU time.</summary>
    private const string Libraries = "COORDINATION_OTEL_LIBRARIES";

    public static void AddTelemetry(this IServiceCollection services, IConfiguration configuration, string service = "coordination-host")
    {
        PrometheusEndpoint.AddTo(services, configuration);
        var telemetry = OtlpExport.Add(services, configuration, service, logsByDefault: false, "MassTransit", "Npgsql");
        if (telemetry is null || string.Equals(configuration[Libraries], "false", StringComparison.OrdinalIgnoreCase))
            return;
        telemetry
            .WithTracing(tracing => tracing.AddSource("MassTransit").AddNpgsql())
            .WithMetrics(metrics => metrics.AddMeter("Coordination.*", "MassTransit", "Npgsql").AddAspNetCoreInstrumentation());
    }
}
