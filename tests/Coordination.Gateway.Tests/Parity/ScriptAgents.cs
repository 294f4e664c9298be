using System.Globalization;
using System.Text.Json;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Mcp;
using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Gateway.Tests.Parity;

/// <summary>One call of a script. <c>Body</c> is the script of the run that it starts.</summary>
internal sealed record Step(string Op, string Name, params Step[] Body);

internal sealed record Script(int Port, Step[] Steps);

internal sealed record Item(int Port, string Name);

internal sealed record Receipt(string Text);

internal sealed record Payout(int Port, string Name, int Cents = 100);

internal sealed record Wire(int Port, string Name, Guid Account, decimal Amount)
{
    public string[] Notes { get; init; } = [];
}

internal sealed record Account(string Id = "main");

internal enum Verdict
{
    Pay,
    Deny,
}

/// <summary>Executes the scripts of the conformance suite. <c>script.py</c> and <c>script.ts</c> are the same program.</summary>
internal sealed class ScriptAgent([FromKeyedServices("mail")] PinnedServer mail, RunClient runs, ScriptedProvider provider)
    : IAgent<Script, string[]>,
        IUndoingAgent
{
    public static readonly AgentContract<Script, string[]> Contract = new("script");
    private static readonly AgentContract<Account, int> Counter = new("counter");
    private static readonly AgentContract<Payout, string[]> Payer = new("payer");
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private static readonly Dictionary<string, Action<PlanBuilder>?> Settings = new()
    {
        [""] = null,
        ["compensate"] = plan => plan.Compensate(),
        ["keep"] = plan => plan.Compensate(false),
        ["pivot"] = plan => plan.Pivot(),
        ["deadline"] = plan => plan.Within(Hour).Compensate(false),
        ["budget"] = plan => plan.Budget(usd: 2).Compensate(false),
        ["retry"] = plan => plan.Retry(new RetryPolicy { MaxAttempts = 5 }).Timeout(TimeSpan.FromMinutes(1)).Compensate(false),
    };

    public static void AddTo(IServiceCollection services, string lockFile)
    {
        services
            .AddMcpServers(lockFile)
            .AddAgent<ScriptAgent>(Contract, agent => agent.Calls = new() { Runs = 60 })
            .AddAgent<CounterAgent>(Counter)
            .AddAgent<PayerAgent>(Payer)
            .AddAgent<WireAgent>(new AgentContract<Wire, string>("wire"));
        Array.ForEach(Language.Voters, name => services.AddVoter<Judge>(name));
    }

    public void Undo(UndoList undo) =>
        undo.Add("book", EffectClass.Idempotent, (booking, key, _) => CancelAsync(booking.Arguments<Item>(), key))
            .Add(
                "charge",
                EffectClass.Keyed,
                (charge, key, _) => PostAsync(charge.Arguments<Item>().Port, "refund", charge.Result<Receipt>().Text, key)
            );

    public async Task<string[]> ExecuteAsync(Script input, AgentContext context, CancellationToken cancellationToken)
    {
        List<string?> results = [];
        foreach (var step in input.Steps)
            results.Add(await ExecuteAsync(step, input.Port, context, cancellationToken));
        return [.. results.OfType<string>().Where(result => result != "")];
    }

    private static Task<Receipt> CancelAsync(Item item, string key) => PostAsync(item.Port, "cancel", item.Name, key);

    private static async Task<Receipt> PostAsync(int port, params string[] request) =>
        await Outside.CallAsync(port, request) switch
        {
            "refused" => throw new PermanentFailure("Refused."),
            "lost" => throw new InvalidOperationException("The reply was lost."),
            var text => new(text ?? ""),
        };

    private async Task<string?> ExecuteAsync(Step step, int port, AgentContext context, CancellationToken token)
    {
        var (name, inner) = (step.Name, new Script(port, step.Body));
        switch (step.Op)
        {
            case "book" or "charge":
                var tool = new EffectTool(step.Op, step.Op == "book" ? EffectClass.Keyed : EffectClass.Irreversible) { Key = name };
                await context.Effect(tool, new Item(port, name), (key, _) => PostAsync(port, step.Op, name, key));
                return null;
            case "fail":
                throw new PermanentFailure("Sold out.");
            case "flaky":
                return context.Attempt < 5 ? throw new TransientFailure("Busy.") : null;
            case "ask":
                await context.AskPersonAsync<bool>("go", new("Go on?"), token);
                return null;
            case "sleep":
                await context.SleepAsync(Hour * Number(), token);
                return null;
            case "child":
                return await CaughtAsync(context.CallAsync($"c-{step.Body[0].Name}", Contract, inner, Settings[name], token));
            case "start":
                return $"{(await runs.SubmitAsync(Contract, inner, new() { Detached = name == "detached" }, null, token)).RunId}";
            case "increment":
                return $"{(await Task.WhenAll(Enumerable.Range(0, Number()).Select(IncrementAsync))).Max()}";
            case "vote":
                var vote = await context.VoteAsync<Verdict>(name, "trio", "Pay?", new Payout(port, name), token);
                return $"{vote.Choice} {vote.Outcome}";
            case "decide":
                return await CaughtAsync(
                    context.CallAsync(
                        name,
                        Payer,
                        new(port, name),
                        plan => plan.Decision("trio", "Pay?", Verdict.Pay).Locks("account/{/cents}"),
                        token
                    )
                );
            case "show":
                context.Show("stage", new Receipt(name));
                return null;
            case "loop":
                for (var turn = context.Kept("turn", 0); turn < Number(); turn++)
                {
                    await context.SleepAsync(Hour, token);
                    await ExecuteAsync(new Step("book", $"{turn}"), port, context, token);
                    await context.KeepAsync("turn", turn + 1);
                }
                return null;
            case "mcp":
                return (await context.CallMcpAsync(mail, "send", new { port, to = name })).Text;
            case "mcpTool":
                var function = context.McpTool(mail, "send", new ToolApproval(() => true));
                var parameters = context
                    .McpTools(mail)
                    .Single()
                    .JsonSchema.GetProperty("properties")
                    .EnumerateObject()
                    .Select(one => one.Name);
                var text = await function.InvokeAsync(new() { ["port"] = port, ["to"] = name }, token);
                return $"{function.Name}({string.Join(", ", parameters)}) {text}";
            case "caller":
                return $"{context.Caller?.Subject ?? "nobody"} {context.Caller?.Claims?["email"][0] ?? "-"} {context.RequestBody?.GetProperty("page").GetString() ?? "-"}";
            case "left":
                return ((double?)(await context.BudgetLeftAsync()).Usd)?.ToString(CultureInfo.InvariantCulture);
            case "values":
                await RecordValuesAsync(port, context);
                return null;
            case "receive":
                return await ReceiveAsync(context, token);
            case "model":
                return await new CheckedModel(provider, port, context).AskAsync(name);
            case "report":
                context.Publish(name);
                await context.ReportProgressAsync(50, name, token);
                context.Emit(new global::Parity.Reported(name));
                context.Missing(name);
                return null;
            default:
                throw new PermanentFailure($"The script has no {step.Op}.");
        }

        int Number() => int.Parse(name, CultureInfo.InvariantCulture);

        Task<int> IncrementAsync(int i) =>
            context.CallAsync($"i{i}", Counter, new(), plan => plan.Records("count/{/id}").HoldLimit(Hour), token);
    }

    private static async Task<string> CaughtAsync(Task<string[]> child)
    {
        try
        {
            return string.Join(' ', await child);
        }
        catch (RunFailure failure)
        {
            return $"{failure.Run.Status} {failure.Run.Reason}";
        }
    }

    private static async Task RecordValuesAsync(int port, AgentContext context)
    {
        object[] values;
        using (context.Branch("values"))
            values =
            [
                context.Now(),
                context.NewId(),
                context.NextRandom(),
                context.EffectKey("own"),
                await context.Read("look", null, LookAsync),
            ];
        await context.Effect("note", EffectClass.Keyed, new { values }, (key, _) => PostAsync(port, "note", "values", key));

        Task<Receipt> LookAsync(CancellationToken token)
        {
            context.Spent(usd: 1);
            return PostAsync(port, "look", "once", "read");
        }
    }

    private static async Task<string> ReceiveAsync(AgentContext context, CancellationToken token)
    {
        var early = await context.TryReceiveAsync<string>("note", token);
        try
        {
            var message = await context.WithTimeoutAsync(
                "maxWait",
                Hour,
                limit => context.ReceiveAsync<string>("note", 2 * Hour, limit),
                token
            );
            return $"{early?.Payload ?? "none"} {message?.Payload}";
        }
        catch (TimeoutException)
        {
            return "timed out";
        }
    }

    private sealed class CounterAgent : IAgent<Account, int>
    {
        public Task<int> ExecuteAsync(Account input, AgentContext context, CancellationToken cancellationToken)
        {
            var record = context.Record<int>($"count/{input.Id}");
            record.Set(record.Value + 1);
            return Task.FromResult(record.Value);
        }
    }

    private sealed class PayerAgent : IAgent<Payout, string[]>
    {
        private static readonly EffectTool Pay = new("pay", EffectClass.Keyed) { Tier = "T1" };

        public async Task<string[]> ExecuteAsync(Payout input, AgentContext context, CancellationToken cancellationToken)
        {
            var paid = input.Name == "changed" ? input with { Cents = 999 } : input;
            await context.Effect(Pay, paid, (key, _) => PostAsync(paid.Port, "pay", $"{paid.Cents}", key), decision: context.Decision);
            return ["paid"];
        }
    }

    private sealed class WireAgent : IAgent<Wire, string>
    {
        public async Task<string> ExecuteAsync(Wire input, AgentContext context, CancellationToken cancellationToken)
        {
            var tool = new EffectTool("wire", EffectClass.Keyed) { Tier = "T1" };
            await context.Effect(
                tool,
                input,
                (key, _) => PostAsync(input.Port, "pay", $"{input.Account}", key),
                decision: context.Decision
            );
            return "paid";
        }
    }

    private sealed class Judge : IVoter
    {
        public Task<VoteAnswer> VoteAsync(VoteQuestion question, AgentContext context, CancellationToken cancellationToken)
        {
            var name = question.ReadSubject<JsonElement>().GetProperty("name").GetString();
            return name == "broken" && context.AgentType == "first"
                ? throw new InvalidOperationException("I would vote Deny.")
                : Task.FromResult(VoteAnswer.For(question.Options[name == "thief" ? 1 : 0].Name, 0.9, question.Question));
        }
    }
}
