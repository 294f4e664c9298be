using Coordination.Telemetry;
using Microsoft.Extensions.Configuration;

namespace Microsoft.Extensions.Hosting;

/// <summary>Adds OpenTelemetry to a program that uses Coordination.</summary>
public static class TelemetryBuilderExtensions
{
    /// <summary>
    /// Exports traces, metrics and logs over OTLP if <c>OTEL_EXPORTER_OTLP_ENDPOINT</c> is set. The other <c>OTEL_*</c> settings apply as usual, and
    /// each process gets its own <c>service.instance.id</c>. Serves <c>/metrics</c> for Prometheus if <c>Coordination:MetricsUrl</c> is set.
    /// </summary>
    /// <param name="builder">The program's builder.</param>
    /// <param name="serviceName">The service name, unless <c>OTEL_SERVICE_NAME</c> is set. Default: the application's name.</param>
    public static IHostApplicationBuilder AddCoordinationTelemetry(this IHostApplicationBuilder builder, string? serviceName = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        if (!builder.Properties.TryAdd(typeof(TelemetryBuilderExtensions), true))
        {
            return builder;
        }

        // The SDK reads the program's configuration, and an empty builder has no environment variables in it.
        var missing = Environment
            .GetEnvironmentVariables()
            .Keys.OfType<string>()
            .Where(name => name.StartsWith("OTEL_", StringComparison.Ordinal) && builder.Configuration[name] is null);
        builder.Configuration.AddInMemoryCollection(
            missing.ToDictionary(name => name, Environment.GetEnvironmentVariable, StringComparer.Ordinal)
        );
        PrometheusEndpoint.AddTo(builder.Services, builder.Configuration);
        OtlpExport.Add(
            builder.Services,
            builder.Configuration,
            serviceName ?? builder.Environment.ApplicationName,
            logsByDefault: true,
            "Npgsql"
        );
        return builder;
    }
}
