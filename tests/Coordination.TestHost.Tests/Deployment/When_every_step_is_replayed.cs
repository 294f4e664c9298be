using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.TestHost.Tests.Deployment;

public sealed class When_every_step_is_replayed : IDisposable
{
    private readonly DirectoryInfo root = Directory.CreateTempSubdirectory("replays-");
    private readonly CancellationToken cancellationToken = TestContext.Current.CancellationToken;

    public void Dispose() => root.Delete(recursive: true);

    [Fact]
    public async Task Correct_agents_pass_and_an_unrecorded_value_is_found_with_its_path()
    {
        var build = new Build(Change.None);
        await using var engine = await Engine.StartAsync(
            root.FullName,
            services =>
                services
                    .AddRefunds(build)
                    .AddAgent<Varied>("plain")
                    .AddAgent<Inline>("inline", agent => agent.Inline = true)
                    .AddAgent<Varied>("varied", agent => (agent.StrictReplay, agent.WaitInPlace) = (true, TimeSpan.FromSeconds(1)))
        );
        var waiting = await engine.SubmitAsync("varied", new Case("waits"));
        string[] correct = ["parallel", "checkpoints", "race", "retry", "fallback", "submit", "fails", new('x', 300_000)];
        var input = System.Text.Json.JsonSerializer.SerializeToElement(new { kind = "record" });
        Contracts.V1.PlanStep counting = new()
        {
            Id = "one",
            AgentType = "varied",
            Input = input,
            Records = ["counter"],
        };
        var others = await engine.Runs.SubmitAsync(
            new Contracts.V1.RunPlan
            {
                Name = "others",
                Steps =
                [
                    counting,
                    counting with
                    {
                        Id = "two",
                        AgentType = "plain",
                    },
                    new()
                    {
                        Id = "three",
                        AgentType = "inline",
                        Input = input,
                    },
                ],
            },
            cancellationToken: cancellationToken
        );
        await Task.WhenAll(correct.SelectMany(kind => new[] { EndAsync(kind), EndAsync(kind, "plain") }));
        (await engine.Runs.WaitAsync(others, TimeSpan.FromSeconds(30), cancellationToken)).Status.ShouldBe("completed");
        await Engine.UntilAsync(async () => await engine.QuestionAsync(waiting) is not null, "the question");
        var calls = build.Calls.Count;

        await engine.Replays.CheckAsync(cancellationToken);

        build.Calls.Count.ShouldBe(calls);
        foreach (
            var (kind, path) in new[]
            {
                ("prompt", "messages[0]"),
                ("effect", "first at id"),
                ("child", "input.kind"),
                ("output", "output differs"),
            }
        )
        {
            await EndAsync(kind);
            (await Should.ThrowAsync<InvalidOperationException>(() => engine.Replays.CheckAsync(cancellationToken))).Message.ShouldContain(
                path
            );
        }

        async Task EndAsync(string kind, string agentType = "varied")
        {
            var run = await engine.Runs.WaitAsync(
                await engine.SubmitAsync(agentType, new Case(kind)),
                TimeSpan.FromSeconds(30),
                cancellationToken
            );
            run.Status.ShouldBe(kind == "fails" ? "failed" : "completed", kind[..Math.Min(kind.Length, 20)]);
        }
    }

    private sealed record Case(string Kind);

    private sealed class Inline : IAgent<Case, Guid>
    {
        public Task<Guid> ExecuteAsync(Case input, AgentContext context, CancellationToken cancellationToken) =>
            Task.FromResult(Guid.NewGuid());
    }

    private sealed class Varied(IChatClient model, Build build, RunClient runs) : IAgent<Case, string>
    {
        public async Task<string> ExecuteAsync(Case input, AgentContext context, CancellationToken cancellationToken)
        {
            switch (input.Kind)
            {
                case "waits":
                    await Task.WhenAll(
                        context.SleepAsync(TimeSpan.FromDays(1), cancellationToken),
                        context.ReceiveAsync<string>("note", TimeSpan.FromDays(1), cancellationToken),
                        context.AskPersonAsync<bool>("go", new("Go on?"), cancellationToken)
                    );
                    break;
                case "parallel":
                    await Task.WhenAll(AskAsync(context.NewId()), AskAsync(context.Now()), Act(context.NextRandom()), CallAsync("leaf"));
                    break;
                case "checkpoints":
                    for (var turn = context.Kept("turn", 0); turn < 3; turn++)
                    {
                        await AskAsync(turn);
                        await context.KeepAsync("turn", turn + 1);
                    }

                    break;
                case "race":
                    await context.WithTimeoutAsync("limit", TimeSpan.FromDays(1), _ => AskAsync(1), cancellationToken);
                    await context.TryReceiveAsync<string>("note", cancellationToken);
                    await Task.WhenAny(context.SleepAsync(TimeSpan.FromDays(1), cancellationToken), Act(1));
                    break;
                case "retry":
                    await Act(1);
                    return context.Attempt == 1 ? throw new TimeoutException() : "second";
                case "fallback":
                    try
                    {
                        await context.Read<int>("rate", null, _ => throw new PermanentFailure("No rate."));
                    }
                    catch (EffectFailure failure)
                    {
                        context.Missing("the rate", failure);
                    }

                    break;
                case "submit":
                    return $"{await runs.SubmitAsync(Plan.Named("other").Step("step", "varied", new Case("leaf")).Build(), cancellationToken: cancellationToken)}";
                case "record":
                    var counter = context.Record<int>("counter");
                    counter.Set(counter.Value + 1);
                    return $"{counter.Value}";
                case "fails":
                    await Act(1);
                    throw new PermanentFailure("It fails.");
                case "prompt":
                    await AskAsync(Random.Shared.Next());
                    break;
                case "effect":
                    await Act(Guid.NewGuid());
                    break;
                case "child":
                    await CallAsync($"{Guid.NewGuid()}");
                    break;
                case "output":
                    return $"{Guid.NewGuid()}";
                case { Length: > 100 }:
                    return input.Kind;
            }

            return "done";

            Task<ChatResponse> AskAsync(object value) => context.Ask(model, [new ChatMessage(ChatRole.User, $"{value} #0")]);

            Task Act(object id) => context.Effect("act", EffectClass.Keyed, new { id }, (_, _) => build.Make("act", 0));

            Task CallAsync(string kind) => context.CallAsync<string>("child", "varied", new Case(kind), cancellationToken);
        }
    }
}
