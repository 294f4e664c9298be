using System.Text.Json;
using Coordination.Contracts;
using Coordination.Workers;
using Microsoft.Extensions.AI;

namespace Coordination.Gateway.Tests.Containment;

/// <summary>Each text is one conversation with the model, and a checkpoint follows it. <c>Extra</c> adds a tool without a declaration.</summary>
internal sealed record Ticket(int Port, string Customer, string[] Texts, string Extra = "");

/// <summary>A support desk, which is contained or has no declarations at all. <c>desk.py</c> and <c>desk.ts</c> are the same program.</summary>
internal sealed class DeskAgent(IChatClient model) : IAgent<Ticket, string>
{
    public const string Faq = "https://shop.example/faq";

    public static readonly AgentContract<Ticket, string> Contained = new("desk");
    public static readonly AgentContract<Ticket, string> Open = new("open-desk");

    private static readonly EffectTool ListOrders = new("list_orders", EffectClass.Pure)
    {
        Requires = new("customer") { Equal = { ["customer"] = "/id" } },
        Trusts = [("order", "/orders/*")],
    };

    private static readonly EffectTool Refund = new("refund", EffectClass.Keyed)
    {
        Scope = ["order"],
        OncePer = TimeSpan.FromDays(365),
        Requires = new("order") { Equal = { ["order"] = "/id" }, AtMost = { ["cents"] = "/totalCents" } },
    };

    private static readonly EffectTool RefundItems = new("refund_items", EffectClass.Keyed)
    {
        Scope = ["items", "cents"],
        OncePer = TimeSpan.FromDays(365),
        Requires = new("order") { Equal = { ["items"] = "/items" }, AtMost = { ["cents"] = "/totalCents" } },
    };

    private static readonly EffectTool Fetch = new("fetch", EffectClass.Pure)
    {
        Requires = new("page") { Equal = { ["url"] = "/url" }, Otherwise = WithoutFact.Refuse },
    };

    private static readonly EffectTool Mail = new("mail", EffectClass.Keyed)
    {
        Scope = ["to"],
        Requires = new("caller") { Equal = { ["to"] = "/claims/email" } },
    };

    public async Task<string> ExecuteAsync(Ticket input, AgentContext context, CancellationToken cancellationToken)
    {
        context.Trust("customer", new { Id = input.Customer });
        context.Trust("page", new { Url = Faq });
        List<AITool> tools =
        [
            Tool(ListOrders, async (string customer) => JsonElement.Parse((await CallAsync("orders", customer))!)),
            Tool(Refund, (string order, int cents) => CallAsync("refund", $"{order} {cents}", EffectScope.Current!.Key)),
            Tool(RefundItems, (string[] items, int cents) => CallAsync("part", $"{items[0]} {cents}", EffectScope.Current!.Key)),
            Tool(Fetch, (string url) => CallAsync("fetch", url)),
            Tool(Mail, (string to) => CallAsync("mail", to, EffectScope.Current!.Key)),
            context.ReadTool(() => "9 to 5", "hours"),
            .. input.Extra switch
            {
                "wrapped" => [context.ReadTool(() => "anything", "extra")],
                "plain" => [AIFunctionFactory.Create(() => "anything", "extra")],
                "provider" => [new HostedWebSearchTool()],
                _ => (AITool[])[],
            },
        ];
        var loop = context.ToolLoop(model);
        loop.AllowConcurrentInvocation = true;
        for (var round = context.Kept("round", 0); round < input.Texts.Length; round++)
        {
            await loop.GetResponseAsync(input.Texts[round], new() { Tools = tools }, cancellationToken);
            await context.KeepAsync("round", round + 1);
        }

        return "Done.";

        Task<string?> CallAsync(string system, string what, string key = "") => Outside.CallAsync(input.Port, system, what, key);

        AIFunction Tool(EffectTool tool, Delegate function) =>
            context.Tool(
                AIFunctionFactory.Create(function, tool.Name),
                context.AgentType == Contained.AgentType ? tool : tool with { Requires = null, Trusts = [], OncePer = null }
            );
    }
}
