using System.Net;
using System.Text;
using Coordination.Persistence;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using OpenTelemetry;
using OpenTelemetry.Metrics;

namespace Coordination.Telemetry;

/// <summary>Serves Coordination's metrics at <c>/metrics</c>, on an address of its own and apart from the program's other exporters.</summary>
internal sealed class PrometheusEndpoint : IHostedService, IDisposable
{
    public const string Setting = "Coordination:MetricsUrl";

    private readonly HttpListener listener = new() { IgnoreWriteExceptions = true };
    private readonly TextExporter exporter = new();
    private readonly Lock gate = new();
    private readonly BaseExportingMetricReader reader;
    private readonly MeterProvider meters;
    private readonly Uri address;
    private volatile bool isClosed;

    /// <summary>Counts from now on, because a host creates all its services before it starts the first.</summary>
    private PrometheusEndpoint(Uri address)
    {
        this.address = address;
        reader = new BaseExportingMetricReader(exporter);
        meters = Sdk.CreateMeterProviderBuilder().AddMeter(PersistenceMetrics.Name).AddReader(reader).Build();
    }

    /// <summary>Registers the endpoint if the configuration names its address.</summary>
    /// <exception cref="OptionsValidationException">The address is invalid.</exception>
    public static void AddTo(IServiceCollection services, IConfiguration configuration)
    {
        if (FaultOf(configuration) is { } fault)
        {
            throw Invalid(fault);
        }

        if (AddressOf(configuration[Setting]) is { } address)
        {
            services.AddHostedService(_ => new PrometheusEndpoint(address));
        }
    }

    public static string? FaultOf(IConfiguration configuration) =>
        configuration[Setting] is { Length: > 0 } url && AddressOf(url) is null
            ? $"{Setting} is \"{url}\": expected http://ADDRESS:PORT without a path, such as http://0.0.0.0:9464."
            : null;

    public Task StartAsync(CancellationToken cancellationToken)
    {
        try
        {
            listener.Prefixes.Add($"http://{(address.Host == "0.0.0.0" ? "+" : address.Host)}:{address.Port}/");
            listener.Start();
        }
        catch (Exception error) when (error is HttpListenerException or System.Net.Sockets.SocketException)
        {
            throw Invalid($"{Setting} is \"{address.OriginalString}\", where the process cannot listen: {error.Message}");
        }

        _ = ServeAsync();
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken)
    {
        Close();
        return Task.CompletedTask;
    }

    public void Dispose()
    {
        Close();
        lock (gate)
        {
            meters.Dispose();
            reader.Dispose();
            exporter.Dispose();
        }
    }

    private static OptionsValidationException Invalid(string fault) => new(Setting, typeof(PrometheusEndpoint), [fault]);

    private static Uri? AddressOf(string? url) =>
        Uri.TryCreate(url?.Replace("://*", "://0.0.0.0", StringComparison.Ordinal), UriKind.Absolute, out var address)
        && address is { Scheme: "http", PathAndQuery: "/", UserInfo: "", Port: > 0 }
            ? address
            : null;

    private static bool IsDisconnection(Exception error) =>
        error is HttpListenerException or ObjectDisposedException or InvalidOperationException or IOException;

    private void Close()
    {
        isClosed = true;
        listener.Close();
    }

    /// <summary>Nothing waits for its end, because a listener that is closing may never complete a wait for a request.</summary>
    private async Task ServeAsync()
    {
        while (!isClosed)
        {
            try
            {
                Answer(await listener.GetContextAsync());
            }
            catch (Exception error) when (IsDisconnection(error))
            {
                // The scraper has gone, or the listener is closed.
            }
        }
    }

    private void Answer(HttpListenerContext context)
    {
        var response = context.Response;
        if (context.Request is not { HttpMethod: "GET", Url.AbsolutePath: "/metrics" })
        {
            response.StatusCode = (int)HttpStatusCode.NotFound;
            response.Close();
            return;
        }

        response.ContentType = PrometheusText.ContentType;
        // A scraper that does not read must not hold up the others.
        response.Close(Encoding.UTF8.GetBytes(Collect()), willBlock: false);
    }

    private string Collect()
    {
        lock (gate)
        {
            // The reader does not call the exporter if there is no metric.
            exporter.Text = "";
            reader.Collect();
            return exporter.Text;
        }
    }

    private sealed class TextExporter : BaseExporter<Metric>
    {
        public string Text { get; set; } = "";

        public override ExportResult Export(in Batch<Metric> batch)
        {
            var metrics = new List<Metric>();
            foreach (var metric in batch)
            {
                metrics.Add(metric);
            }

            Text = PrometheusText.Of(metrics);
            return ExportResult.Success;
        }
    }
}
