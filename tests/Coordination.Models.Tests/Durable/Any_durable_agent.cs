using Coordination.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Models.Tests.Durable;

/// <summary>Runs random applications of Agent Framework directly and through <c>AddDurableAgent</c>. COORDINATION_PROGRAMS raises their number.</summary>
[Trait("tier", "ci"), Trait("tier", "wide"), Trait("kind", "counterexample")]
public sealed class Any_durable_agent
{
    private const int LeastPrograms = 12;

    private static readonly int Programs = int.TryParse(Environment.GetEnvironmentVariable("COORDINATION_PROGRAMS"), out var wanted)
        ? Math.Max(wanted, LeastPrograms)
        : LeastPrograms;

    private static IEnumerable<int> Seeds => Enumerable.Range(TestSeed.First(0), Programs);

    [Fact]
    public async Task Behaves_as_without_the_library_although_it_is_suspended_at_every_call()
    {
        List<string> failures = [];
        foreach (var seeds in Seeds.Chunk(LeastPrograms))
        {
            var agents = seeds.ToDictionary(seed => seed, seed => new GeneratedAgent(seed));
            await using var host = await DurableChat.StartAsync(services =>
                agents.ToList().ForEach(one => services.AddDurableAgent($"agent-{one.Key}", one.Value.Build, one.Value.Configure))
            );
            foreach (var (seed, agent) in agents)
            {
                await CompareAsync(
                    seed,
                    agent,
                    failures,
                    async () =>
                    {
                        List<string> answers = [];
                        foreach (var prompt in agent.Prompts)
                            answers.Add(
                                await host.SendAsync(prompt, question => agent.Approves(question.Question), $"agent-{seed}").TextAsync()
                            );
                        return (answers, 0);
                    }
                );
            }
        }

        failures.Take(3).ShouldBeEmpty(Summary(failures));
    }

    [Fact]
    public async Task Behaves_as_without_the_library_although_its_worker_is_killed()
    {
        var (failures, kills) = (new List<string>(), 0);
        foreach (var seed in Seeds)
        {
            var agent = new GeneratedAgent(seed);
            var worker = new KilledWorker(agent, new Random(seed));
            await CompareAsync(seed, agent, failures, async () => (await worker.TalkAsync(), worker.Kills));
            kills += worker.Kills;
        }

        failures.Take(3).ShouldBeEmpty(Summary(failures));
        kills.ShouldBeGreaterThan(Programs);
        TestContext.Current.TestOutputHelper!.WriteLine($"{Programs} programs, {kills} kills");
    }

    [Fact]
    public async Task Of_the_ordinary_run_has_every_tool_and_every_kind_of_result()
    {
        var agents = Enumerable.Range(0, LeastPrograms).Select(seed => new GeneratedAgent(seed)).ToList();
        foreach (var agent in agents)
            await agent.TalkDirectlyAsync();

        var calls = string.Join('\n', agents.SelectMany(agent => agent.Calls));
        var results = string.Join('\n', agents.SelectMany(agent => agent.Model.Requests).SelectMany(request => request.Results));
        Assert.All([" view ", " seat ", " pay ", " refund ", " check ", " note ", " sub"], tool => calls.ShouldContain(tool));
        Assert.All(["invocation rejected", "Error: Function failed.", "<"], result => results.ShouldContain(result));
        agents.Select(agent => agent.Streams).Distinct().Count().ShouldBe(2);
        agents
            .Where(agent => agent.Shape is Shape.Handoff or Shape.HandoffThatStays)
            .SelectMany(agent => agent.Model.Requests)
            .ShouldContain(request => request.Text.Contains("You are bob.") || request.Text.Contains("You are cy."));
    }

    private static string Summary(List<string> failures) =>
        $"{failures.Count} of {Programs} differ:\n{string.Join('\n', failures.Select(failure => string.Join(' ', failure.Split('\n')[..2])))}";

    private static async Task CompareAsync(
        int seed,
        GeneratedAgent durable,
        List<string> failures,
        Func<Task<(List<string> Answers, int Kills)>> talk
    )
    {
        try
        {
            var direct = new GeneratedAgent(seed);
            var expected = await direct.TalkDirectlyAsync();
            var (answers, kills) = await talk();

            Compare(
                "request",
                durable.Model.Requests.Select(request => request.Text),
                direct.Model.Requests.Select(request => request.Text),
                kills
            );
            Compare("call", durable.Calls, direct.Calls, kills);
            Compare("question", durable.Questions, direct.Questions, 0);
            answers.Select(Ordered).ShouldBe(expected.Select(Ordered));
        }
        catch (Exception error)
        {
            failures.Add($"{durable}\n{error}");
        }

        string Ordered(string answer) =>
            durable.Shape == Shape.Concurrent
                ? string.Join('.', answer.Split('.', StringSplitOptions.TrimEntries).Order(StringComparer.Ordinal))
                : answer;

        // A kill repeats only the calls that it has interrupted, with the same state.
        void Compare(string kind, IEnumerable<string> seen, IEnumerable<string> alone, int kills)
        {
            var isConcurrent = durable.Shape == Shape.Concurrent;
            (seen.Count() - alone.Count()).ShouldBeLessThanOrEqualTo(kills * (isConcurrent ? 2 : 1), $"{kind}s in addition");
            (seen, alone) = kills > 0 ? (seen.Distinct(), alone.Distinct()) : (seen, alone);
            (seen, alone) = isConcurrent ? (seen.Order(StringComparer.Ordinal), alone.Order(StringComparer.Ordinal)) : (seen, alone);
            foreach (var (actual, wanted) in seen.Append("the end").Zip(alone.Append("the end")))
                Assert.True(actual == wanted, $"A {kind} differs.\n{actual}\nWithout the library:\n{wanted}");
        }
    }
}
