using Claims.Api;
using Claims.Assessment;
using Claims.Contracts;
using Claims.Payments;
using Coordination.Persistence;
using Coordination.TestHost;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Shouldly;
using Xunit;

namespace Claims.Tests;

/// <summary>The agents of the .NET teams on the real engine, without Docker.</summary>
public sealed class A_claim : IDisposable
{
    private readonly FakeMail mail = new();
    private readonly FakeBank bank = new();
    private readonly SqliteConnection ledger = new("Data Source=:memory:");

    [Fact]
    public async Task That_nobody_approves_gets_a_reminder_and_is_denied_after_ten_days()
    {
        await using var test = await CoordinationTestHost.StartAsync(AddClaims, new() { Defaults = "0.7" });
        var run = await test.Runs.SubmitClaimAsync(new Claim("C-1", "ada", [new("A new window: $820")]));

        await test.AdvanceAsync(TimeSpan.FromDays(2));
        mail.Sent.ShouldBeEmpty();
        await test.AdvanceAsync(TimeSpan.FromDays(1));
        mail.Sent.ShouldBe(["Claim C-1 is waiting."]);

        (await test.RunToEndAsync(run)).Value.Outcome.ShouldBe("denied");
        test.Emitted<ClaimFinished>().ShouldBe([new("C-1", "denied")]);
    }

    [Fact]
    public async Task That_an_adjuster_approves_is_paid_and_booked()
    {
        await using var test = await CoordinationTestHost.StartAsync(AddClaims, new() { Defaults = "0.7" });
        await using var books = await OpenLedgerAsync();
        var run = await test.Runs.SubmitClaimAsync(new Claim("C-2", "ada", [new("A new window: $820")]));

        await test.AnswerAsync(run, "approve", true);

        (await test.RunToEndAsync(run)).Value.ShouldBe(new ClaimResult("C-2", "paid", 82_000));
        bank.Orders.ShouldBe(["pay 82000"]);
        (await books.Entries.SingleAsync()).ReceiptId.ShouldBe("R-C-2");
        mail.Sent.ShouldBeEmpty();
    }

    [Fact]
    public async Task That_the_ledger_refuses_has_its_payout_reversed()
    {
        await using var test = await CoordinationTestHost.StartAsync(AddClaims, new() { Defaults = "0.7" });
        await using var books = await OpenLedgerAsync();
        var run = await test.Runs.SubmitClaimAsync(new Claim("C-3", "ada", [new("A new roof: $12,000")]));

        await test.AnswerAsync(run, "approve", true);

        await Should.ThrowAsync<RunFailure>(test.RunToEndAsync(run));
        bank.Orders.ShouldBe(["pay 1200000", "reverse R-C-3"]);
        books.Entries.ShouldBeEmpty();
        test.Emitted<ClaimFinished>().ShouldBeEmpty();
    }

    public void Dispose() => ledger.Dispose();

    private void AddClaims(CoordinationBuilder coordination)
    {
        coordination.Services.AddSingleton<IMail>(mail).AddSingleton<IBank>(bank);
        coordination.Services.AddAssessment().AddAgent<FakeReader>(Agents.Reader).AddPayments(db => db.UseSqlite(ledger));
        coordination.AddConsensus(consensus =>
        {
            string[] voters = ["coverage", "fraud", "pricing"];
            foreach (var voter in voters)
                consensus.Voters.Add(new VoterProfile { Name = voter, Family = "scripted" });
            consensus.Policies.Add(new BallotPolicy { Name = "claims", Voters = [.. voters] });
        });
    }

    private async Task<LedgerDb> OpenLedgerAsync()
    {
        await ledger.OpenAsync();
        var db = new LedgerDb(new DbContextOptionsBuilder<LedgerDb>().UseSqlite(ledger).Options);
        await db.Database.EnsureCreatedAsync();
        return db;
    }
}
