using System.Diagnostics;
using System.Text.Json;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Models.Tests.Replay;

/// <summary>A worker process for random programs. Their worlds survive it in append-only files.</summary>
/// <param name="Broker">The address of RabbitMQ.</param>
/// <param name="Database">The connection string of PostgreSQL.</param>
/// <param name="Folder">Contains one file for each world.</param>
/// <param name="FatalAct">The number of the act after which it kills itself, before it can record the outcome; 0 for none.</param>
internal sealed record ProgramWorker(string Broker, string Database, string Folder, int FatalAct = 0)
{
    public const int Programs = 24;

    private const string Variable = "COORDINATION_PROGRAM_WORKER";

    /// <summary>Null unless <see cref="Start"/> has started this process.</summary>
    public static ProgramWorker? Current =>
        Environment.GetEnvironmentVariable(Variable) is { } json ? JsonSerializer.Deserialize<ProgramWorker>(json) : null;

    public static Node ProgramOf(int seed) => Node.Draw(new Random(seed), HopsOf(seed));

    public static string RecordOf(int seed) => $"count/{seed}";

    /// <summary>Runs a test class in a second process, where it must call <see cref="RunAsync"/>.</summary>
    public Process Start(Type test) =>
        Process.Start(
            new ProcessStartInfo("dotnet", [test.Assembly.Location, "-class", test.FullName!])
            {
                UseShellExecute = false,
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                Environment = { [Variable] = JsonSerializer.Serialize(this) },
            }
        )!;

    public World Load(int seed, Action<string[]>? log = null)
    {
        var world = new World { Seed = seed, Log = log };
        foreach (var line in File.Exists(FileOf(seed)) ? File.ReadAllLines(FileOf(seed)) : [])
            world.Restore(line.Split('\t'));
        return world;
    }

    /// <summary>Executes steps until standard input closes, so that the worker cannot outlive the test.</summary>
    public async Task RunAsync(CancellationToken token)
    {
        using var self = Process.GetCurrentProcess();
        var (gate, acts) = (new Lock(), 0);
        var builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.AddCoordination(c => c.UseRabbitMq(Broker).UsePostgres(Database));
        builder
            .Services.AddSingleton(Enumerable.Range(0, Programs).Select(seed => Load(seed, change => Append(seed, change))).ToArray())
            .AddAgent<Parent>("strict", agent => (agent.WaitInPlace, agent.StrictReplay) = (TimeSpan.Zero, true))
            .AddAgent<Parent>("default", agent => agent.WaitInPlace = TimeSpan.Zero)
            .AddAgent<Child>("child");
        // On a slow machine, expired leases count as crashes too.
        builder.Services.ConfigureWorkers(workers =>
            (workers.LeaseTtl, workers.PollInterval, workers.MaxCrashes) = (TimeSpan.FromSeconds(3), TimeSpan.FromMilliseconds(100), 100)
        );
        using var host = builder.Build();
        await host.StartAsync(token);
        await using var input = Console.OpenStandardInput();
        await input.CopyToAsync(Stream.Null, token);

        void Append(int seed, string[] change)
        {
            // The lock keeps the kill from truncating another thread's line.
            lock (gate)
            {
                File.AppendAllLines(FileOf(seed), [string.Join('\t', change)]);
                if (change is ["act", ..] && ++acts == FatalAct)
                    self.Kill();
            }
        }
    }

    private static Hops HopsOf(int seed) => seed % 4 < 2 ? Hops.None : Hops.Named;

    private string FileOf(int seed) => Path.Combine(Folder, $"{seed}.tsv");

    internal sealed record Input(int Seed, string Act = "");

    private sealed class Parent(World[] worlds) : IAgent<Input, string>
    {
        public Task<string> ExecuteAsync(Input input, AgentContext context, CancellationToken cancellationToken) =>
            new ProgramAgent(context, worlds[input.Seed], namesBranches: HopsOf(input.Seed) == Hops.Named)
            {
                // A sleep of up to a second may stay in its slot.
                Hour = TimeSpan.FromSeconds(1.2),
                // A backoff of up to five seconds would neither suspend the step nor reach a fallback.
                Backoff = TimeSpan.FromSeconds(5.5),
                RecordName = RecordOf(input.Seed),
            }.RunAsync(ProgramOf(input.Seed), "");
    }

    private sealed class Child(World[] worlds) : IAgent<Input, string>
    {
        public Task<string> ExecuteAsync(Input input, AgentContext context, CancellationToken cancellationToken) =>
            worlds[input.Seed].ActAsync($"{context.RunId}", input.Act);
    }
}
