using System.Text.Json;
using Coordination.Models.Tests.Replay;
using Coordination.Store;
using Coordination.Workers;

namespace Coordination.Gateway.Tests.Differential;

/// <summary>Runs one source text on the engine, with a suspension at every sleep and with crashes, until it ends or needs a person.</summary>
internal sealed class SourceTrial(RemoteProgram host, string source, int seed = 0)
{
    private readonly Random random = new(seed);
    private readonly string ledger = $"{Guid.NewGuid()}";

    public MemoryJournal Journal { get; init; } = new(TimeProvider.System);
    public Dictionary<string, JsonElement> Answers { get; } = [];
    public Func<SessionSettings, SessionSettings> Configure { get; init; } = settings => settings;
    public int Crashes { get; private set; }
    public int Executions { get; private set; }

    /// <summary>Runs the source without the engine, with a context that only calls its functions.</summary>
    public Task<Outcome> DirectAsync() => AskAsync("direct");

    /// <summary>Returns what the target has seen.</summary>
    public async Task<string[]> CallsAsync() => (await AskAsync("calls")).Calls;

    /// <summary>Returns the program's results, or the failure or the question at which it has stopped.</summary>
    public async Task<(string[]? Results, Exception? End)> RunAsync()
    {
        var quietTimes = new QuietTimes();
        while (true)
        {
            (++Executions).ShouldBeLessThan(400, "the step never ends");
            var settings = RemoteProgram.Settings(Executions) with
            {
                DefaultsOfNewStep = ReleaseDefaults.Newest,
                Answers = Answers.ToDictionary(),
                Replay = () =>
                    new ReplaySettings
                    {
                        IsTransient = error => StepBackoff.BackoffIn(error) is not null,
                        QuietTime = length => quietTimes.Of(Guid.Empty, "", length),
                        LateCall = (length, quiet) => quietTimes.LateCall(Guid.Empty, "", length, quiet),
                    },
            };
            var crashPoint = seed % 3 > 0 && random.Next(4) == 0 ? random.Next(8) : -1;
            using var execution = new Execution(Configure(settings), Journal, new World(), crashPoint) { EndOfChild = EndOf };
            var output = Task.Run(() => host.ExecuteAsync("differential", new Input(source, ledger, "durable"), execution));
            await Task.WhenAny(output).WaitAsync(TimeSpan.FromSeconds(60));
            var end = output.Exception?.InnerException ?? execution.Session.Failures.Concealed;
            if (execution.HasCrashed)
                Crashes++;
            else if (end is null)
                return (Read(await output).Results, null);
            else if (end is SuspendSignal || StepBackoff.BackoffIn(end) is not null)
                Journal.Skipped += TimeSpan.FromMinutes(61);
            else
                return (null, end);
        }
    }

    /// <summary>The name of a vote has an equals sign.</summary>
    private static RunInfo EndOf(string child) =>
        child.Contains('=') ? TestAgentContext.Voted(DayOfWeek.Monday) : TestAgentContext.Completed("child", "done");

    private static Outcome Read(string json) => JsonSerializer.Deserialize<Outcome>(json, JsonSerializerOptions.Web)!;

    private async Task<Outcome> AskAsync(string mode)
    {
        using var execution = new Execution(RemoteProgram.Settings(1), new MemoryJournal(TimeProvider.System), new World(), crashPoint: -1);
        return Read(
            await host.ExecuteAsync("differential", new Input(source, ledger, mode), execution).WaitAsync(TimeSpan.FromSeconds(60))
        );
    }

    /// <param name="Results">Null if an exception has ended the program.</param>
    /// <param name="Calls">The effects that the target has seen, each with its tenant.</param>
    /// <param name="Error">The text of that exception.</param>
    public sealed record Outcome(string[]? Results, string[] Calls, string? Error);

    private sealed record Input(string Source, string Ledger, string Mode);
}
