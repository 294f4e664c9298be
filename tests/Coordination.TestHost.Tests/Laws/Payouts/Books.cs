using Coordination.Operations;
using Coordination.Persistence;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.TestHost.Tests.Laws;

/// <summary>The oracle of the payouts. It compares what the product reports of each run with the bank's ledger.</summary>
internal sealed class Books(Installation installation, Oracle oracle, string payee)
{
    public const string Label = "payee";

    private readonly List<Entry> entries = [];
    private readonly Ledger ledger = installation.Ledger;

    /// <summary>The runs of the backup, each with the state of its payment then.</summary>
    private Dictionary<Entry, bool> wasPaid = [];

    public string Payee => payee;

    public IEnumerable<Entry> Owing =>
        entries.Where(entry => entry is { HasEndedEarly: true, IsKnown: true, Run.NotCompensated.Count: > 0 });

    public bool IsSettled => entries.TrueForAll(entry => entry.IsAtRest || !entry.IsKnown);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public static PeopleInbox InboxOf(Installation installation) => installation.Operator.GetRequiredService<PeopleInbox>();

    public static void Require(bool condition, Law law, string otherwise)
    {
        if (!condition)
            throw new Violation(law, otherwise);
    }

    /// <summary>Returns the latest run of a payout.</summary>
    public Entry? Find(Payout payout) => entries.FindLast(entry => entry.Payout == payout);

    public bool HasRerun(Payout payout) => entries.Count(entry => entry.Payout == payout) > 1;

    /// <summary>After the retention of its run, the key would start a new one.</summary>
    public bool MaySubmit(Payout payout) => Find(payout) is null or { IsRefused: true, Run: null } && !HasRerun(payout);

    public Entry Opened(Payout payout, Guid runId)
    {
        if (entries.Find(entry => entry.RunId == runId) is not { } opened)
            entries.Add(opened = new(payout, runId, ledger));
        opened.IsExpected = true;
        return opened;
    }

    public void BackedUp() =>
        wasPaid = entries.Where(entry => entry.Run is not null).ToDictionary(entry => entry, entry => entry.Payment is not null);

    public void Restored(bool withFile)
    {
        foreach (var entry in entries)
        {
            var isInBackup = wasPaid.TryGetValue(entry, out var paid);
            var isTakenBack =
                entry.Payment is { Requests: > 0 } or { Stands: false } || (entry.IsDenied && (isInBackup || entry.Payment is null));
            // The file lacks a run that retention has deleted.
            var isInFile = withFile && entry.Run is not null;
            entry.IsRefused = isInFile && (entry.IsRefused || (entry.IsKnown && isTakenBack));
            entry.IsKnown &= isInFile && isInBackup && paid == entry.Payment is not null;
            (entry.IsExpected, entry.WasOwing, entry.IsDenied) = (false, false, false);
            entry.Feed = null;
            entry.ForgetChange();
        }
    }

    /// <summary>The operator cancels a payout that <c>restore finish</c> has named.</summary>
    public async Task NamedAsync(Guid runId)
    {
        var people = installation.Operator.GetRequiredService<RunClient>();
        if (entries.Find(entry => entry.RunId == runId) is { IsRefused: true } && await people.GetAsync(runId, Token) is not null)
            await people.CancelAsync(runId, "operator", cancellationToken: Token);
        oracle.Saw(Outcome.RestoreNamedADenial);
    }

    /// <summary>Returns whether there was a doubt.</summary>
    public async Task<bool> ResolveDoubtsAsync(Entry entry)
    {
        var services = installation.Operator;
        var runs = await services
            .GetRequiredService<Reads>()
            .QueryAsync($"SELECT run_id FROM coordination.run_child WHERE root_run_id = {entry.RunId}", row => row.Id("run_id"), Token);
        var hasDoubt = false;
        foreach (var run in runs.Append(entry.RunId))
        {
            var effects = await services.GetRequiredService<EffectClient>().ListAsync(run, "indoubt", cancellationToken: Token);
            foreach (var effect in effects)
            {
                // Otherwise the history's entry for this answer could pass for that of the next request.
                if (run == entry.RunId)
                    entry.AwaitChange();
                var answer = new { verdict = entry.Payment!.Stands ? "did-not-happen" : "happened", result = "done" };
                await services
                    .GetRequiredService<RunClient>()
                    .AnswerAsync(run, effect.StepId, effect.QuestionId, answer, "operator", Token);
                hasDoubt = true;
            }
        }

        oracle.Saw(Outcome.AskedAboutAReversal, hasDoubt);
        return hasDoubt;
    }

    public void Undone(Entry entry)
    {
        if (ledger.State != BankState.Works || entry is { IsActive: true, SharesLock: true })
            return;
        // Retention deletes an old run as soon as it owes nothing.
        Require(
            entry is { Run: null or { NotCompensated.Count: 0 }, Payment: null or { Stands: false } },
            Law.WhatIsOwedCanBePaidBack,
            $"After its undo, {entry}"
        );
        oracle.Saw(Outcome.ReversalRepeated);
    }

