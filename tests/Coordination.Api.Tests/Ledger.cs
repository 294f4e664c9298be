using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Monitor;
using Coordination.Workers;

namespace Coordination.Api.Tests;

/// <summary>The entries of <see cref="Shop"/> that have settings.</summary>
internal static class Ledger
{
    public static AgentContract<Booking, int> Agent { get; } = new("ledger");

    public static void Serve(CoordinationApiOptions api)
    {
        api.Serve(
            Agent,
            agent =>
            {
                agent.Role = MonitorRole.Operator;
                agent.Records.Add("{/book}/{/account}");
                agent.States.Add("balance");
                agent.States.Add("never");
                agent.Budget = new RunBudget { Usd = 5, Strict = true };
                (agent.Deadline, agent.Timeout) = (TimeSpan.FromHours(1), TimeSpan.FromMinutes(10));
                agent.Calls = new CallLimits { Runs = 200 };
                agent.Retry = new RetryPolicy { MaxAttempts = 5, BaseDelayMs = 1_000 };
            }
        );
        api.Entries.Add(
            JsonElement.Parse(
                """
                {
                  "name": "booking", "description": "Books an amount.",
                  "inputSchema": { "type": "object", "properties": { "to": { "type": "string", "default": "petty-cash" }, "in": { "type": "string" } } },
                  "plan": { "name": "p", "steps": [{ "id": "book", "agentType": "ledger", "records": ["{/book}/{/account}"] }] },
                  "arguments": { "book": { "account": "/to", "book": "/in" } }
                }
                """
            )
        );
    }

    public sealed record Booking(string? Account = null, string Book = "main");

    public sealed class Counter : IAgent<Booking, int>
    {
        public Task<int> ExecuteAsync(Booking input, AgentContext context, CancellationToken cancellationToken)
        {
            var record = context.Record<int>($"{input.Book}/{input.Account}");
            var balance = record.Value + 1;
            record.Set(balance);
            context.Show("balance", balance);
            context.Show("secret", "hidden");
            return Task.FromResult(balance);
        }
    }
}
