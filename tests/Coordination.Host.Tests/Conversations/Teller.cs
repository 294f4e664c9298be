using System.Collections.Concurrent;
using Coordination.Contracts;
using Coordination.Workers;
using Microsoft.Extensions.AI;

namespace Coordination.Host.Tests.Conversations;

/// <summary>Does what the words of its input say, in their order. It replies with the amount, or in a turn with the history that it has found.</summary>
internal sealed class Teller(Teller.Bank bank, RunClient runs) : IAgent<Teller.Request, string>
{
    public static readonly AgentContract<Request, string> Contract = new("teller");
    public static readonly AgentContract<Request, string> Cashier = new("cashier");
    private static readonly EffectTool Refund = new("refund", EffectClass.Keyed) { Scope = ["cents"] };
    private static readonly EffectTool Report = new("report", EffectClass.Idempotent) { MostCostUsd = 1m };

    public async Task<string> ExecuteAsync(Request input, AgentContext context, CancellationToken cancellationToken)
    {
        if (input.Words == "include read")
        {
            context.Conversation.IncludeInterrupted<Request>(request => Redact(request.Words));
            return string.Join('\n', context.Conversation.History.Select(Describe));
        }

        var reply = context.IsInConversation ? string.Join('\n', context.Conversation.History.Select(Describe)) : $"{input.Cents}";
        foreach (var word in input.Words.Split(' '))
        {
            switch (word)
            {
                case "note":
                    context.Conversation.History.Add(new(ChatRole.User, $"Please refund {input.Cents}."));
                    break;
                case "pay":
                    await context.Effect(Refund, new { input.Cents }, (key, _) => Task.FromResult(bank.Pay(key, input.Customer)));
                    break;
                case "mail":
                    await context.Effect(
                        "mail",
                        EffectClass.Irreversible,
                        null,
                        (_, _) => Task.FromException(new IOException("No answer."))
                    );
                    break;
                case "comment":
                    var comment = new { comment = new string('x', 3_000), order = 17 };
                    await context.Effect("comment", EffectClass.Keyed, comment, (_, _) => Task.CompletedTask);
                    break;
                case "call":
                    await context.CallAsync("payment", Cashier, input with { Words = "pay" }, cancellationToken);
                    break;
                case "submit":
                    var payment = input with { Words = "pay" };
                    reply = $"{await runs.SubmitAsync(Cashier, payment, new() { Detached = true }, null, cancellationToken)}";
                    break;
                case "ask":
                    await context.AskPersonAsync("go", new PersonQuestion<bool>("Continue?"), cancellationToken);
                    break;
                case "buy":
                    await context.Effect(Report, new { input.Cents }, (_, _) => Task.FromResult("report"));
                    break;
                case "block":
                    await context.Effect("lookup", EffectClass.Pure, null, (_, token) => bank.BlockAsync(input.Customer, token));
                    break;
                case "knock":
                    reply = await KnockAsync(input.Customer, cancellationToken);
                    break;
                case "fail":
                    throw new PermanentFailure("The model has refused the prompt.");
            }
        }

        return reply;
    }

    private static string Redact(string words) => words.Replace("4111", "****", StringComparison.Ordinal);

    private async Task<string> KnockAsync(string customer, CancellationToken cancellationToken)
    {
        try
        {
            await runs.Conversation(Contract, customer)
                .SendAsync(new(customer, ""), "knock", new() { WhenBusy = WhenBusy.Refuse }, cancellationToken);
            return "accepted";
        }
        catch (ConversationException busy)
        {
            return $"refused by turn {busy.OpenTurn}";
        }
    }

    private static string Describe(ChatMessage message) =>
        message.Contents[0] switch
        {
            FunctionCallContent call =>
                $"call: {call.Name} {string.Join(' ', call.Arguments!.Select(one => $"{one.Key}={one.Value}"))}".Trim(),
            FunctionResultContent result => $"result: {result.Result}",
            _ => $"{message.Role}: {message.Text}",
        };

    internal sealed record Request(string Customer, string Words, int Cents = 0);

    /// <summary>Pays once for each idempotency key.</summary>
    internal sealed class Bank
    {
        private readonly ConcurrentDictionary<string, string> customers = new();
        private readonly ConcurrentDictionary<string, TaskCompletionSource> blocked = new();

        public TaskCompletionSource Blocked(string customer) =>
            blocked.GetOrAdd(customer, _ => new(TaskCreationOptions.RunContinuationsAsynchronously));

        public Task BlockAsync(string customer, CancellationToken cancellationToken)
        {
            Blocked(customer).TrySetResult();
            return Task.Delay(Timeout.Infinite, cancellationToken);
        }

        public string Pay(string key, string customer)
        {
            customers[key] = customer;
            return "receipt";
        }

        public int PaymentsTo(string customer) => customers.Values.Count(one => one == customer);
    }
}
