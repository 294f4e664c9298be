using System.Collections.Concurrent;
using System.Text.Json;
using Coordination.Testing;
using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Extensions.AI;

namespace Coordination.Models.Tests;

/// <summary>The outside world of the tests, and the ways in which their agents talk to a model.</summary>
internal sealed class Shop
{
    public static readonly EffectTool Refund = new("refund", EffectClass.Keyed) { Scope = ["cents"] };
    public static readonly IList<ChatMessage> Prompt = [new(ChatRole.User, "Handle ticket 7.")];

    public ConcurrentQueue<int> Refunds { get; } = new();

    public string Pay(int cents)
    {
        Refunds.Enqueue(cents);
        return $"paid {cents}";
    }

    public Task<string> PayAsync(AgentContext context, int cents) =>
        context.Effect(Refund, new { cents }, (_, _) => Task.FromResult(Pay(cents)));

    public AIFunction RefundTool(AgentContext context) => context.Tool(AIFunctionFactory.Create(Pay, "refund"), Refund);

    public static AIFunction Tool(AgentContext context, string name, EffectClass effectClass, Delegate code, params string[] scope) =>
        context.Tool(AIFunctionFactory.Create(code, name), new EffectTool(name, effectClass) { Scope = scope });

    /// <summary>Function invocation with its defaults, which catch every exception of a tool.</summary>
    public static async Task<string> TalkAsync(
        AgentContext context,
        IChatClient model,
        IList<AITool> tools,
        string prompt = "Go.",
        bool parallel = false
    )
    {
        var client = context.Model(model).AsBuilder().UseFunctionInvocation(configure: c => c.AllowConcurrentInvocation = parallel).Build();
        return (await client.GetResponseAsync(prompt, new ChatOptions { Tools = tools })).Text;
    }

    /// <summary>A model that makes these turns, and then answers with the results of its calls.</summary>
    public static ScriptedProvider Provider(params Reply[] turns) =>
        ScriptedProvider.Start(request =>
            request.AssistantTurns < turns.Length
                ? turns[request.AssistantTurns]
                : Reply.Text($"Results: {string.Join(" | ", request.ToolCalls.Select(call => call.Result))}")
        );

    /// <summary>A context whose answers the test can add to between attempts.</summary>
    public static TestAgentContext Context(out Action<string, object> answer, string defaults = TestDefaults.Newest)
    {
        var answers = new Dictionary<string, JsonElement>();
        answer = (id, value) => answers[id] = JsonSerializer.SerializeToElement(value);
        return new TestAgentContext { Answers = answers, Defaults = defaults };
    }

    /// <summary>As user code does: catches everything and goes on with a default.</summary>
    public static async Task<T> SwallowAsync<T>(Func<Task<T>> call, T otherwise)
    {
        try
        {
            return await call();
        }
        catch (Exception)
        {
            return otherwise;
        }
    }
}
