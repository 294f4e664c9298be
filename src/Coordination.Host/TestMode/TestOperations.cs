using System.Text.Json;
using Coordination.Gateway;
using Coordination.TestHost;
using Coordination.Workers;

namespace Coordination.Host.TestMode;

/// <summary>What a program's test can do with its host.</summary>
internal sealed class TestOperations(ProgramConnection program, ReleaseDefaults defaults) : IAsyncDisposable
{
    private static readonly (string InCSharp, string InSdk)[] TestHostNames =
    [
        (nameof(CoordinationTestHost.AdvanceAsync), "host.advance"),
        ($"{nameof(TestHostOptions)}.{nameof(TestHostOptions.Timeout)}", "the test host's timeout"),
        ($"threw {typeof(RunFailure).FullName}", "threw ChildRunFailure"),
        ($"threw {typeof(PermanentFailure).Namespace}.", "threw "),
        ($"threw {typeof(ProgramException).FullName}: ", "threw "),
    ];

    private readonly ScriptedModels models = new();
    private CoordinationTestHost? started;

    public bool HasStopped { get; private set; }

    private CoordinationTestHost Host => started ?? throw new InvalidOperationException("The first operation must be 'start'.");

    private ScriptedCrashes Crashes => (ScriptedCrashes)Host.Services.GetRequiredService<ICallInterceptor>();

    public async Task<object?> ExecuteAsync(JsonElement message, CancellationToken cancellationToken)
    {
        switch (message.Text("op"))
        {
            case "submit":
                return (await SubmitAsync(message, cancellationToken)).RunId;
            case "replay" when started is null:
                HasStopped = true;
                return await ReplayOperation.RunAsync(program, defaults, message, cancellationToken);
            case "runToEnd":
                return (await Host.RunToEndAsync(new RunHandle<JsonElement>(RunOf(message)), cancellationToken)).Value;
            case "questions":
                await SettleAsync(cancellationToken);
                return (await Host.Runs.GetTreeQuestionsAsync(RunOf(message), cancellationToken)).Select(open => new
                {
                    Id = open.QuestionId,
                    Text = open.Question,
                    open.Subject,
                    open.Assignee,
                });
            case "emitted":
                await SettleAsync(cancellationToken);
                return Host.Emitted(message.Text("event"));
            case "shown":
                await SettleAsync(cancellationToken);
                return await Host.Runs.GetStateJsonAsync(RunOf(message), message.Text("name"), cancellationToken);
            case "warnings":
                await SettleAsync(cancellationToken);
                var journal = await Host
                    .Services.GetRequiredService<JournalReader>()
                    .OfRunAsync(RunOf(message), -1, int.MaxValue, cancellationToken);
                var missing = (await Host.Runs.GetAsync(RunOf(message), cancellationToken))?.Missing ?? [];
                return journal
                    .Where(record => record.Tool == JournalKind.WarningTool)
                    .Select(record => record.Detail)
                    .Concat(missing)
                    .Distinct();
            case "modelRequests":
                await SettleAsync(cancellationToken);
                return models.RequestsOf(message.Text("backend"));
            default:
                await ActAsync(message, cancellationToken);
                return null;
        }
    }

    /// <summary>Returns an error's message. That of a failed run also has the tracebacks of its agents.</summary>
    public async Task<string> DescribeAsync(Exception error, CancellationToken cancellationToken)
    {
        var thrown = error is RunFailure failure ? await Host.ErrorsOfAsync(failure.Run, cancellationToken) : [];
        var message = error is ArgumentException invalid ? Text.Cause(invalid) : error.Message;
        string?[] parts = [message, .. thrown, models.Shortage];
        var text = string.Join('\n', parts.SelectMany(part => part?.Split('\n') ?? []).Where(line => !IsOwnFrame(line)));
        return TestHostNames.Aggregate(
            Replays.SdkNames.In(program, text),
            (renamed, name) => renamed.Replace(name.InCSharp, name.InSdk, StringComparison.Ordinal)
        );
    }

    public async ValueTask DisposeAsync()
    {
        // Only `stop` replays: without the program, a replay would never end.
        if (started is not null)
            await started.AbandonAsync();
        models.Dispose();
    }

