using System.Reflection;
using System.Text.Json;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Persistence;

namespace Coordination.Workers;

/// <summary>Opens, reads, answers and cancels ballots. It needs only the database, so it accepts requests while the broker is down.</summary>
public sealed partial class BallotClient
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(1);
    private static readonly string ThisProgram = Assembly.GetEntryAssembly()?.GetName().Name ?? "client";

    private readonly IUnitOfWorkFactory units;
    private readonly EnvelopeFactory envelopes;
    private readonly BallotQueries queries;
    private readonly TimeProvider time;

    /// <summary>Creates the client. Register it with <c>services.AddRunClient()</c> and resolve it from the container.</summary>
    public BallotClient(IUnitOfWorkFactory units, EnvelopeFactory envelopes, TimeProvider time)
    {
        this.units = units;
        this.envelopes = envelopes;
        this.time = time;
        queries = new BallotQueries(units);
    }

    internal ClientChecks Checks { get; init; } = ClientChecks.Default;

    /// <summary>Stores the request. After the commit it is sent to the ballot service, which opens or rejects the ballot.</summary>
    /// <returns>The ballot's id.</returns>
    /// <exception cref="ArgumentException">The request breaks a rule that applies to every ballot, or is larger than 256 KB.</exception>
    public async Task<Guid> OpenAsync(BallotRequest request, CancellationToken cancellationToken = default)
    {
        await CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(request);
        JsonElement? subject = request.Subject is null
            ? null
            : StoredValue.Write(request.Subject, "The ballot's subject", Checks.WarnOrRefuse);
        return await CurrentStep.OnceAsync(
            $"ballot under '{request.Policy}'",
            (object?)request.BallotId ?? request,
            id => SendOpeningAsync(request, subject, id, cancellationToken),
            cancellationToken
        );
    }

    private async Task<Guid> SendOpeningAsync(
        BallotRequest request,
        JsonElement? subject,
        Guid? recordedId,
        CancellationToken cancellationToken
    )
    {
        var message = new OpenBallot
        {
            BallotId = request.BallotId ?? recordedId ?? Guid.CreateVersion7(),
            Policy = request.Policy,
            Tier = request.Tier,
            Question = request.Question,
            Subject = subject,
            Options = request.Options,
            SafeOption = request.SafeOption,
            Domain = request.Domain,
            Flags = request.Flags,
            Evidence = request.Evidence,
            Voters = request.Voters,
            DeadlineMs = request.Deadline is { } time ? (long)time.TotalMilliseconds : null,
            Requester = request.Requester ?? ThisProgram,
        };
        await CurrentStep.FlushAsync();
        await SendAsync(message, request.Tenant, cancellationToken);
        return message.BallotId;
    }

    /// <summary>Ends a ballot without a decision.</summary>
    public Task CancelAsync(
        Guid ballotId,
        string requestedBy,
        string? note = null,
        string? tenant = null,
        CancellationToken cancellationToken = default
    ) =>
        CallerContext.Leave(() =>
            SendAsync(
                new CancelBallot
                {
                    BallotId = ballotId,
                    RequestedBy = requestedBy,
                    Note = note,
                },
                tenant,
                cancellationToken
            )
        );

    /// <summary>Returns the ballot's current state, or null if the ballot is not known yet.</summary>
    public Task<BallotInfo?> GetAsync(Guid ballotId, CancellationToken cancellationToken = default) =>
        CallerContext.Leave(() => queries.FindAsync(ballotId, cancellationToken));

    /// <summary>Lists ballots, the most recently opened first.</summary>
    /// <param name="status">Filters by status: <c>voting</c>, <c>people</c> or <c>decided</c>. Null means all.</param>
    /// <param name="runId">Filters by run. Null means all.</param>
    /// <param name="limit">The maximum number of ballots.</param>
    /// <param name="cancellationToken">Stops waiting for the database.</param>
    public Task<IReadOnlyList<BallotInfo>> ListAsync(
        string? status = null,
        Guid? runId = null,
        int limit = 50,
        CancellationToken cancellationToken = default
    ) => CallerContext.Leave(() => queries.ListAsync(status, runId, limit, cancellationToken));

    /// <summary>Returns the ballot's full record, including votes and reasons. It is empty while the votes are sealed.</summary>
    public Task<IReadOnlyList<BallotLine>> RecordAsync(Guid ballotId, CancellationToken cancellationToken = default) =>
        CallerContext.Leave(() => queries.RecordAsync(ballotId, cancellationToken));

    /// <summary>Waits until the ballot is decided or refused.</summary>
    /// <exception cref="TimeoutException">The timeout elapsed first. The message gives the ballot's last status.</exception>
    public async Task<BallotInfo> WaitAsync(Guid ballotId, TimeSpan timeout, CancellationToken cancellationToken = default)
    {
        await CallerContext.Leave();
        var started = time.GetTimestamp();
        for (var pause = FirstPause; ; pause = pause * 1.5 < LongestPause ? pause * 1.5 : LongestPause)
        {
            BallotInfo? ballot = null;
            try
            {
                ballot = await queries.FindAsync(ballotId, cancellationToken);
            }
            catch (Exception error) when (Outage.Is(error))
            {
                // Keep polling during a database outage, for example a restart.
            }

            if (ballot is { IsTerminal: true })
            {
                return ballot;
            }

            var left = timeout - time.GetElapsedTime(started);
            if (left <= TimeSpan.Zero)
            {
                throw new TimeoutException(
                    $"Ballot {ballotId} is not decided after {timeout.TotalSeconds:0.#} s; it is {ballot?.Status ?? "not known yet: is a host running?"}."
                );
            }

            await Task.Delay(pause < left ? pause : left, time, cancellationToken);
        }
    }

    /// <summary>Adds a ballot message to a unit of work. It is sent after the commit.</summary>
    /// <exception cref="ArgumentException">The message would break its contract.</exception>
    internal void Send(IUnitOfWork work, IBallotMessage message, string tenant)
    {
        // An invalid message would become a dead letter, and the caller would not notice.
        if (ContractReader.Check(message) is [var problem, ..])
        {
            throw new ArgumentException(problem.Message, nameof(message));
        }

        work.Send(
            ContractOutgoing.To(Wire.BallotsEndpoint, message, envelopes.Root(message.BallotId, tenant)) with
            {
                GroupId = message.BallotId,
            }
        );
    }

    private async Task SendAsync(IBallotMessage message, string? tenant, CancellationToken cancellationToken, Statement? alongside = null)
    {
        if (message is not OpenBallot)
        {
            await PeopleRight.RequireAsync(units, cancellationToken);
        }

        await using var work = units.Create();
        Send(work, message, CurrentStep.TenantOf(tenant));
        if (alongside is not null)
        {
            work.Execute(alongside);
        }

        await work.CommitAsync(cancellationToken);
        Failpoint.Hit(Failpoints.Accepted);
    }
}
