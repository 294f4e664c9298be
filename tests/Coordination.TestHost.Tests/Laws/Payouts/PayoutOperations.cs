using Coordination.Operations;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.TestHost.Tests.Laws;

/// <summary>Submits a payout, for the first time or after a restore.</summary>
internal sealed record Pay(Payout Payout) : Operation
{
    public override async Task ApplyAsync(Trial trial)
    {
        var (books, installation) = (trial.Books, trial.Installation);
        if (!books.MaySubmit(Payout))
            return;
        var options = new SubmitOptions { IdempotencyKey = $"{books.Payee}{Payout.Number}", Labels = [new(Books.Label, books.Payee)] };
        books.Opened(Payout, await installation.Runs.SubmitAsync(Payout.PlanOf(books.Payee, installation.Build), options, Token));
    }

    public override string ToString() => $"submit {Payout}";
}

/// <summary>A person answers the payout's ballot or its question.</summary>
internal sealed record Decide(Payout Payout, bool Approves) : Operation
{
    public override async Task ApplyAsync(Trial trial)
    {
        if (trial.Books.Find(Payout) is not { Run.IsTerminal: false } entry)
            return;
        if (entry.Ballot is { } ballot)
            await Books.InboxOf(trial.Installation).AnswerAsync(ballot, Approves ? "pay" : "deny", "person", Token);
        else if (entry.Question is { } question)
            await trial.People.AnswerAsync(question.RunId, question.StepId, question.QuestionId, Approves, "person", Token);
        else
            return;
        entry.AwaitChange();
        entry.IsDenied = !Approves;
    }

    public override string ToString() => $"{(Approves ? "approve" : "deny")} p{Payout.Number}";
}

internal sealed record Withdraw(Payout Payout) : Operation
{
    public override async Task ApplyAsync(Trial trial)
    {
        if (trial.Books.Find(Payout) is not { Run.IsTerminal: false } entry)
            return;
        entry.AwaitChange();
        await trial.Installation.Runs.CancelAsync(entry.RunId, "customer", cancellationToken: Token);
    }

    public override string ToString() => $"cancel p{Payout.Number}";
}

internal sealed record SetBank(BankState State) : Operation
{
    public override Task ApplyAsync(Trial trial)
    {
        trial.Installation.Ledger.State = State;
        return Task.CompletedTask;
    }

    public override string ToString() => $"the bank {$"{State}".ToLowerInvariant()}";
}

/// <summary>An operator requests every reversal that is listed, and tells the truth where asked. A bank that works must then be owed nothing.</summary>
internal sealed record UndoAll : Operation
{
    public override async Task ApplyAsync(Trial trial)
    {
        foreach (var entry in trial.Books.Owing.ToList())
        {
            // An operator need not ask for what a host still retries.
            if (entry.IsActive)
                continue;
            await UndoAsync(trial, entry);
            if (await trial.Books.ResolveDoubtsAsync(entry))
            {
                await trial.CheckAsync();
                await UndoAsync(trial, entry);
            }

            trial.Books.Undone(entry);
        }
    }

    public override string ToString() => "undo what is listed";

    private static async Task UndoAsync(Trial trial, Entry entry)
    {
        entry.AwaitChange();
        await trial.People.UndoAsync(entry.RunId, "operator", cancellationToken: Token);
        await trial.CheckAsync();
        if (entry.IsActive)
        {
            // A lock stays closed for a while after its holder has ended in doubt.
            await trial.Installation.PassAsync(TimeSpan.FromMinutes(1));
            await trial.CheckAsync();
        }
    }
}

/// <summary>An operator reverses a standing payment of a run that has ended early, and records that.</summary>
internal sealed record ReverseByHand(Payout Payout) : Operation
{
    public override async Task ApplyAsync(Trial trial)
    {
        if (trial.Books.Find(Payout) is not { HasEndedEarly: true, IsActive: false, Payment: { Stands: true } payment } entry)
            return;
        payment.Reversals.Add("by hand");
        entry.AwaitChange();
        await Remedies.RecordReversalAsync(trial.People, entry.RunId, Token);
        trial.Oracle.Saw(Outcome.ReversedByHand);
    }

    public override string ToString() => $"reverse p{Payout.Number} by hand";
}

/// <summary>An operator has a payout made again that was reversed.</summary>
internal sealed record Rerun(Payout Payout) : Operation
{
    public override async Task ApplyAsync(Trial trial)
    {
        if (
            Payout.Shape is Shape.Ballot or Shape.Reservation
            || trial.Books.Find(Payout) is not { HasEndedEarly: true, IsActive: false, IsKnown: true, Payment.Stands: false } entry
            || entry.Run!.NotCompensated.Count > 0
            || trial.Books.HasRerun(Payout)
        )
            return;
        var again = trial.Books.Opened(Payout, await trial.People.RunAgainAsync(entry.RunId, Payout.FirstStep, cancellationToken: Token));
        await trial.CheckAsync();
        Books.Require(again.Payment is not null, Law.WhatIsOwedCanBePaidBack, $"The rerun has not paid: {again}");
        trial.Oracle.Saw(Outcome.PaidAgainAfterReversal);
    }

    public override string ToString() => $"run p{Payout.Number} again";
}

internal sealed record ErasePayee : Operation
{
    public override async Task ApplyAsync(Trial trial)
    {
        var (books, owing) = (trial.Books, trial.Books.Owing.ToList());
        await trial
            .Installation.Operator.GetRequiredService<ErasureClient>()
            .EraseLabelAsync(Books.Label, books.Payee, cancellationToken: Token);
        await trial.CheckAsync();
        var abandoned = owing.Find(entry => entry.Run?.ErasedAt is not null);
        Books.Require(abandoned is null, Law.WhatIsOwedCanBePaidBack, $"An erasure has abandoned {abandoned}");
        trial.Oracle.Saw(Outcome.ErasureKeptWhatIsOwed, owing.Count > 0);
    }

    public override string ToString() => "erase the payee";
}

/// <summary>A turn takes the last place that its agent's limit has, and a message interrupts it.</summary>
internal sealed record AtLimit(Send Occupying, Send Interrupting) : Operation
{
    public override IEnumerable<Operation> Parts => [Occupying, Interrupting];

    public override async Task ApplyAsync(Trial trial)
    {
        var channel = Occupying.Request.Channel;
        if (trial.View.IsBusy(channel) || trial.Oracle.HasLostTurn)
            return;
        var limits = ActivatorUtilities.GetServiceOrCreateInstance<AdmissionClient>(trial.Installation.Operator);
        await limits.SetAsync(AdmissionScope.Agent, Agents.TypeOf(channel), "operator", runs: 1, cancellationToken: Token);
        await trial.Installation.RefreshLimitsAsync();
        try
        {
            await Occupying.ApplyAsync(trial);
            await trial.CheckAsync();
            trial.Oracle.Saw(Outcome.InterruptionAtLimit, trial.View.IsBusy(channel));
            await Interrupting.ApplyAsync(trial);
        }
        catch (AdmissionException refusal)
        {
            throw new Violation(Law.ALimitLosesNoWork, refusal.Message);
        }
        finally
        {
            await limits.RemoveAsync(AdmissionScope.Agent, Agents.TypeOf(channel), Token);
            await trial.Installation.RefreshLimitsAsync();
        }
    }

    public override string ToString() => $"under a limit of one run, {Occupying}, then {Interrupting}";
}
