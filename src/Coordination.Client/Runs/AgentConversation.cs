using System.Text.Json;
using Coordination.Contracts;
using Coordination.Persistence;

namespace Coordination.Workers;

/// <summary>
/// A conversation with an agent. Each message is one run, called a turn. Turns run one at a time, and each gets the history and the state that
/// earlier ones left.
/// </summary>
/// <typeparam name="TInput">The agent's input.</typeparam>
/// <typeparam name="TOutput">The agent's output.</typeparam>
public sealed partial class AgentConversation<TInput, TOutput>
{
    private readonly RunClient runs;
    private readonly IUnitOfWorkFactory units;
    private readonly TurnSubmissions submissions;
    private readonly AgentContract<TInput, TOutput> contract;
    private readonly ConversationKey identity;
    private readonly Action<PlanBuilder>? configure;

    internal AgentConversation(
        RunClient runs,
        IUnitOfWorkFactory units,
        TurnSubmissions submissions,
        AgentContract<TInput, TOutput> contract,
        ConversationKey identity,
        Action<PlanBuilder>? configure
    )
    {
        (this.runs, this.units, this.submissions) = (runs, units, submissions);
        (this.contract, this.identity, this.configure) = (contract, identity, configure);
    }

    /// <summary>The conversation's key.</summary>
    public string Key => identity.Key;

    private ConversationStore Store => ConversationStore.Of(units.Dialect);

    /// <summary>Stores a message as the next turn. It needs only the database, and turns run in the order in which these calls commit.</summary>
    /// <remarks>Inside a step, the message is sent once, and its run is detached from the step's run.</remarks>
    /// <param name="input">The agent's input, up to 1 MB as JSON.</param>
    /// <param name="messageId">
    /// Identifies the message within the conversation: 1 to 200 characters. Repeating the message returns the same turn and starts nothing, even
    /// after the conversation was deleted.
    /// </param>
    /// <param name="options">
    /// The choice for a busy conversation, its budget, and the requester, priority, fairness key and labels. Later turns keep the labels, and a conversation can have 7.
    /// </param>
    /// <param name="cancellationToken">Stops waiting for the database.</param>
    /// <returns>The turn's run. After retention has deleted the run, <see cref="GetTurnsAsync"/> still has its reply.</returns>
    /// <exception cref="ArgumentException">The input is too large, the id is invalid, or an option does not apply to a turn.</exception>
    /// <exception cref="ConversationException">
    /// The conversation is busy, has too many open turns or labels, or has this id with another input; the id was erased; or the message was deleted and its
    /// run is gone.
    /// </exception>
    /// <exception cref="AdmissionException">An admission limit refuses the message. It can be sent again later.</exception>
    public async Task<RunHandle<TOutput>> SendAsync(
        TInput input,
        string messageId,
        SubmitOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        await CallerContext.Leave();
        var (turn, plan) = PrepareTurn(input, messageId, options);
        var name = $"message to a conversation with '{identity.AgentType}'";
        var arguments = new
        {
            identity.Tenant,
            Key,
            messageId,
            input,
        };
        return new(
            turn.WhenBusy == WhenBusy.Refuse
                ? await RefusableTurn.OnceAsync(name, arguments, SubmitAsync, cancellationToken)
                : await CurrentStep.OnceAsync(name, arguments, _ => SubmitAsync(), cancellationToken)
        );

        Task<Guid> SubmitAsync() => ExplainedAsync(submissions.SubmitAsync(turn, plan, options ?? new(), cancellationToken));
    }

