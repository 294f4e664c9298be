using Coordination.Persistence;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using OpenTelemetry;
using OpenTelemetry.Logs;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;

namespace Coordination.Telemetry;

/// <summary>The OpenTelemetry setup that the host and workers share.</summary>
internal static class OtlpExport
{
    /// <summary>Registers the exporters. Returns null if no collector is configured.</summary>
    /// <param name="services">The program's services.</param>
    /// <param name="configuration">Has the <c>OTEL_*</c> settings.</param>
    /// <param name="serviceName">The default service name.</param>
    /// <param name="logsByDefault">Whether logs are exported if <c>OTEL_LOGS_EXPORTER</c> is not set.</param>
    /// <param name="childrenOnly">The sources whose spans never start a trace.</param>
    public static OpenTelemetryBuilder? Add(
        IServiceCollection services,
        IConfiguration configuration,
        string serviceName,
        bool logsByDefault,
        params string[] childrenOnly
    )
    {
        if (string.IsNullOrWhiteSpace(configuration["OTEL_EXPORTER_OTLP_ENDPOINT"]))
        {
            return null;
        }

        var telemetry = services
            .AddOpenTelemetry()
            // AddService generates the instance id, without which replicas would write to one series. The environment overrides both.
            .ConfigureResource(resource =>
                resource.AddService(serviceName is "" ? "coordination" : serviceName).AddEnvironmentVariableDetector()
            )
            .WithTracing(tracing =>
                tracing.AddSource(PersistenceMetrics.Name).AddProcessor(new HousekeepingFilter(childrenOnly)).AddOtlpExporter()
            )
            .WithMetrics(metrics => metrics.AddMeter(PersistenceMetrics.Name).AddOtlpExporter());
        var withLogs = configuration["OTEL_LOGS_EXPORTER"] is { Length: > 0 } exporters
            ? exporters.Contains("otlp", StringComparison.OrdinalIgnoreCase)
            : logsByDefault;
        return withLogs
            ? telemetry.WithLogging(
                logs => logs.AddOtlpExporter(),
                options => (options.IncludeScopes, options.IncludeFormattedMessage) = (true, true)
            )
            : telemetry;
    }
}
