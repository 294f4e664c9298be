using System.ComponentModel.DataAnnotations;
using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Extensions.AI;

namespace Coordination.Models.Tests.Legacy;

/// <summary>
/// The steps whose journals release 9a96c4de recorded in <c>9a96c4de.json</c>: it ran <see cref="RunAsync"/> once for each name, on a
/// <see cref="TestAgentContext"/>, against <see cref="Provider"/>. Editing a prompt or a tool here invalidates the file.
/// </summary>
internal sealed class LegacySteps
{
    public static readonly string[] Names =
    [
        "value",
        "list",
        "repair",
        "nested-fault",
        "truncated",
        "serial-tools",
        "parallel-tools",
        "many-failures",
        "contents",
        "two-models",
    ];

    public sealed record Amount([property: Range(1, 1_000)] int Cents);

    public sealed record Bill(List<Amount> Amounts);

    public Shop Shop { get; } = new();

    public static ScriptedProvider Provider() =>
        ScriptedProvider.Start(request =>
            (request.UserTexts[0], request.AssistantTurns) switch
            {
                ("value", _) or ("repair" or "truncated", 1) => Reply.Text("""{"cents":100}"""),
                ("list", _) => Reply.Text("""[{"cents":100}]"""),
                ("repair", _) => Reply.Text("""{"cents":0}"""),
                ("truncated", _) => Reply.Truncated("""{"cen"""),
                ("nested-fault", _) => Reply.Text("""{"amounts":[{"cents":0}]}"""),
                ("serial-tools", 0) => Reply.Of(
                    new ToolCallItem("find", """{"order":7}"""),
                    new ToolCallItem("stock"),
                    new ToolCallItem("find")
                ),
                ("parallel-tools", 0) => Reply.Of(new ToolCallItem("stock"), new ToolCallItem("find", """{"order":7}""")),
                ("many-failures", 0) => Reply.Of([
                    .. Enumerable.Range(1, 5).Select(n => new ToolCallItem("late", $$"""{"ms":{{n * 400}}}""")),
                    new ToolCallItem("photo"),
                    new ToolCallItem("slow", """{"ms":1000}"""),
                ]),
                ("contents", 0) => Reply.Of(
                    new ReasoningItem("Look."),
                    new ToolCallItem("photo"),
                    new ToolCallItem("note"),
                    new ToolCallItem("find", """{"order":7}""")
                ),
                ("two-models", _) => Reply.Text(request.Model),
                (_, 1) => Reply.Of(new ToolCallItem("stock"), new ToolCallItem("find", """{"order":7}"""), new ToolCallItem("refund")),
                (_, 2) => Reply.ToolCall("refund", """{"cents":500}"""),
                _ => Reply.Text("refunded"),
            }
        );

    public async Task<string> RunAsync(string name, AgentContext context, Func<WireFormat, string?, IChatClient> client)
    {
        IList<ChatMessage> prompt = [new(ChatRole.User, name)];
        var model = client(name == "contents" ? WireFormat.Anthropic : WireFormat.OpenAIChat, null);
        return name switch
        {
            "value" or "repair" or "truncated" => $"{await context.Ask<Amount>(model, prompt, options: new() { MaxOutputTokens = 50 })}",
            "list" => $"{(await context.Ask<List<Amount>>(model, prompt))[0]}",
            "nested-fault" => $"{(await context.Ask<Bill>(model, prompt)).Amounts[0]}",
            "two-models" => (await context.Ask(client(WireFormat.OpenAIChat, "a"), prompt)).Text
                + (await context.Ask(client(WireFormat.OpenAIChat, "b"), prompt)).Text,
            _ => await Shop.TalkAsync(context, model, Tools(context), name, parallel: name is "parallel-tools" or "many-failures"),
        };
    }

    private AITool[] Tools(AgentContext context) =>
        [
            Shop.Tool(context, "find", EffectClass.Pure, (int order) => $"order {order}"),
            Shop.Tool(context, "photo", EffectClass.Pure, () => new DataContent(new byte[3], "image/png")),
            Shop.Tool(context, "note", EffectClass.Idempotent, () => { }),
            Shop.Tool(
                context,
                "stock",
                EffectClass.Pure,
                async Task<string> () =>
                {
                    await Task.Delay(200);
                    throw new PermanentFailure("Unknown item.");
                }
            ),
            Shop.Tool(context, "slow", EffectClass.Pure, (int ms) => Task.Delay(ms)),
            Shop.Tool(
                context,
                "late",
                EffectClass.Pure,
                async Task<string> (int ms) =>
                {
                    await Task.Delay(ms);
                    throw new PermanentFailure("Too late.");
                }
            ),
            Shop.RefundTool(context),
        ];
}
