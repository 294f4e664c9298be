using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Extensions.AI;

namespace Coordination.Models.Tests.Differential;

/// <summary>A random conversation: what the model does in each turn, and the tools that it calls.</summary>
internal sealed class Conversation
{
    private readonly List<Reply> turns = [];

    public Conversation(int seed, bool mayBeStructured)
    {
        var random = new Random(seed);
        (IsParallel, IsStructured) = (random.Next(2) == 0, mayBeStructured && random.Next(3) == 0);
        Prompt =
        [
            new(
                ChatRole.User,
                [
                    new TextContent($"Ticket {seed}: \"größer\" <b>\n😀"),
                    .. random.Next(3) == 0 && mayBeStructured ? new[] { Image(seed) } : [],
                ]
            ),
        ];
        for (var (turn, count) = (0, random.Next(1, 5)); turn < count; turn++)
        {
            var calls = Enumerable.Range(0, random.Next(1, 4)).Select(i => Call(random, turn * 10 + i)).Distinct();
            turns.Add(Reply.Of([.. Preamble(random, turn), .. calls]));
        }

        turns.Add(
            Reply.Of([
                .. Preamble(random, 9).Where(item => item is not TextItem),
                new TextItem(IsStructured ? """{"data":[{"text":"done"}]}""" : "Done."),
            ])
        );
    }

    public bool IsParallel { get; }

    public bool IsStructured { get; }

    public IList<ChatMessage> Prompt { get; }

    public IEnumerable<ReplyItem> Items => turns.SelectMany(turn => turn.Items);

    public Reply Answer(ModelRequest request) => turns[request.AssistantTurns];

    /// <summary>The tools with their declarations. Each notes its calls, and parallel calls end in varying order.</summary>
    public static (AIFunction Function, EffectTool Tool)[] Tools(ConcurrentQueue<string> calls)
    {
        async Task<int> CallAsync(string call)
        {
            calls.Enqueue(call);
            await Task.Delay(Random.Shared.Next(3));
            return calls.Count(other => other == call);
        }

        (AIFunction, EffectTool) Tool(string name, EffectClass effectClass, Delegate code) =>
            (
                AIFunctionFactory.Create(code, name),
                new EffectTool(name, effectClass) { Scope = effectClass == EffectClass.Pure ? [] : ["id"] }
            );

        return
        [
            Tool(
                "status",
                EffectClass.Pure,
                async (int id) =>
                    new
                    {
                        id,
                        checks = await CallAsync($"status {id}"),
                        note = "ä <\"x\">",
                        none = (string?)null,
                    }
            ),
            Tool("photo", EffectClass.Pure, async Task<AIContent> (int id) => Image(await CallAsync($"photo {id}"))),
            Tool(
                "album",
                EffectClass.Pure,
                async (int id) => new List<AIContent> { new TextContent("Front:"), Image(await CallAsync($"album {id}")) }
            ),
            Tool(
                "broken",
                EffectClass.Pure,
                async Task<string> (int id) => throw new PermanentFailure($"Failed {await CallAsync($"broken {id}")}.")
            ),
            Tool("refund", EffectClass.Keyed, async (int id) => $"refund {await CallAsync($"refund {id}")}"),
            Tool("mail", EffectClass.Irreversible, async Task (int id) => await CallAsync($"mail {id}")),
        ];
    }

    /// <summary>A request without the one thing that may differ: how a tool's failure is told.</summary>
    public static string Comparable(ModelRequest request)
    {
        var failed = request.ToolCalls.Where(call => call.Name == "broken").Select(call => call.Id).ToHashSet();
        void Blank(JsonNode? node)
        {
            if (
                node is JsonObject result
                && (result["tool_call_id"] ?? result["tool_use_id"] ?? result["call_id"]) is JsonValue id
                && failed.Contains((string)id!)
            )
            {
                Array.ForEach(["content", "output", "is_error"], name => result.Remove(name));
            }

            foreach (var child in node is JsonObject members ? members.Select(member => member.Value) : node as JsonArray ?? [])
            {
                Blank(child);
            }
        }

        var body = request.Json;
        Blank(body);
        return body.ToJsonString();
    }

    private static DataContent Image(int content) => new(BitConverter.GetBytes(content), "image/png");

    /// <summary>Reads recur in later turns; effects and failing calls do not.</summary>
    private static ToolCallItem Call(Random random, int unique)
    {
        string[] names = ["status", "photo", "album", "broken", "refund", "mail"];
        var which = random.Next(names.Length);
        return new ToolCallItem(names[which], $$"""{"id":{{(which < 3 ? random.Next(2) : unique)}}}""");
    }

    private static ReplyItem[] Preamble(Random random, int turn) =>
        random.Next(7) switch
        {
            0 => [new ReasoningItem($"Thought {turn}.")],
            1 => [new RedactedReasoningItem()],
            2 =>
            [
                new ReasoningItem("Search."),
                new WebSearchItem($"query {turn}") { Results = [new("https://example.com/", "Example")] },
                new ReasoningItem("Found."),
            ],
            3 => [new CodeInterpreterItem($"print({turn})", $"{turn}")],
            4 => [new TextItem("One moment.") { Citations = [new("https://example.com/", "Example")] }],
            _ => [],
        };
}
