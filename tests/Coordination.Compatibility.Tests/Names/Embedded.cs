using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using Coordination.Monitor;
using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Compatibility.Tests.Names;

/// <summary>A program that embeds the backbone and its monitor, on a SQLite file, and what it tells of itself while it works.</summary>
public sealed class Embedded : IAsyncLifetime
{
    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("coordination-names-");
    private readonly ConcurrentDictionary<Instrument, bool> instruments = new();
    private readonly ActivityListener tracing = new();
    private readonly MeterListener measuring = new();
    private ImmutableHashSet<(string Span, string Tag)> spans = [];
    private WebApplication? app;

    public string Database => Path.Combine(folder.FullName, "coordination.db");

    public IServiceProvider Services => app!.Services;

    public HttpClient Monitor { get; } = new() { Timeout = TimeSpan.FromSeconds(30) };

    public IEnumerable<Instrument> Instruments => instruments.Keys;

    /// <summary>Names of spans with their tags, and each once without.</summary>
    public IEnumerable<(string Span, string Tag)> Spans => Volatile.Read(ref spans);

    public async ValueTask InitializeAsync()
    {
        Listen();
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        builder.Services.AddRoutingCore();
        builder.Services.AddCoordination(coordination =>
            coordination.UseInMemory().UseSqlite(Database).AddRuns().AddConsensus(Fleet.Voters)
        );
        builder.Services.AddFleet();
        builder.Services.AddCoordinationMonitor(monitor => monitor.AllowAnonymous([.. Enum.GetValues<MonitorRole>()]));
        app = builder.Build();
        app.MapCoordinationMonitor();
        await Services.GetRequiredService<SchemaMigrator>().MigrateAsync();
        await app.StartAsync();
        Monitor.BaseAddress = new Uri($"{app.Urls.First()}/coordination/api/v1/");
        await Eventually.Until(
            async () => (await Services.GetRequiredService<RunClient>().GetAgentTypesAsync()).Count >= Fleet.AgentTypes,
            TimeSpan.FromSeconds(30),
            "the agents"
        );
    }

    public async ValueTask DisposeAsync()
    {
        Monitor.Dispose();
        tracing.Dispose();
        measuring.Dispose();
        if (app is not null)
        {
            await app.StopAsync();
            await app.DisposeAsync();
        }
        folder.Delete(recursive: true);
    }

    private void Listen()
    {
        tracing.ShouldListenTo = source => source.Name == PersistenceMetrics.Name;
        tracing.Sample = (ref ActivityCreationOptions<ActivityContext> _) => ActivitySamplingResult.AllData;
        tracing.ActivityStopped = span =>
        {
            // After the first word comes which message or agent.
            var name = span.OperationName.Split(' ')[0];
            ImmutableInterlocked.Update(ref spans, seen => seen.Add((name, "")).Union(span.TagObjects.Select(tag => (name, tag.Key))));
        };
        ActivitySource.AddActivityListener(tracing);
        measuring.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter.Name == PersistenceMetrics.Name)
                instruments[instrument] = true;
        };
        measuring.Start();
    }
}

[CollectionDefinition(Name)]
public sealed class InOneProcess : ICollectionFixture<Embedded>
{
    public const string Name = "In one process";
}
