using System.Globalization;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using MassTransit;

namespace Coordination.Persistence;

/// <summary>
/// Validates every incoming message before any handler runs:
/// 1. its origin and reply addresses (<see cref="Provenance"/>);
/// 2. the body's size, contract, version, JSON and rules;
/// 3. the envelope: mandatory headers are present and well formed, and its ids match the body;
/// 4. whether its sender may send it (<see cref="SenderCheck"/>);
/// 5. its deadline (on the database's clock, excluding the duration of stops) and remaining hops;
/// 6. its redelivery count, to catch a poison message that crashes its handler.
/// A message that fails is parked with the reason and acknowledged. Only expired messages about a step or vote are dropped.
/// The guard itself throws only if the database is unavailable; the broker then retains the message.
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
        // A message that has left a batch was admitted there.
        if (context.HasPayloadType(typeof(ContractReading)) || await AdmitAsync(context).ConfigureAwait(false))
        {
            await next.Send(context).ConfigureAwait(false);
        }
    }

    /// <summary>Adds a valid message's reading and envelope to its context. Returns false if the message was parked or dropped.</summary>
    public async ValueTask<bool> AdmitAsync(ReceiveContext context)
    {
        string? Header(string name) =>
            context.TransportHeaders.TryGetHeader(name, out var value) ? Convert.ToString(value, CultureInfo.InvariantCulture) : null;

        var contract = Header(EnvelopeHeaders.Contract);
        if (Provenance.Check(context, contract, options) is { } stranger)
        {
            await parking.ParkAsync(context, [stranger]).ConfigureAwait(false);
            return false;
        }

        var check = MessageCheck.Read(Header, Header("MessageId"), Arrival.Of(context).Bytes ?? context.Body.GetBytes(), options.Limits);
        if (check.Problems.Count > 0)
        {
            await parking.ParkAsync(context, check.Problems).ConfigureAwait(false);
            return false;
        }

        var reading = check.Reading;
        var (envelope, problem) = await Verdict(context, contract!, reading.Message!, check.Envelope!).ConfigureAwait(false);
        if (problem is { } verdict)
        {
            if (verdict.Path == DeadlinePath && IsOfWork(contract!))
            {
                parking.Dropped(context, contract!, verdict.Message);
                return false;
            }

            await parking.ParkAsync(context, [verdict]).ConfigureAwait(false);
            return false;
        }

        context.AddOrUpdatePayload(() => reading, _ => reading);
        context.AddOrUpdatePayload(() => envelope, _ => envelope);
        return true;
    }

    public void Probe(ProbeContext context) => context.CreateFilterScope("guard");

    /// <summary>Runs the checks that need the database: sender, expiry and redelivery count. Returns the envelope with its current deadline.</summary>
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

    /// <summary>Extends the deadline by the duration of stops since the message was sent. The run enforces the exact deadline itself.</summary>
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
    /// Recognizes commands and replies about a step or vote. Their run or ballot enforces the deadline and has moved on, so an operator has
    /// nothing to decide. Parking them would create one dead letter each after a night without workers.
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

/// <summary>Settings for the validation of incoming messages.</summary>
public sealed class GuardOptions
{
    public ContractLimits Limits { get; set; } = ContractLimits.Default;

    /// <summary>The maximum number of redeliveries of a message. The default is 20, because a crash also causes healthy messages to be redelivered.</summary>
    public int MaxRedeliveries { get; set; } = 20;

    /// <summary>
    /// Whether a dead letter stores up to 500 characters of each handler exception's message, for operators. The default is false, because the
    /// text may contain secrets: only exception types are stored, and the log has the rest.
    /// </summary>
    public bool KeepExceptionText { get; set; }

    /// <summary>
    /// Refuses messages without the <c>user-id</c> property. Default false: this library sets it, other senders may not. The broker refuses a wrong one
    /// itself, unless the user carries the tag <c>impersonator</c>.
    /// </summary>
    public bool RequireUserId { get; set; }

    /// <summary>
    /// The broker users that may send a contract, keyed by contract id such as <c>step.completed.v1</c>. Any user may send an unlisted contract.
    /// List the users of all hosts and agents that send it, including those that resend it when a dead letter is retried.
    /// </summary>
    public Dictionary<string, List<string>> UsersByContract { get; } = new(StringComparer.Ordinal);

    /// <summary>
    /// Rejects messages from a broker user or database role that belongs to neither a host nor a team (<c>coordination teams</c>). The default
    /// is false, so that agents that predate teams keep working. Enable it once every agent has a team.
    /// </summary>
    public bool OnlyTeams { get; set; }

    /// <summary>The broker users and database roles of hosts, if they differ from this process's. Used only with <see cref="OnlyTeams"/>.</summary>
    public IList<string> Hosts { get; } = [];

    /// <summary>This process's broker user.</summary>
    internal string? OwnUser { get; set; }

    /// <summary>Whether <see cref="OnlyTeams"/> refuses this broker user or database role.</summary>
    internal bool IsStranger(string name) => OnlyTeams && !Team.IsLogin(name) && name != OwnUser && !Hosts.Contains(name);
}
