using System.Data.Common;
using System.Text.Json;
using Coordination.Persistence;
using Microsoft.Extensions.Logging;

namespace Coordination.Workers;

/// <summary>The database journal of a claimed attempt. Every append locks the claim. An append whose commit has an unknown outcome is looked up.</summary>
internal sealed class ClaimJournal(
    Attempt attempt,
    IUnitOfWorkFactory units,
    JournalStore journal,
    JournalReader reader,
    JournalCache cache,
    EffectStore effects,
    DecisionStore decisions,
    BodyStore bodies,
    KnownStops stops,
    AnsweringModels models,
    TimeProvider time,
    Func<double> jitter,
    ILogger logger
) : IEffectJournal, IClaimRetries
{
    private const string UniqueViolation = "23505";

    /// <summary>Larger results are stored externally, by reference.</summary>
    private const int MaxInJournal = 1024 * 1024;

    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(2);

    /// <summary>The first load precedes every append of this attempt.</summary>
    private bool hasLoaded;

    /// <summary>The hashes of the large values that this attempt has read or stored. A checkpoint shares most of its pieces with the one before.</summary>
    private readonly SmallDictionary<string, bool> storedBodies = new(StringComparer.Ordinal);

    private StepClaim Claim => attempt.Claim;

    public DateTimeOffset Now
    {
        get
        {
            // The database stores microseconds; a finer time would not be the same when it is read again.
            var now = Claim.ClaimedAt + time.GetElapsedTime(Claim.AskedAt);
            return now.AddTicks(-(now.Ticks % TimeSpan.TicksPerMicrosecond)).ToUniversalTime();
        }
    }

    public Task<IReadOnlyList<JournalRecord>> LoadAsync(CancellationToken cancellationToken) =>
        LoadOwnAsync(dropsPast: false, cancellationToken);

    public Task<IReadOnlyList<JournalRecord>> LoadRecentAsync(CancellationToken cancellationToken) =>
        LoadOwnAsync(dropsPast: true, cancellationToken);

    /// <summary>Loads the journal of the claim's step, or that of its compensation.</summary>
    public Task<IReadOnlyList<JournalRecord>> LoadAsync(bool compensating, CancellationToken cancellationToken) =>
        LoadAsync(compensating, dropsPast: false, cancellationToken);

    private async Task<IReadOnlyList<JournalRecord>> LoadOwnAsync(bool dropsPast, CancellationToken cancellationToken)
    {
        if (Claim.HasNoJournal && !hasLoaded)
        {
            hasLoaded = true;
            ThrowIfLost();
            return [];
        }

        return await LoadAsync(Claim.Command.Compensating, dropsPast, cancellationToken);
    }

    private async Task<IReadOnlyList<JournalRecord>> LoadAsync(bool compensating, bool dropsPast, CancellationToken cancellationToken)
    {
        var step = new JournalRange(Claim.Command.RunId, Claim.Command.StepId, compensating);
        var records = await cache.LoadAsync(
            (step.RunId, step.StepId, compensating),
            first =>
                CertainlyAsync(() =>
                    dropsPast
                        ? new RecentRecords(reader, step, cancellationToken).FromAsync(first)
                        : reader.OfAsync(step with { First = first }, cancellationToken)
                ),
            dropsPast
        );
        return
        [
            .. records.Select(record =>
                LooksNamed(record)
                    ? record with
                    {
                        Result = null,
                        Elsewhere = BodyReference.Of(JsonSerializer.Deserialize<JsonElement>(record.Result!)),
                    }
                    : record
            ),
        ];
    }

    public async Task<byte[]?> ReadAsync(BodyReference result)
    {
        var body = await CertainlyAsync(() => bodies.Reader.FindAsync(Claim.Command.RunId, result, CancellationToken.None));
        if (body is not null)
        {
            storedBodies[result.Hash] = true;
        }

        return body;
    }

    /// <summary>Whether a result starts with the body-reference prefix. Such a result is stored externally, so it cannot be mistaken for a reference.</summary>
    private static bool LooksNamed(JournalRecord record) =>
        record is { Key: not null, Result: { } result } && BodyReference.HasPrefix(result);

    private static bool IsHeavy(JournalRecord record) =>
        record is { Key: not null, Result.Length: > MaxInJournal } || LooksNamed(record) || CheckpointPieces.AreNeededFor(record);

    private async Task<IReadOnlyList<JournalRecord>> LightAsync(IReadOnlyList<JournalRecord> records)
    {
        var light = new List<JournalRecord>(records.Count);
        foreach (var record in records)
        {
            light.Add(IsHeavy(record) ? await LightAsync(record) : record);
        }

        return light;
    }

    private async Task<JournalRecord> LightAsync(JournalRecord record)
    {
        try
        {
            if (record.Key is null)
            {
                var (light, pieces) = CheckpointPieces.Split(record);
                await StoreAsync(pieces);
                return light;
            }

            var reference = BodyReference.To(record.Result!);
            await StoreAsync([(reference, record.Result!)]);
            return record with { Result = reference.ToText() };
        }
        catch (Exception error) when (error is not (OperationCanceledException or FailpointException))
        {
            ThrowIfLost();
            // The effect happened, so a result that cannot be stored must not make it look failed.
            logger.ResultNotKept(error, record.Tool, Claim.Command.StepId, Claim.Command.RunId, record.Result!.Length);
            return record with { Result = null, Detail = $"its result of {record.Result.Length:N0} bytes could not be stored" };
        }
    }

    private async Task StoreAsync(List<(BodyReference Reference, byte[] Bytes)> values)
    {
        foreach (var (reference, bytes) in values.Where(value => !storedBodies.ContainsKey(value.Reference.Hash)))
        {
            var body = new Dictionary<string, byte[]>(StringComparer.Ordinal) { [reference.Hash] = bytes };
            storedBodies[reference.Hash] = await CertainlyAsync(async () =>
            {
                await bodies.StoreAsync(Claim.Command.RunId, body, isPayload: false, CancellationToken.None);
                return true;
            });
        }
    }

    public Task<(Guid RunId, string StepId, DateTimeOffset Until)?> HolderAsync(string guard, CancellationToken cancellationToken) =>
        effects.HolderAsync(Claim.Envelope.Tenant, guard, cancellationToken);

    public Task<IReadOnlyList<(string Key, Share Share)>> SharesAsync(string[] allowances) =>
        CertainlyAsync(() => effects.Allowances.ReadAsync(Claim.Envelope.Tenant, allowances));

    public async Task<DecisionAdmission> AdmitAsync(EffectIntent intent, CancellationToken cancellationToken)
    {
        var (decision, use) = await CertainlyAsync(() => decisions.FindAsync(intent.Decision!.BallotId, cancellationToken));
        return DecisionGateRules.Judge(intent, Claim.Envelope.Tenant, Claim.Command.RunId, Claim.Command.StepId, decision, use);
    }

    public Task<StoredRunMessage?> NextMessageAsync(string name) =>
        CertainlyAsync(() => MessageStore.Of(units.Dialect).NextAsync(units, Claim, name));

    public TimeSpan? LeaseLeft => attempt.LeaseLeft;

    public void ThrowIfLost()
    {
        if (attempt.IsLost)
        {
            attempt.Stop(StopCause.LeaseLost);
            throw new OperationCanceledException(
                "Another worker may have taken over the claim, so this attempt must stop.",
                attempt.Stopped
            );
        }
    }

    public async Task<AppendResult> AppendAsync(IReadOnlyList<JournalRecord> records, EffectChange? change)
    {
        var unknown = false;
        var intent = records.FirstOrDefault(record => record.Kind == JournalKind.Intent);
        if (records.Any(IsHeavy))
        {
            records = await LightAsync(records);
        }

        for (var pause = FirstPause; ; pause = Backoff.After(1, pause, LongestPause))
        {
            ThrowIfLost();
            try
            {
                await CommitAsync(records, change);
                return AppendResult.Stored;
            }
            catch (Exception error) when (MessageStore.IsTaken(error))
            {
                return unknown && await IsStoredAsync(records) ? AppendResult.Stored : AppendResult.Changed;
            }
            catch (GuardFailedException guard)
            {
                switch (guard.Guard)
                {
                    case JournalStore.Fenced when intent is not null && await CertainlyAsync(() => HoldingAsync(intent)) is { } stop:
                        throw SuspendSignal.ForStop(stop);
                    case JournalStore.Fenced when await CertainlyAsync(() => journal.IsCancelledAsync(Claim, CancellationToken.None)):
                        attempt.Stop(StopCause.CancelRequested);
                        throw new OperationCanceledException("The step was cancelled, so this attempt must stop.", guard, attempt.Stopped);
                    case JournalStore.Fenced:
                        attempt.Stop(StopCause.LeaseLost);
                        throw new OperationCanceledException(
                            "Another worker took over the claim, so this attempt must stop.",
                            guard,
                            attempt.Stopped
                        );
                    case EffectStore.Guarded:
                        return AppendResult.Guarded;
                    case AllowanceStore.Outdated:
                        return AppendResult.Outdated;
                    case DecisionStore.Refused:
                        return AppendResult.Refused;
                    default:
                        return unknown && await IsStoredAsync(records) ? AppendResult.Stored : AppendResult.Changed;
                }
            }
            catch (DbException error) when (error.SqlState == UniqueViolation)
            {
                // Another step of the run took the sequence number.
            }
            catch (Exception error) when (error is not OperationCanceledException && !IsPermanent(error))
            {
                unknown = true;
                logger.JournalPostponed(error, Claim.Command.StepId, Claim.Command.RunId, pause.TotalMilliseconds);
                if (change is null && await IsStoredAsync(records))
                {
                    return AppendResult.Stored;
                }
            }

            await Task.Delay(
                    pause * (0.5 + jitter()),
                    time,
                    attempt.Stopped.IsCancellationRequested ? CancellationToken.None : attempt.Stopped
                )
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public async Task<FleetStop?> StopOfAsync(EffectIntent intent)
    {
        // A read commits no intent, so the stops that this process knows decide. The stop command waits until they are fresh.
        var known = intent is { IsAnnounced: true, Model: null }
            ? stops.Stops
            : await CertainlyAsync(() => stops.GetAsync(CancellationToken.None).AsTask());
        if (known.Count == 0)
        {
            return null;
        }

        var stop = stops.Holding((intent.IsAnnounced ? Claim.Scopes : "\n") + intent.CallScopes);
        // A stop may name the model as its responses do, which is the name that the journal and the metrics show.
        foreach (
            var other in stop is null && intent.Model is not null ? known.Where(one => one.EndedAt is null && stops.IsInForce(one.Id)) : []
        )
        {
            if (await CertainlyAsync(() => models.CoversAsync(other.Covers, "\n" + intent.CallScopes, CancellationToken.None)))
            {
                return other;
            }
        }

        return stop;
    }

    private async Task<FleetStop?> HoldingAsync(JournalRecord intent)
    {
        await stops.RefreshAsync(old: TimeSpan.Zero, CancellationToken.None);
        return stops.Holding(Claim.Scopes + intent.CallScopes);
    }

    private async Task CommitAsync(IReadOnlyList<JournalRecord> records, EffectChange? change)
    {
        await using var work = units.Create();
        foreach (var record in records)
        {
            journal.Append(work, Claim, record);
        }

        if (records[^1].Takes is { } take)
        {
            work.Execute(MessageStore.Of(units.Dialect).Take(units.Dialect, Claim, take));
        }

        switch (change)
        {
            case { Version: 0 }:
                effects.Reserve(work, Claim, change.Intent);
                break;
            case { }:
                effects.Change(work, Claim, change.Intent, change.Status, change.IsCall, change.Version);
                break;
        }

        if (change is { Redeems: true })
        {
            decisions.Redeem(work, Claim, change.Intent);
        }

        await work.CommitAsync(CancellationToken.None);
    }

    private static bool IsPermanent(Exception error) => SqlErrors.Classify(error) is SqlError.InvalidValue or SqlError.Setup;

    /// <summary>Whether the last of the records, identified by its time and writer, is in the journal.</summary>
    private async Task<bool> IsStoredAsync(IReadOnlyList<JournalRecord> records)
    {
        var last = records[^1];
        return (await LoadAsync(CancellationToken.None)).Any(record =>
            record.Epoch == last.Epoch && record.Kind == last.Kind && record.Key == last.Key && record.At == last.At
        );
    }

    public async Task<T> RetryAsync<T>(Func<Task<T>> call)
    {
        try
        {
            return await CertainlyAsync(call);
        }
        catch (GuardFailedException fenced)
        {
            attempt.Stop(StopCause.LeaseLost);
            throw new OperationCanceledException("Another worker took over the claim, so this attempt must stop.", fenced, attempt.Stopped);
        }
    }

    /// <summary>Retries a read until it succeeds or the claim is lost.</summary>
    private async Task<T> CertainlyAsync<T>(Func<Task<T>> read)
    {
        for (var pause = FirstPause; ; pause = Backoff.After(1, pause, LongestPause))
        {
            ThrowIfLost();
            try
            {
                return await read();
            }
            catch (Exception error) when (error is DbException or TimeoutException or IOException && !IsPermanent(error))
            {
                // Retry, because a guessed result could be wrong either way.
                await Task.Delay(pause * (0.5 + jitter()), time, CancellationToken.None);
            }
        }
    }
}