    /// <summary>The frames of .NET are the engine's, and would hide the program's.</summary>
    private static bool IsOwnFrame(string line) =>
        line.StartsWith("   at Coordination.", StringComparison.Ordinal)
        || line.StartsWith("   at System.", StringComparison.Ordinal)
        || line.StartsWith("   at Microsoft.", StringComparison.Ordinal)
        || line.TrimStart().StartsWith("--- End of ", StringComparison.Ordinal);

    private static Guid RunOf(JsonElement message) =>
        Guid.TryParse(message.Text("runId"), out var id) ? id : throw JsonMembers.Invalid("runId", "a UUID");

    private async Task ActAsync(JsonElement message, CancellationToken cancellationToken)
    {
        switch (message.Text("op"))
        {
            case "start" when started is null:
                started = await StartAsync(message, cancellationToken);
                break;
            case "advance":
                await Host.AdvanceAsync(message.Duration("ms") ?? TimeSpan.Zero, cancellationToken);
                break;
            case "answer":
                await Host.AnswerAsync(RunOf(message), message.Text("question"), message.Value("answer"), cancellationToken);
                break;
            case "send":
                await SettleAsync(cancellationToken);
                await Host.Runs.SendAsync(RunOf(message), message.Text("name"), message.Member("payload"), id: null, cancellationToken);
                await SettleAsync(cancellationToken);
                break;
            case "cancel":
                await SettleAsync(cancellationToken);
                await Host.Runs.CancelAsync(RunOf(message), "test", cancellationToken: cancellationToken);
                await SettleAsync(cancellationToken);
                break;
            case "crash":
                Crashes.Add(message);
                break;
            case "stop":
                HasStopped = true;
                var unreached = Crashes.Unreached;
                await Host.DisposeAsync();
                if (unreached is not null)
                    throw new InvalidOperationException(unreached);
                break;
            case var unknown:
                throw new InvalidOperationException($"The test mode cannot do '{Text.Bounded(unknown, 50)}' now.");
        }
    }

    private Task<CoordinationTestHost> StartAsync(JsonElement message, CancellationToken cancellationToken)
    {
        var options = new TestHostOptions
        {
            Defaults = defaults.Release,
            ReplayEveryStep = message.Value("replay").ValueKind != JsonValueKind.False,
            SuspendAtEveryCall = message.Flag("suspendAtEveryCall"),
        };
        return CoordinationTestHost.StartAsync(
            coordination =>
            {
                models.AddTo(coordination.Services, message.Value("models")).AddStrictChecks().AddRemoteAgents(program);
                coordination.Services.AddSingleton<ICallInterceptor, ScriptedCrashes>();
                coordination.AddRuns(runs => runs.MaxDeadline = TimeSpan.FromDays(365));
                if (message.TextOrNull("consensus") is { } file)
                    coordination.AddConsensus(consensus => consensus.AddFile(file));
            },
            options with
            {
                Timeout = message.Duration("timeoutMs") ?? options.Timeout,
            },
            cancellationToken
        );
    }

    private Task<RunHandle<JsonElement>> SubmitAsync(JsonElement message, CancellationToken cancellationToken)
    {
        var (contract, input) = (RemoteContracts.Of(message), message.Value("input"));
        var plan = RunSettings.Of(message);
        if (message.Duration("withinMs") is { } time)
            plan += builder => builder.Within(time);
        var options = new SubmitOptions
        {
            Caller = message.Member("caller")?.Deserialize<Contracts.V1.RunCaller>(JsonSerializerOptions.Web),
            RequestBody = message.Member("requestBody"),
        };
        return message.TextOrNull("conversation") is { } key
            ? Host.Runs.Conversation(contract, key, plan: plan).SendAsync(input, $"{Guid.NewGuid()}", options, cancellationToken)
            : Host.Runs.SubmitAsync(contract, input, options, plan, cancellationToken);
    }

    private Task SettleAsync(CancellationToken cancellationToken) => Host.AdvanceAsync(TimeSpan.Zero, cancellationToken);
}
