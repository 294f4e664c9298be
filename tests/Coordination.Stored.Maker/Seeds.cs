using System.Net.Http.Json;
using System.Text.Json;
using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Compatibility.Tests.Stored;

/// <summary>Brings one run or ballot into each state in which a process can leave it.</summary>
internal sealed class Seeds(WebApplication app, Pace pace, StoredWork work) : IDisposable
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(2);
    private readonly HttpClient monitor = new() { BaseAddress = new Uri($"{app.Urls.First()}/coordination/api/v1/") };
    private readonly RunClient runs = app.Services.GetRequiredService<RunClient>();
    private readonly BallotClient ballots = app.Services.GetRequiredService<BallotClient>();

    public void Dispose() => monitor.Dispose();

    public async Task SowAsync()
    {
        await ParentAsync("parent");
        await LetterAsync("large-completed");
        await LetterAsync("large-drafted", "recorded");
        await LetterAsync("large-written", "begun");
        await HeldAsync("held");

        await RunAsync("completed", "keyed", until: "completed");
        await RunAsync("resolved", "final", "lost", until: "input-wait");
        await ResolveAsync("resolved");

        // Killed in the middle of an attempt, at each place where the journal stands otherwise.
        await RunAsync("begun", "keyed", "begun");
        await RunAsync("intended", "keyed", "intended");
        await RunAsync("made", "keyed", "made");
        await RunAsync("found", "probed", "made");
        await RunAsync("unsure", "final", "made");
        await RunAsync("recorded", "final", "recorded");

        // Waiting, for different things.
        await RunAsync("doubtful", "final", "lost", until: "input-wait");
        await RunAsync("asked", "asked", until: "input-wait");
        await RunAsync("busy", "busy", until: "retry-wait");
        await RunAsync("first", "keyed", "begun", agent: "window");
        await RunAsync("second", "keyed", until: "dispatched", agent: "window");

        // On their way back.
        await RunAsync("undoing", "keyed", "undoing", then: new Refund("undoing-next", "refused", ""));
        await RunAsync("undone", "keyed", "undone", then: new Refund("undone-next", "refused", ""));
        await RunAsync("cancelled", "keyed", until: "dispatched", then: new Refund("cancelled-next", "keyed", "begun"));
        await StoppedAsync("cancelled-next");
        await CancelAsync("cancelled");

        await BallotAsync("counted", until: "decided");
        await BallotAsync("disputed", until: "people", flags: ["fraud"]);
        await BallotAsync("half-counted", "voting");
        await RunAsync("voted-on", "decided", "voting", decision: true);
        await ParkAsync("parked");
    }

    /// <summary>What needs teams, or queues that outlast a process.</summary>
    /// <param name="submitter">The connection string of the team that submits.</param>
    public async Task SowOnServersAsync(string submitter)
    {
        await using var team = new ServiceCollection().AddCoordinationClient(submitter).BuildServiceProvider();
        var refund = new Refund("team-submitted", "final", "recorded");
        work.Runs[refund.Order] = await team.GetRequiredService<RunClient>().SubmitAsync(PlanOf(refund));
        await StoppedAsync(refund.Order);

        await RunAsync("answered", "keyed", Pace.Later);
        await BallotAsync("cast", Pace.Later);
        work.Runs["queued"] = await runs.SubmitAsync(
            PlanOf(new Refund("queued", "keyed", ""), "night"),
            new SubmitOptions { Requester = "shop", Tenant = Teams.NightTenant }
        );
        await RunIsAsync("queued", "dispatched");
    }

    public static RunPlan PlanOf(Refund refund, string agent = "refund", Refund? then = null, bool decision = false)
    {
        var plan = Plan.Named(refund.Order)
            .Step(
                "pay",
                agent,
                refund,
                timeout: TimeSpan.FromHours(2),
                retry: new RetryPolicy { MaxAttempts = 20 },
                compensateWith: agent == "night" ? agent : "refund",
                decision: decision
                    ? new DecisionPlan
                    {
                        Policy = "refund",
                        Question = "Refund or review?",
                        Allow = "refund",
                        Others = ["review"],
                    }
                    : null
            );
        plan = then is null ? plan : plan.Step("next", agent, then, after: ["pay"], timeout: TimeSpan.FromHours(2));
        return plan.Within(TimeSpan.FromDays(1)).Build();
    }

    private async Task RunAsync(
        string name,
        string way,
        string stop = "",
        string? until = null,
        string agent = "refund",
        Refund? then = null,
        bool decision = false
    )
    {
        var refund = new Refund(name, way, stop);
        await SubmitAsync(PlanOf(refund, agent, then, decision));
        if (until is null)
            await StoppedAsync(name);
        else
            await RunIsAsync(name, until);
    }

    private async Task SubmitAsync(RunPlan plan) =>
        work.Runs[plan.Name] = await runs.SubmitAsync(plan, new SubmitOptions { Requester = "shop" });

    /// <summary>A parent that is suspended until its remaining child runs end.</summary>
    private async Task ParentAsync(string name)
    {
        await SubmitAsync(PlanOf(new Refund(name, "", ""), "parent"));
        foreach (var child in ParentAgent.Children.Where(child => child.Stop.Length > 0))
            await StoppedAsync(child.Order);
        foreach (var child in (await DetailAsync(name)).GetProperty("children").GetProperty("rows").EnumerateArray())
            work.Runs[child.GetProperty("name").GetString()!] = child.GetProperty("runId").GetGuid();
        await RunIsAsync("child-completed", "completed");
        await StepSaysAsync(name, "waits for");
    }

    /// <summary>A run with a large input, a large conversation and a large output, which the second step takes.</summary>
    private async Task LetterAsync(string name, string stop = "")
    {
        var plan = Plan.Named(name)
            .Step("write", "writer", new Letter(name, stop, LargeTexts.Complaint(name)), timeout: TimeSpan.FromHours(2))
            .Step(
                "mail",
                "mailer",
                new { order = name, stop },
                inputFrom: new Dictionary<string, string> { ["text"] = "write#/text" },
                timeout: TimeSpan.FromHours(2)
            );
        await SubmitAsync(plan.Within(TimeSpan.FromDays(1)).Build());
        await (stop.Length > 0 ? StoppedAsync(name) : runs.WaitAsync(work.Runs[name], MaxWait));
    }

    /// <summary>A stop that has ended, and one that holds a run.</summary>
    private async Task HeldAsync(string name)
    {
        const string Note = "vouchers are printed twice";
        var stops = app.Services.GetRequiredService<StopClient>();
        await stops.ResumeAsync((await stops.StopAsync(StopTarget.Agent("refund"), "ann", "false alarm")).Stop.Id, "ann");
        work.Stops[name] = (await stops.StopAsync(StopTarget.Tool("voucher"), "ann", Note)).Stop.Id;
        await SubmitAsync(PlanOf(new Refund(name, "voucher", "")));
        await StepSaysAsync(name, Note);
    }

    private async Task ResolveAsync(string name)
    {
        var doubt = (await app.Services.GetRequiredService<EffectClient>().ListAsync(work.Runs[name], "indoubt")).Single();
        await runs.AnswerAsync(
            work.Runs[name],
            "pay",
            doubt.QuestionId,
            new
            {
                verdict = "happened",
                result = new Receipt(name),
                by = "ann",
            },
            "ann"
        );
        await RunIsAsync(name, "completed");
    }

    /// <summary>By the monitor, which writes down who did it.</summary>
    private async Task CancelAsync(string name)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, "operations")
        {
            Content = JsonContent.Create(
                new
                {
                    kind = "run.cancel",
                    targets = new[] { new { run = work.Runs[name] } },
                    reason = "ordered twice",
                }
            ),
        };
        request.Headers.Add("X-Coordination", "1");
        request.Headers.Add("Idempotency-Key", Guid.NewGuid().ToString());
        using var answer = await monitor.SendAsync(request);
        answer.EnsureSuccessStatusCode();
        await RunIsAsync(name, "cancelling");
    }

    private async Task BallotAsync(string name, string stop = "", string until = "voting", string[]? flags = null)
    {
        work.Ballots[name] = await ballots.OpenAsync(
            new BallotRequest
            {
                Policy = "refund",
                Question = "Refund or review?",
                Options = [BallotRequest.Option("refund"), BallotRequest.Option("review")],
                Subject = new Refund(name, "keyed", stop),
                Flags = flags,
                Requester = "shop",
            }
        );
        await Eventually.Until(async () => (await ballots.GetAsync(work.Ballots[name]))?.Status == until, MaxWait, $"{name} to be {until}");
        if (stop.Length > 0)
            await StoppedAsync(name);
    }

    /// <summary>A submission that could not be handled.</summary>
    private async Task ParkAsync(string name)
    {
        var id = work.Runs[name] = Guid.CreateVersion7();
        var submission = new SubmitRun
        {
            RunId = id,
            Plan = PlanOf(new Refund(name, "keyed", "")),
            Requester = "shop",
        };
        var envelope = app.Services.GetRequiredService<EnvelopeFactory>().Root(id) with { RunId = id };
        await app
            .Services.GetRequiredService<IDeadLetters>()
            .ParkAsync(
                new ParkedMessage
                {
                    Endpoint = Wire.RunsEndpoint,
                    Reason = "HANDLER_FAILED",
                    Detail = "The disk was full.",
                    Message = ContractOutgoing.To(Wire.RunsEndpoint, submission, envelope),
                    Attempts = 3,
                    Failures =
                    [
                        new FreshFailure(1, "HANDLER_FAILED", "System.IO.IOException", "The disk was full.", TimeSpan.FromSeconds(9)),
                    ],
                }
            );
    }

    private Task StoppedAsync(string name) => Eventually.Until(() => pace.Stopped.Contains(name), MaxWait, $"{name} to stop");

    private Task<JsonElement> DetailAsync(string name) => monitor.GetFromJsonAsync<JsonElement>($"runs/{work.Runs[name]}");

    private Task StepSaysAsync(string name, string note) =>
        Eventually.Until(
            async () => (await DetailAsync(name)).GetProperty("steps").GetRawText().Contains(note, StringComparison.Ordinal),
            MaxWait,
            $"the step of {name} to say '{note}'"
        );

    private Task RunIsAsync(string name, string status) =>
        Eventually.Until(
            async () =>
            {
                var run = await DetailAsync(name);
                return run.GetProperty("run").GetProperty("status").GetString() == status
                    || run.GetProperty("steps").EnumerateArray().Any(step => step.GetProperty("status").GetString() == status);
            },
            MaxWait,
            $"{name} to be {status}"
        );
}