    /// <summary>Returns the latest turns, the oldest of them first. A conversation that has not started has none.</summary>
    /// <param name="before">Returns only turns with a lower number. Pass the first number of a page to get the page before it.</param>
    /// <param name="limit">The size of the page, 1 to 1,000.</param>
    /// <param name="cancellationToken">Stops waiting for the database.</param>
    /// <exception cref="InvalidOperationException">The input or the reply of a turn does not fit the contract's types.</exception>
    public async Task<IReadOnlyList<ConversationTurn<TInput, TOutput>>> GetTurnsAsync(
        int? before = null,
        int limit = 50,
        CancellationToken cancellationToken = default
    )
    {
        await CallerContext.Leave();
        ArgumentOutOfRangeException.ThrowIfLessThan(before ?? 1, 1, nameof(before));
        ArgumentOutOfRangeException.ThrowIfLessThan(limit, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(limit, ConversationRules.MaxPage);
        var turns = await ExplainedAsync(
            Store.ReadAsync(units, identity, after: 0, before ?? int.MaxValue, limit, newest: true, cancellationToken)
        );
        return [.. turns.Select(ToTurn)];
    }

    /// <summary>Deletes the turns, the history and the state, and cancels the turns that have not ended. The next message starts a new conversation.</summary>
    /// <remarks>This is not erasure: the turns' runs and journals stay until their retention ends.</remarks>
    /// <returns>False if there was no such conversation.</returns>
    public async Task<bool> DeleteAsync(CancellationToken cancellationToken = default)
    {
        await CallerContext.Leave();
        return await CurrentStep.OnceAsync(
            $"deletion of a conversation with '{identity.AgentType}'",
            new { identity.Tenant, Key },
            _ => ExplainedAsync(DeleteNowAsync(audit: null, cancellationToken)),
            cancellationToken
        );
    }

    /// <summary>Deletes the conversation together with an audit entry.</summary>
    internal Task<bool> DeleteWithAsync(Statement audit, CancellationToken cancellationToken) =>
        ExplainedAsync(DeleteNowAsync(audit, cancellationToken));

    /// <summary>Returns the turns after a number, in their order.</summary>
    internal Task<IReadOnlyList<StoredTurn>> ReadAfterAsync(int after, int limit, CancellationToken cancellationToken) =>
        ExplainedAsync(Store.ReadAsync(units, identity, after, int.MaxValue, limit, newest: false, cancellationToken));

    private (NewTurn Turn, Contracts.V1.RunPlan Plan) PrepareTurn(TInput input, string messageId, SubmitOptions? options)
    {
        ConversationRules.CheckName(messageId, nameof(messageId));
        SubmitRules.CheckTurn(options, identity.Tenant);
        var plan = PlanBuilder.OneStep(contract, input, configure);
        var json = WholeJson.Of(input).GetRawText();
        ConversationRules.CheckInput(json);
        PlanBuilder.ReportLosses(plan, runs.Checks.WarnOrRefuse);
        plan = plan with { Steps = [plan.Steps[0] with { Contract = TurnContract.Mark(plan.Steps[0].Contract!) }] };
        var turn = new NewTurn(
            identity,
            messageId,
            json,
            InputIdentity.HashesOf(input, typeof(TInput)),
            SubmitRules.LabelsOf(options) ?? []
        )
        {
            WhenBusy = options?.WhenBusy ?? WhenBusy.Queue,
            Budget = options?.ConversationBudget is { } budget ? ConversationBudget.Of(budget) : null,
        };
        return (turn, plan);
    }

    private async Task<bool> DeleteNowAsync(Statement? audit, CancellationToken cancellationToken)
    {
        await using var work = units.Create();
        var open = await Store.DeleteAsync(work, identity, cancellationToken);
        foreach (var runId in open ?? [])
        {
            runs.Cancel(work, runId, identity.Tenant, SubmissionBuilder.ThisProgram, "The conversation was deleted.", force: false);
        }

        if (open is not null && audit is not null)
        {
            work.Execute(audit);
        }

        await work.CommitAsync(cancellationToken);
        return open is not null;
    }

    private static async Task<T> ExplainedAsync<T>(Task<T> operation)
    {
        try
        {
            return await operation;
        }
        catch (Exception error) when (DatabaseSetup.FaultOf(error) is { } fault)
        {
            throw new InvalidOperationException($"The conversation is unavailable: {fault}.", error);
        }
    }

    private ConversationTurn<TInput, TOutput> ToTurn(StoredTurn turn)
    {
        try
        {
            return new()
            {
                Number = turn.Number,
                RunId = turn.RunId,
                MessageId = turn.MessageId,
                Status = turn.Status,
                Input = AgentJson.Read<TInput>(JsonElement.Parse(turn.Input), AgentJson.Tolerant)!,
                Reply = turn.Reply is null ? default : AgentJson.Read<TOutput>(JsonElement.Parse(turn.Reply), AgentJson.Tolerant),
                Warning = turn.Reply is null ? null : runs.Checks.Output(turn.RunId, JsonElement.Parse(turn.Reply), typeof(TOutput)),
                SentAt = turn.SentAt,
                EndedAt = turn.EndedAt,
            };
        }
        catch (JsonException error)
        {
            throw new InvalidOperationException(
                $"Turn {turn.Number} does not fit {typeof(TInput).Name} and {typeof(TOutput).Name}. Read it with the contract that sent it. {error.Message}",
                error
            );
        }
    }
}
