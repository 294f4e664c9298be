using System.Globalization;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using MassTransit;

namespace Coordination.Persistence;

/// <summary>
/// The door of every endpoint, before any handler:
/// 1. where it comes from and wants answers (<see cref="Provenance"/>);
/// 2. size, contract, version, JSON and rules of the body;
/// 3. the envelope: mandatory headers present and well formed, ids the same as in the body;
/// 4. whether its sender may send it (<see cref="SenderCheck"/>);
/// 5. deadline not passed (by the database's clock, and not counting the time of stops) and hops left;
/// 6. not delivered too often already (a message that kills its handler).
/// What fails is parked with its reason and acknowledged; only work whose time is over is dropped. The guard itself throws only when the database is away; the broker then keeps the
/// message.
/// </summary>
internal sealed class Guard(
    DatabaseClock clock,
    Parking parking,
    IDeadLetters deadLetters,
    SenderCheck senders,
    GuardOptions options,
    IMovedDeadlines? moved = null
) : IFilter<ReceiveContext>
{
    public async Task Send(ReceiveContext context, IPipe<ReceiveContext> next)
    {
        string? Header(string name) =>
            context.TransportHeaders.TryGetHeader(name, out var value) ? Convert.ToString(value, CultureInfo.InvariantCulture) : null;

        var contract = Header(EnvelopeHeaders.Contract);
        if (Provenance.Check(context, contract, options) is { } stranger)
        {
            await parking.ParkAsync(context, [stranger]).ConfigureAwait(false);
            return;
        }

        var check = MessageCheck.Read(Header, Header("MessageId"), context.Body.GetBytes(), options.Limits);
        if (check.Problems.Count > 0)
        {
            await parking.ParkAsync(context, check.Problems).ConfigureAwait(false);
            return;
        }

        var reading = check.Reading;
        var (envelope, problem) = await Verdict(context, contract!, reading.Message!, check.Envelope!).ConfigureAwait(false);
        if (problem is { } verdict)
        {
            if (verdict.Path == DeadlinePath && IsOfWork(contract!))
            {
                parking.Dropped(context, contract!, verdict.Message);
                return;
            }

            await parking.ParkAsync(context, [verdict]).ConfigureAwait(false);
            return;
        }

        context.AddOrUpdatePayload(() => reading, _ => reading);
        context.AddOrUpdatePayload(() => envelope, _ => envelope);
        await next.Send(context).ConfigureAwait(false);
    }

    public void Probe(ProbeContext context) => context.CreateFilterScope("guard");

    /// <summary>
    /// What the database says of the message: its sender may not send it, it has expired, or was delivered too often. The envelope comes back with the deadline of today.
    /// </summary>
    private async ValueTask<(Envelope Envelope, Problem? Problem)> Verdict(
        ReceiveContext context,
        string contract,
        object message,
        Envelope sent
    )
    {
        try
        {
            var envelope = await TodayAsync(sent, context.CancellationToken).ConfigureAwait(false);
            var refusal = await senders.OfArrivalAsync(context, contract, message, envelope).ConfigureAwait(false);
            if (context.TryGetPayload<Team>(out var team))
            {
                envelope = envelope with { Tenant = TeamRules.TenantOf(team, envelope) };
            }

            return (
                envelope,
                refusal
                    ?? await IsExpired(envelope, context.CancellationToken).ConfigureAwait(false)
                    ?? (context.Redelivered ? await IsPoison(context, envelope).ConfigureAwait(false) : null)
            );
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            await parking.PauseAsync(context).ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Work that was held by a stop while its message lay in a queue is not too late. The run keeps the time exactly and ends what is.</summary>
    private async ValueTask<Envelope> TodayAsync(Envelope envelope, CancellationToken cancellationToken) =>
        moved is not null
        && envelope.Deadline is { } deadline
        && await clock.NowAsync(cancellationToken).ConfigureAwait(false) > deadline
        && await moved.SinceAsync(envelope.SentAt, cancellationToken).ConfigureAwait(false) is var time
        && time > TimeSpan.Zero
            ? envelope with
            {
                Deadline = deadline + time,
            }
            : envelope;

    private async ValueTask<Problem?> IsExpired(Envelope envelope, CancellationToken cancellationToken)
    {
        if (envelope.HopsLeft <= 0)
        {
            return new Problem
            {
                Code = ReasonCode.Expired,
                Path = "headers." + EnvelopeHeaders.Hops,
                Message = $"No hops are left of {Envelope.DefaultHops}: the message went through too many agents, or in a circle.",
            };
        }

        if (envelope.Deadline is not { } deadline)
        {
            return null;
        }

        var now = await clock.NowAsync(cancellationToken).ConfigureAwait(false);
        return now <= deadline
            ? null
            : new Problem
            {
                Code = ReasonCode.Expired,
                Path = DeadlinePath,
                Message = $"The deadline {deadline:O} passed {(now - deadline).TotalSeconds:F1} s ago.",
            };
    }

    private const string DeadlinePath = "headers." + EnvelopeHeaders.Deadline;

    /// <summary>
    /// Orders and answers about a step or a vote. Its run or ballot keeps the time itself and has gone on: there is nothing for a person to decide, and after a night
    /// without workers there would be a letter for each.
    /// </summary>
    private static bool IsOfWork(string contract) =>
        contract.StartsWith("step.", StringComparison.Ordinal) || contract is "ballot.request-vote.v1" or "ballot.cast-vote.v1";

    private async Task<Problem?> IsPoison(ReceiveContext context, Envelope envelope)
    {
        var endpoint = Wire.EndpointOf(context.InputAddress.ToString());
        var key = RedeliveryKey.Of(endpoint, envelope.MessageId);
        var count = await deadLetters.CountRedeliveryAsync(key, context.CancellationToken).ConfigureAwait(false);
        return count <= options.MaxRedeliveries
            ? null
            : new Problem
            {
                Code = ReasonCode.RetryBudgetExhausted,
                Path = "message",
                Message = $"Delivered {count} times again without an end: its handler may have ended the process each time.",
            };
    }
}

/// <summary>What the guard lets through.</summary>
public sealed class GuardOptions
{
    public ContractLimits Limits { get; set; } = ContractLimits.Default;

    /// <summary>Deliveries of one message after its first that never came to an end. Default 20: a killed process brings back innocent ones too.</summary>
    public int MaxRedeliveries { get; set; } = 20;

    /// <summary>
    /// Keeps with a dead letter, for operators, what the exceptions of handlers said, up to 500 characters of each. Default false: it may hold secrets, so only
    /// types are kept, and the log has the rest.
    /// </summary>
    public bool KeepExceptionText { get; set; }

    /// <summary>
    /// Refuses messages without the <c>user-id</c> property. Default false: this library sets it, other senders may not. The broker refuses a wrong one
    /// itself, unless the user carries the tag <c>impersonator</c>.
    /// </summary>
    public bool RequireUserId { get; set; }

    /// <summary>
    /// Broker users that may send a contract, by its id such as <c>step.completed.v1</c>. A contract that is not in it is taken from every user. Name
    /// the users of all hosts and agents that send it, also for dead letters that are tried again.
    /// </summary>
    public Dictionary<string, List<string>> UsersByContract { get; } = new(StringComparer.Ordinal);

    /// <summary>
    /// Refuses what comes from a user of the broker, or was written by a role of the database, that is neither a host's nor a team's (<c>coordination teams</c>). Default false,
    /// so that agents from before there were teams go on until each has its own. Switch it on then.
    /// </summary>
    public bool OnlyTeams { get; set; }

    /// <summary>
    /// Users of the broker and roles of the database that hosts have, where they are others than this process'. Only <see cref="OnlyTeams"/> asks for them.
    /// </summary>
    public IList<string> Hosts { get; } = [];

    /// <summary>This process' own user of the broker.</summary>
    internal string? OwnUser { get; set; }

    /// <summary>Whether <see cref="OnlyTeams"/> refuses this broker user or database role.</summary>
    internal bool IsStranger(string name) => OnlyTeams && !Team.IsLogin(name) && name != OwnUser && !Hosts.Contains(name);
}