    public async Task ReadAsync()
    {
        var (services, reads) = (installation.Operator, installation.Operator.GetRequiredService<Reads>());
        var people = services.GetRequiredService<RunClient>();
        foreach (var entry in entries)
        {
            var id = entry.RunId;
            // The length comes first, so that the other reports are no older.
            var states = await reads.QueryAsync(
                $"""
                SELECT history_count, EXISTS (SELECT 1 FROM coordination.lock_request WHERE run_id = {id}) AS has_lock,
                    EXISTS (SELECT 1 FROM coordination.lock_request WHERE run_id <> {id}) AS has_rival,
                    EXISTS (SELECT 1 FROM coordination.run t WHERE (t.run_id = {id} OR t.parent_run_id = {id})
                        AND t.ending LIKE '%"undoUntil":%') AS is_active
                FROM coordination.run WHERE run_id = {id}
                """,
                row => (row.Int("history_count"), row.Bool("has_lock") && row.Bool("has_rival"), row.Bool("is_active")),
                Token
            );
            (entry.HistoryLength, entry.SharesLock, entry.IsActive) = states is [var state] ? state : default;
            entry.Run = await (HasRerun(entry.Payout) ? people : installation.Runs).GetAsync(id, Token);
            var isOpen = entry.Run is { IsTerminal: false };
            entry.Question = isOpen ? (await people.GetQuestionsAsync(id, cancellationToken: Token)).SingleOrDefault() : null;
            entry.Ballot =
                isOpen && entry.Payout.Shape == Shape.Ballot
                    ? (await InboxOf(installation).GetAsync(id, Token)).SingleOrDefault(item => item.Ballot is not null)
                    : null;
            if (entry is { HasEndedEarly: true, IsActive: false, Feed: null })
                entry.Feed = await people.WatchAsync(id, cancellationToken: Token).Select(change => change.Status).ToListAsync(Token);
            entry.HasUndoneChild =
                entry.HasEndedEarly
                && (await new RunTreeReads(reads).ChildrenAsync(id, moment: null, Token)).Rows.Any(child => child.Undone == "undone");
        }
    }

    /// <exception cref="Violation">A law is broken.</exception>
    public void Check()
    {
        foreach (var entry in entries)
        {
            var (run, payment) = (entry.Run, entry.Payment);
            Require((payment?.Currency ?? entry.Payout.Currency) == entry.Payout.Currency, Law.AnAgentGetsItsCallersValues, $"{entry}");
            oracle.Saw(Outcome.PaidInTheCallersDefault, payment?.Currency == "EUR" && installation.Build.CallersDefaultToEuro);
            Require(
                !entry.IsRefused
                    || run is null or { IsTerminal: true, Status: not RunInfo.Completed } or { Status: "cancelling" or "compensating" },
                Law.ARestoreKeepsARefusal,
                $"{entry}"
            );
            oracle.Saw(Outcome.RestoreKeptARefusal, entry.IsRefused && run is not null);
            oracle.Saw(Outcome.LostRefusalRejected, entry.IsRefused && run?.Status == RunInfo.Rejected);
            if (!entry.IsKnown)
                continue;
            Require(!ledger.PaidTwice.Contains(entry.RunId), Law.ARepeatIsTheSameRequest, $"{entry}, and has paid twice");
            Require(run is not null || !entry.WasOwing || payment is not { Stands: true }, Law.WhatIsOwedCanBePaidBack, $"{entry}");
            Require(payment is not { Reversals.Count: > 1 }, Law.WhatIsOwedCanBePaidBack, $"{entry}");
            Require(run?.Status != RunInfo.Completed || payment is { Stands: true }, Law.AReportMatchesTheTarget, $"{entry}");
            (entry.WasOwing, entry.IsExpected) = (run?.NotCompensated.Count > 0, false);
            if (entry.HasEndedEarly)
                CheckReport(entry, run!);
            if (entry.Payout.Shape == Shape.Reservation && payment is not null)
                CheckLock(entry, payment);
        }
    }

    private void CheckReport(Entry entry, RunInfo run)
    {
        const Law Law = Law.AReportMatchesTheTarget;
        var stands = entry.Payment is { Stands: true };
        var isListed = run.StandingActs.Any(act => act.Contains(": pay@1", StringComparison.Ordinal));
        var hasReversal = run.StandingActs.Any(act =>
            act.Contains("reverse", StringComparison.Ordinal) && act.Contains("(done", StringComparison.Ordinal)
        );
        // A restore records that a clean-up has completed, and has lost its calls.
        var hasLostCleanUp = entry is { Payout.Shape: Shape.Reservation, IsRefused: true };
        Require(stands ? isListed && !hasReversal : !isListed || hasReversal || hasLostCleanUp, Law, $"{entry}");
        Require(!stands || (run.Compensated.Count == 0 && !entry.HasUndoneChild), Law, $"{entry}");
        Require(stands || entry.IsActive || run.NotCompensated.Count == 0, Law, $"{entry}");
        Require(!stands || entry.Payout.Shape == Shape.BareChild || run.NotCompensated.Count > 0, Law.WhatIsOwedCanBePaidBack, $"{entry}");
        Require(!stands || entry.Feed?.Contains("compensated") is not true, Law, $"The feed has a compensation, and {entry}");
        Require(
            entry.Payout.Shape != Shape.Reservation
                || entry.Payment is null
                || entry.IsRefused
                || entry.Feed?.Contains("cleaning-up") is not false,
            Law,
            $"The feed has no clean-up, and {entry}"
        );
        oracle.Saw(Outcome.PaymentReversed, entry.Payment is { Stands: false });
        oracle.Saw(Outcome.PaymentStandsWithoutCompensation, stands && entry.Payout.Shape == Shape.BareChild);
        oracle.Saw(Outcome.CleanedUpAfterChildRun, entry is { Payout.Shape: Shape.Reservation, Payment.Stands: false });
    }

    /// <summary>An earlier holder of the lock has completed, or has asked the bank for its reversal.</summary>
    private void CheckLock(Entry entry, Payment payment)
    {
        var overtaken = entries.Find(other =>
            other is { Payout.Shape: Shape.Reservation, IsKnown: true, HasEndedEarly: true } && payment.After.Contains(other.RunId)
        );
        Require(
            overtaken is null,
            Law.WhatIsOwedCanBePaidBack,
            $"p{entry.Payout.Number} has got the lock before the clean-up: {overtaken}"
        );
    }
}
