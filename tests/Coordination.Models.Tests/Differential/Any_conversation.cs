using System.Collections.Concurrent;
using Coordination.AgentFramework;
using Coordination.Models.Tests.Agents;
using Coordination.Testing;
using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Agents.AI;
using Microsoft.Extensions.AI;

namespace Coordination.Models.Tests.Differential;

/// <summary>Seeded random conversations, each held three times: by the SDK alone, through the library, and with a restart after every turn.</summary>
[Trait("kind", "counterexample"), Trait("req", "WAL-04")]
[Trait("tier", "ci")]
[Trait("tier", "wide")]
public sealed class Any_conversation
{
    /// <summary>These few seeds have every feature of a conversation, as a test below checks. The extended suite tries more combinations of them.</summary>
    private const int LeastSeeds = 6;

    private static readonly int Seeds = int.TryParse(Environment.GetEnvironmentVariable("COORDINATION_CONVERSATIONS"), out var wanted)
        ? Math.Max(wanted, LeastSeeds)
        : LeastSeeds;

    public enum Way
    {
        FunctionInvocation,
        ToolLoop,
        HostedAgent,
        StreamingToolLoop,
        StreamingAgent,
    }

    public static MatrixTheoryData<string, Way> Cases =>
        new(["OpenAIChat", "OpenAIResponses", "OpenAIResponses stateless", "Anthropic"], Enum.GetValues<Way>());

    [Theory, MemberData(nameof(Cases))]
    public async Task Sends_the_same_requests_and_makes_the_same_calls_as_without_the_library(string wire, Way way)
    {
        foreach (var seed in Enumerable.Range(TestSeed.First(0), Seeds))
        {
            var conversation = ConversationOf(way, seed);
            var alone = await HoldAsync(conversation, wire, way, context: null, restarts: null);
            foreach (var restarts in new[] { null, new Random(SeedOf(way, seed)) })
            {
                // The SDK sends tools and a response format together. By default, Ask<T> deliberately does not.
                var context = new TestAgentContext { ResponseFormatWithTools = true };
                var journaled = await HoldAsync(conversation, wire, way, context, restarts);

                var which = $"seed {seed}, {journaled.Attempts} attempts";
                journaled.Requests.ShouldBe(alone.Requests, which);
                journaled.Calls.ShouldBe(alone.Calls, which);
                journaled.Result.ShouldBe(alone.Result, which);
                journaled.Attempts.ShouldBe(restarts is null ? 1 : alone.Requests.Length + 1, which);
            }
        }
    }

    [Fact]
    public void Of_the_ordinary_run_has_every_tool_both_kinds_of_invocation_and_every_kind_of_content()
    {
        var all = new List<Conversation>();
        foreach (var way in Enum.GetValues<Way>())
        {
            var ofWay = Enumerable.Range(0, LeastSeeds).Select(seed => ConversationOf(way, seed)).ToList();
            var called = ofWay.SelectMany(conversation => conversation.Items).OfType<ToolCallItem>().Select(call => call.Name);
            Conversation.Tools(new()).Select(tool => tool.Function.Name).Except(called).ShouldBeEmpty($"{way}");
            ofWay.DistinctBy(conversation => conversation.IsParallel).Count().ShouldBe(2, $"{way}");
            all.AddRange(ofWay);
        }

        var kinds = typeof(ReplyItem).Assembly.GetTypes().Where(type => type.IsSubclassOf(typeof(ReplyItem)));
        kinds.Except(all.SelectMany(conversation => conversation.Items).Select(item => item.GetType())).ShouldBeEmpty();
        all.ShouldContain(conversation => conversation.IsStructured);
    }

    /// <summary>Gives each way its own conversations.</summary>
    private static int SeedOf(Way way, int seed) => ((int)way * 1_000_000) + seed;

    private static Conversation ConversationOf(Way way, int seed) => new(SeedOf(way, seed), mayBeStructured: way < Way.HostedAgent);

    private static async Task<(string[] Requests, string[] Calls, string Result, int Attempts)> HoldAsync(
        Conversation conversation,
        string wire,
        Way way,
        TestAgentContext? context,
        Random? restarts
    )
    {
        var calls = new ConcurrentQueue<string>();
        await using var provider = ScriptedProvider.Start(request =>
        {
            // A stop ends the attempt at this turn's first effect, or before the next turn.
            if (restarts is not null)
            {
                context!.Stops.Add(restarts.Next(2) == 0 ? StopTarget.Everything : StopTarget.Tool("model"));
            }

            return conversation.Answer(request);
        });
        var model = provider.Client(
            Enum.Parse<WireFormat>(wire.Split(' ')[0]),
            settings: new() { Stateless = wire.EndsWith("stateless", StringComparison.Ordinal) }
        );
        for (var attempts = 1; ; attempts++, context = await context!.NextAttemptAsync())
        {
            try
            {
                var result = await TalkAsync(conversation, way, model, context, calls);
                // The last restart comes after the last turn.
                if (context is not { Stops.Count: > 0 })
                {
                    provider.Refusals.ShouldBeEmpty();
                    return ([.. provider.Requests.Select(Conversation.Comparable)], [.. calls.Order()], result, attempts);
                }
            }
            catch (Exception) when (context is { IsSuspended: true }) { }
        }
    }

    private static async Task<string> TalkAsync(
        Conversation conversation,
        Way way,
        IChatClient model,
        AgentContext? context,
        ConcurrentQueue<string> calls
    )
    {
        List<AITool> tools = [.. Conversation.Tools(calls).Select(tool => context?.Tool(tool.Function, tool.Tool) ?? tool.Function)];
        var isOurLoop = way is Way.ToolLoop or Way.StreamingToolLoop && context is not null;
        var loop = isOurLoop
            ? context!.ToolLoop(model)
            : new FunctionInvokingChatClient(context?.Model(model) ?? model) { MaximumConsecutiveErrorsPerRequest = 9 };
        loop.AllowConcurrentInvocation = conversation.IsParallel;
        if (way == Way.StreamingAgent)
        {
            var agent = new ChatClientAgent(loop, instructions: "Be brief.", name: "support", tools: tools);
            return (await agent.RunStreamingAsync(conversation.Prompt).ToAgentResponseAsync()).Text;
        }

        if (way == Way.HostedAgent)
        {
            var (agent, prompt) = (
                new ChatClientAgent(loop, instructions: "Be brief.", name: "support", tools: tools),
                conversation.Prompt[0].Text
            );
            return context is null
                ? (await agent.RunAsync(prompt)).Text
                : (
                    await new AIAgentStep<When_a_person_is_asked.Factory>(new(_ => agent)).ExecuteAsync(
                        new() { Prompt = prompt },
                        context,
                        default
                    )
                ).Text;
        }

        var options = new ChatOptions { Tools = tools, Instructions = "Be brief." };
        return way == Way.StreamingToolLoop
                ? (await loop.GetStreamingResponseAsync(conversation.Prompt, options).ToChatResponseAsync()).Text
            : !conversation.IsStructured ? (await loop.GetResponseAsync(conversation.Prompt, options)).Text
            : isOurLoop ? (await context!.Ask<List<Done>>(loop, conversation.Prompt, options: options))[0].Text
            : (await loop.GetResponseAsync<List<Done>>(conversation.Prompt, options)).Result[0].Text;
    }
}
