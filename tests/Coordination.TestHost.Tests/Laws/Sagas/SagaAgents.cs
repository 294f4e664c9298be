using Coordination.Contracts;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.TestHost.Tests.Laws;

/// <summary>What a saga's agent does next.</summary>
internal enum Move
{
    /// <summary>An effect with an undo.</summary>
    Charge,

    /// <summary>An effect without one.</summary>
    Wire,

    /// <summary>Calls a compensated child run that charges.</summary>
    CallCharge,

    /// <summary>Calls a compensated child run that wires and charges.</summary>
    CallBoth,

    /// <summary>Calls a compensated child run that charges and debits.</summary>
    CallDebit,

    /// <summary>Calls a child run that wires, and whose agent has no undo.</summary>
    CallBare,

    /// <summary>Writes a shared record.</summary>
    Debit,

    /// <summary>Submits a child run that pauses.</summary>
    Submit,

    /// <summary>Calls a child run that pauses, and stops waiting for it.</summary>
    Abandon,

    /// <summary>Calls a child run that wires and fails, and then pays from a wallet.</summary>
    FallBack,

    /// <summary>An irreversible effect that sends a mail unseen, and is then refused by a log service.</summary>
    Mail,

    /// <summary>A charge that passes on its cancellation token.</summary>
    AbortableCharge,
    Pause,
    Fail,
}

internal static class SagaAgents
{
    public const string RecordPrefix = "till/";

    public static readonly AgentContract<Ask, Reply> Undoing = new("undoing");
    private static readonly AgentContract<Ask, Reply> Bare = new("bare");

    public static readonly string[] Types = [Undoing.AgentType, Bare.AgentType];

    /// <summary>A saga's deadline passes during a pause.</summary>
    public static readonly TimeSpan Deadline = TimeSpan.FromMinutes(5);

    public static void AddTo(IServiceCollection services, Installation installation) =>
        services.AddTransient(_ => installation.Till).AddAgent<UndoingAgent>(Undoing).AddAgent<BareAgent>(Bare);

    public static Ask InputOf(params IEnumerable<Move> moves) => new(string.Join(' ', moves));

    private class BareAgent(Till till, RunClient runs) : IAgent<Ask, Reply>
    {
        protected Till Till => till;

        public async Task<Reply> ExecuteAsync(Ask input, AgentContext context, CancellationToken cancellationToken)
        {
            foreach (var (index, move) in input.Prompt.Split(' ').Select(Enum.Parse<Move>).Index())
                await MakeAsync(move, $"move{index}", context, cancellationToken);
            return new("done");
        }

        private async Task MakeAsync(Move move, string name, AgentContext context, CancellationToken token)
        {
            var record = $"{RecordPrefix}{context.RootRunId}";
            await (
                move switch
                {
                    Move.Charge => PayAsync(Till.Charge),
                    Move.Wire => PayAsync(Till.Wire),
                    Move.CallCharge => context.CallAsync(name, Undoing, InputOf(Move.Charge), plan => plan.Compensate(), token),
                    Move.CallBoth => context.CallAsync(name, Undoing, InputOf(Move.Wire, Move.Charge), plan => plan.Compensate(), token),
                    Move.CallDebit => context.CallAsync(
                        name,
                        Undoing,
                        InputOf(Move.Charge, Move.Debit),
                        plan => plan.Compensate().Records(record),
                        token
                    ),
                    Move.CallBare => context.CallAsync(name, Bare, InputOf(Move.Wire), token),
                    Move.Debit => DebitAsync(),
                    Move.Submit => runs.SubmitAsync(Bare, InputOf(Move.Pause), cancellationToken: token),
                    Move.Abandon => Task.WhenAny(
                        context.CallAsync(name, Bare, InputOf(Move.Pause), token),
                        context.SleepAsync(TimeSpan.FromSeconds(1), token)
                    ),
                    Move.FallBack => FallBackAsync(),
                    Move.Mail => context.Effect(
                        Till.Mail,
                        EffectClass.Irreversible,
                        null,
                        (_, abort) => till.MailAsync(context.RootRunId, abort)
                    ),
                    Move.AbortableCharge => PayAsync(Till.Charge, isAbortable: true),
                    Move.Pause => context.SleepAsync(2 * Deadline, token),
                    _ => throw new PermanentFailure("The order is invalid."),
                }
            );

            Task PayAsync(string tool, bool isAbortable = false) =>
                context.Effect(
                    new EffectTool(tool, EffectClass.Keyed) { Scope = ["name"] },
                    new { name },
                    (key, abort) => till.PayAsync(context.RootRunId, tool, key).WaitAsync(isAbortable ? abort : default)
                );

            async Task FallBackAsync()
            {
                try
                {
                    await context.CallAsync(name, Bare, InputOf(Move.Wire, Move.Fail), token);
                }
                catch (RunFailure)
                {
                    await PayAsync(Till.Wallet);
                }
            }

            Task DebitAsync()
            {
                var debits = context.Record<int?>(record);
                debits.Set((debits.Value ?? 0) + 1);
                return Task.CompletedTask;
            }
        }
    }

    private sealed class UndoingAgent(Till till, RunClient runs) : BareAgent(till, runs), IUndoingAgent
    {
        public void Undo(UndoList undo) => undo.Add(Till.Charge, EffectClass.Keyed, (charge, _, _) => Till.RefundAsync(charge.Key));
    }
}
