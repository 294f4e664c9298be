using System.Text.Json;
using Coordination.AgentFramework;
using Coordination.Models.Tests.Replay;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;

namespace Coordination.Models.Tests.Durable;

/// <summary>Holds a conversation on a worker that dies just before or after random commits, and so loses all that it has not committed.</summary>
internal sealed class KilledWorker(GeneratedAgent agent, Random random)
{
    private static readonly WorkerMetrics Metrics = new();

    public int Kills { get; private set; }

    public async Task<List<string>> TalkAsync()
    {
        await using var services = new ServiceCollection().AddDurableAgent("test", agent.Build, agent.Configure).BuildServiceProvider();
        var start = new TurnStart(Guid.Empty, "key", 1, [], null);
        List<string> answers = [];
        foreach (var prompt in agent.Prompts)
        {
            var (answer, changes) = await TakeTurnAsync(services, start, prompt);
            answers.Add(answer);
            start = start with
            {
                Number = start.Number + 1,
                Parts = changes.Replaces ? [changes.Added!] : [.. start.Parts, changes.Added!],
                State = changes.State ?? start.State,
            };
        }

        return answers;
    }

    private async Task<(string Answer, TurnChanges Changes)> TakeTurnAsync(IServiceProvider services, TurnStart start, string prompt)
    {
        var (journal, answers) = (new MemoryJournal(TimeProvider.System), new Dictionary<string, JsonElement>());
        var (adapter, input) = (services.GetRequiredService<AgentRegistration>().Adapter, WholeJson.Of(new DurableAgentInput(prompt)));
        for (var (epoch, kills) = (1, 0); ; epoch++, journal.Skipped += TimeSpan.FromMinutes(5))
        {
            epoch.ShouldBeLessThan(100, "the turn never ends");
            // A third unknown outcome of one call would go to a person.
            using var execution = new Execution(Settings(epoch, answers), journal, new World(), kills < 2 ? random.Next(16) : -1)
            {
                TurnStart = start,
            };
            var output = Task.Run(() =>
                execution.ExecuteAsync(async () =>
                    (await adapter.ExecuteAsync(services, input, execution, CancellationToken.None)).GetProperty("text").GetString()!
                )
            );
            await Task.WhenAny(output).WaitAsync(Embedded.MaxWait);
            if (execution.HasCrashed)
            {
                (kills, Kills) = (kills + 1, Kills + 1);
            }
            else if (output.Exception?.InnerException is InputRequiredException question)
            {
                question.QuestionId.ShouldStartWith("approval:", customMessage: question.Question);
                answers[question.QuestionId] = JsonSerializer.SerializeToElement(agent.Approves(question.Question));
            }
            else if (execution.Suspension.Signal is not SuspendSignal)
            {
                var result = (await output, execution.Conversation.Changes()!);
                (await journal.LoadAsync(CancellationToken.None))
                    .Where(record => record.Tool is JournalKind.WarningTool or JournalKind.DivergenceTool)
                    .Select(record => record.Detail)
                    .ShouldBeEmpty();
                return result;
            }
        }
    }

    private static SessionSettings Settings(int epoch, Dictionary<string, JsonElement> answers) =>
        new()
        {
            Command = new ExecuteCommand
            {
                RunId = Guid.Empty,
                StepId = "step",
                Attempt = 1,
                AgentType = "test",
                Input = default,
                TimeoutMs = 0,
            },
            Policy = ReplayPolicies.For(true),
            DefaultsOfNewStep = new TestAgentContext { Defaults = TestDefaults.Newest }
                .Session
                .Defaults,
            Replay = () => new ReplaySettings(),
            AgentType = "test",
            Tenant = "default",
            Definition = "test",
            Epoch = epoch,
            Worker = "test",
            Answers = answers.ToDictionary(),
            Budgets = new UnlimitedRetries(),
            Times = new CallTimes(),
            Metrics = Metrics,
            Time = TimeProvider.System,
            Jitter = () => 0,
            Logger = NullLogger.Instance,
        };
}
