using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Telemetry.Tests;

/// <summary>Executes the run tree once. The worker is killed during its second model call.</summary>
public sealed class TracedRun : IAsyncLifetime
{
    internal const string Secret = "IBAN-DE02";
    internal const string LogLine = "A person has confirmed the case";

    private const string Consensus = """
        {
          "voters": [{ "name": "first", "family": "a" }, { "name": "second", "family": "b" }, { "name": "third", "family": "c" }],
          "policies": [{ "name": "closing", "version": 1, "rule": "majority", "voters": ["first", "second", "third"], "approval": true }]
        }
        """;

    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);
    private readonly string folder = Directory.CreateTempSubdirectory("coordination-").FullName;

    internal OtlpReceiver Receiver { get; private set; } = null!;
    internal Guid Id { get; private set; }
    internal string Trace { get; private set; } = "";
    internal string? ToolCallId { get; private set; }
    internal string? MonitorLink { get; private set; }

    /// <summary>The traces in which people answered.</summary>
    internal List<string> Requests { get; } = [];
    internal List<ReceivedSpan> Spans => [.. Receiver.Spans.Where(span => span.Trace == Trace)];
    internal int WorkersWithTokens =>
        Receiver.Metrics.Where(metric => metric.Name == "coordination.worker.model.tokens").Distinct().Count();

    public async ValueTask InitializeAsync()
    {
        var token = TestContext.Current.CancellationToken;
        var database = await (await TestServers.Postgres(token)).NewInstallationAsync(token);
        var broker = (await (await TestServers.Rabbit(token)).NewVirtualHostAsync(token)).ToString();
        Receiver = await OtlpReceiver.StartAsync();
        var held = new TaskCompletionSource<AnsweredCall>(TaskCreationOptions.RunContinuationsAsynchronously);
        var killed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var provider = ScriptedProvider.Start(
            async (request, aborted) =>
            {
                if (request.ToolCalls is not [var call])
                {
                    return Reply.ToolCall("process") with { Model = "gpt-4.1-2025" };
                }

                held.TrySetResult(call);
                await killed.Task.WaitAsync(aborted);
                return Reply.Text(Secret);
            }
        );
        var (url, consensus) = ($"http://127.0.0.1:{FreePort.Next()}", Path.Combine(folder, "consensus.json"));
        await File.WriteAllTextAsync(consensus, Consensus, token);
        using var host = new ExportingProcess(
            "coordination.dll",
            ["host", "--migrate", "--monitor", "--urls", url, "--broker", broker, "--database", database],
            Receiver.Url,
            ("Coordination__ConsensusFile", consensus),
            ("Coordination__Monitor__AllowAnonymous", "viewer"),
            ("Coordination__Monitor__TraceUrl", "https://jaeger.example.org/trace/{traceId}")
        );
        await Until(() => host.HasPrinted(url), "the host");
        string[] arguments = [broker, database, new Uri(provider.Endpoint, "/v1").ToString()];
        using var first = new ExportingProcess("Coordination.Telemetry.Worker.dll", arguments, Receiver.Url);
        using var second = new ExportingProcess("Coordination.Telemetry.Worker.dll", arguments, Receiver.Url);
        await using var client = new ServiceCollection().AddLogging().AddCoordinationClient(database).BuildServiceProvider();
        var runs = client.GetRequiredService<RunClient>();
        await Until(() => first.HasPrinted("up") && second.HasPrinted("up"), "the workers");
        await Eventually.Until(async () => (await runs.GetAgentTypesAsync(token)).Count == 5, Deadline, "the agent types", token);

        var decision = new DecisionPlan
        {
            Policy = "closing",
            Question = "Close the case?",
            Allow = "close",
            Others = ["keep"],
        };
        Id = await runs.SubmitAsync(
            Plan.Named("case")
                .Step("investigate", "investigator", new { text = Secret })
                .Step("close", "clerk", new { text = Secret }, after: ["investigate"], decision: decision),
            cancellationToken: token
        );
        var call = await held.Task.WaitAsync(Deadline, token);
        await Until(() => Receiver.Spans.Any(span => span.Name == "execute_tool process") && WorkersWithTokens == 1, "the first calls");
        (int.Parse(call.Result, CultureInfo.InvariantCulture) == first.Id ? first : second).Kill();
        killed.SetResult();
        var expireLease = new Statement("UPDATE coordination.step_claim SET expires_at = now() WHERE state = 'open'");
        await client.GetRequiredService<IUnitOfWorkFactory>().ExecuteAsync(expireLease, token);
        await AnswerAsync(runs, client.GetRequiredService<BallotClient>(), token);
        (await runs.WaitAsync(Id, Deadline, token)).Status.ShouldBe("completed");

        (Trace, ToolCallId) = (Receiver.Spans.First(span => span.Name == "execute_tool process").Trace, call.Id);
        await Until(IsExported, "the last spans, logs and metrics");
        using var http = new HttpClient { BaseAddress = new Uri($"{url}/coordination/api/v1/") };
        var (me, page) = (
            await http.GetFromJsonAsync<JsonElement>("me", token),
            await http.GetFromJsonAsync<JsonElement>($"runs/{Id}", token)
        );
        MonitorLink = me.GetProperty("traceUrl")
            .GetString()
            ?.Replace("{traceId}", page.GetProperty("traceId").GetString(), StringComparison.Ordinal);
    }

    public async ValueTask DisposeAsync()
    {
        await Receiver.DisposeAsync();
        Directory.Delete(folder, recursive: true);
    }

    internal List<ReceivedSpan> Named(string name) => Spans.FindAll(span => span.Name == name);

    private static Task Until(Func<bool> condition, string what) =>
        Eventually.Until(condition, Deadline, what, TestContext.Current.CancellationToken);

    /// <summary>A parent may end after its children, so the end of the run is not the last span.</summary>
    private bool IsExported()
    {
        var all = Receiver.Spans.ToList();
        var (known, killed) = (all.Select(span => span.Id).ToHashSet(StringComparer.Ordinal), Named("execute_tool process")[0].Instance);
        return all.Count(span => span.Name == "deliver run.completed.v1") >= 2
            && all.Count(span => span.Name == "step clerk") >= 2
            && Spans.TrueForAll(span => span.Parent is "" || span.Instance == killed || known.Contains(span.Parent))
            && Receiver.Logs.Any(log => log.Text == LogLine)
            && WorkersWithTokens == 2;
    }

    private async Task AnswerAsync(RunClient runs, BallotClient ballots, CancellationToken token)
    {
        await Eventually.Until(async () => (await runs.GetQuestionsAsync(Id, token)).Count == 1, Deadline, "the question", token);
        await InRequestAsync(() => runs.AnswerAsync(Id, "investigate", "confirm", new { text = Secret }, "ana", token));
        await Eventually.Until(
            async () => (await ballots.ListAsync("people", cancellationToken: token)).Count == 1,
            Deadline,
            "the ballot",
            token
        );
        var ballot = (await ballots.ListAsync("people", cancellationToken: token))[0];
        await InRequestAsync(() => ballots.AnswerAsync(ballot.BallotId, "close", "ana", cancellationToken: token));
    }

    private async Task InRequestAsync(Func<Task> answer)
    {
        using var request = new Activity("POST /answer") { ActivityTraceFlags = ActivityTraceFlags.Recorded };
        Requests.Add(request.Start().TraceId.ToHexString());
        await answer();
    }
}
