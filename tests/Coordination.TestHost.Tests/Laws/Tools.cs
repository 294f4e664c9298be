using Coordination.Workers;
using Microsoft.Extensions.AI;

namespace Coordination.TestHost.Tests.Laws;

/// <summary>The tools of both conversational agents.</summary>
internal static class Tools
{
    public const string Reserve = "reserve";
    public const string Release = "release";

    /// <summary>Needs an approval above the build's threshold.</summary>
    public const string PayAmount = "pay_amount";

    private const string Pay = "pay";
    private const string Mail = "mail";
    private const string Approved = "_approved";

    /// <summary>Acts only through a nested effect.</summary>
    private const string PayNested = "pay_nested";

    public static string PaymentFor(Fate fate) =>
        fate switch
        {
            Fate.WaitsBeforePaying => Pay + Approved,
            Fate.IsDeclined => PayNested,
            Fate.PaysLittle or Fate.PaysMuch => PayAmount,
            _ => Pay,
        };

    public static string MailFor(Fate fate) => fate == Fate.WaitsAfterPaying ? Mail + Approved : Mail;

    public static bool MayNeedApproval(string tool) => tool == PayAmount || tool.EndsWith(Approved, StringComparison.Ordinal);

    public static Target TargetOf(string tool) =>
        tool.StartsWith(Pay, StringComparison.Ordinal) ? Target.Bank
        : tool.StartsWith(Reserve, StringComparison.Ordinal) ? Target.Stock
        : tool.StartsWith(Release, StringComparison.Ordinal) || tool.StartsWith("undo-", StringComparison.Ordinal) ? Target.Returns
        : Target.Mailer;

    public static List<AITool> Of(AgentContext context, Outside outside, Build build)
    {
        return
        [
            Tool(Pay, EffectClass.Keyed, outside.PayAsync),
            Tool(Mail, EffectClass.Irreversible, outside.MailAsync),
            new ApprovalRequiredAIFunction(Tool(Pay + Approved, EffectClass.Keyed, outside.PayAsync)),
            new ApprovalRequiredAIFunction(Tool(Mail + Approved, EffectClass.Irreversible, outside.MailAsync)),
            Tool(PayNested, EffectClass.Idempotent, (wish, _) => PayNestedAsync(wish)),
            Tool(Reserve, EffectClass.Keyed, outside.ReserveAsync),
            context.Tool(
                AIFunctionFactory.Create(
                    (int order, int cents, string wish, CancellationToken token) => outside.PayAsync(Wish.Parse(wish), token),
                    PayAmount
                ),
                new EffectTool(PayAmount, EffectClass.Keyed) { Scope = ["order"] },
                new ToolApproval((int cents) => cents > build.Threshold)
            ),
        ];

        Task<string> PayNestedAsync(Wish wish) =>
            context.Effect(Pay, EffectClass.Keyed, new { wish = $"{wish}" }, (_, token) => outside.PayAsync(wish, token));

        AIFunction Tool(string name, EffectClass effect, Func<Wish, CancellationToken, Task<string>> call) =>
            context.Tool(
                AIFunctionFactory.Create((int order, string wish, CancellationToken token) => call(Wish.Parse(wish), token), name),
                new EffectTool(name, effect) { Scope = ["order"] }
            );
    }
}
