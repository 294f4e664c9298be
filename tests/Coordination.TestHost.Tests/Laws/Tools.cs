using Coordination.Workers;
using Microsoft.Extensions.AI;

namespace Coordination.TestHost.Tests.Laws;

/// <summary>The tools of both conversational agents.</summary>
internal static class Tools
{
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
            _ => Pay,
        };

    public static string MailFor(Fate fate) => fate == Fate.WaitsAfterPaying ? Mail + Approved : Mail;

    public static bool NeedsApproval(string tool) => tool.EndsWith(Approved, StringComparison.Ordinal);

    public static Target TargetOf(string tool) => tool.StartsWith(Pay, StringComparison.Ordinal) ? Target.Bank : Target.Mailer;

    public static List<AITool> Of(AgentContext context, Outside outside)
    {
        return
        [
            Tool(Pay, EffectClass.Keyed, outside.PayAsync),
            Tool(Mail, EffectClass.Irreversible, outside.MailAsync),
            new ApprovalRequiredAIFunction(Tool(Pay + Approved, EffectClass.Keyed, outside.PayAsync)),
            new ApprovalRequiredAIFunction(Tool(Mail + Approved, EffectClass.Irreversible, outside.MailAsync)),
            Tool(PayNested, EffectClass.Idempotent, (wish, _) => PayNestedAsync(wish)),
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
