using System.Collections.Concurrent;
using Claims.Api;
using Claims.Assessment;
using Claims.Contracts;
using Claims.Payments;
using Coordination.Host.Tests.Feed;
using Coordination.Sagas.Consensus;
using Coordination.TestHost;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using OpenQuestion = Coordination.Workers.OpenQuestion;

namespace Coordination.Host.Tests.Samples;

/// <summary>The services of samples/Claims run under team logins, and are replaced by <see cref="NextClaimsRelease"/>.</summary>
[Trait("needs", "servers"), Trait("tier", "wide")]
public sealed class When_the_claims_sample_is_redeployed : IAsyncLifetime
{
    private const string Bookable = "A window: $820";
    private const string OverTheLimit = "A roof: $12,000";

    private readonly TeamInstallation installation = new();
    private readonly ConcurrentQueue<string> orders = new();
    private readonly Dictionary<string, Guid> claims = new(StringComparer.Ordinal);
    private NpgsqlDataSource ledger = null!;
    private RunClient portal = null!;
    private RunClient adjusters = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        await installation.InstallAsync();
        await installation.AddAsync("portal");
        await installation.AddAsync("adjusters", "--for-people");
        await installation.AddAsync("payments", "--agents", "payer,ledger");
        await installation.AddAsync(
            "assessment",
            "--agents",
            "claim,reader,chat",
            "--voters",
            "coverage,fraud,pricing",
            "--publishes",
            "Claims.Contracts:ClaimFinished"
        );
        await installation.StartHostAsync(consensus =>
            ConsensusFile.Read(Path.Combine(ManualBlock.Root, "samples/Claims/consensus.json"), consensus).ShouldBeEmpty()
        );
        portal = (await installation.StartAsync("portal", _ => { })).Services.GetRequiredService<RunClient>();
        adjusters = (await installation.StartAsync("adjusters", _ => { })).Services.GetRequiredService<RunClient>();
        ledger = NpgsqlDataSource.Create(await (await TestServers.Postgres(Cancel)).NewDatabaseAsync(ct: Cancel));
        await using var db = new LedgerDb(new DbContextOptionsBuilder<LedgerDb>().UseNpgsql(ledger).Options);
        await db.Database.EnsureCreatedAsync(Cancel);
    }

    public async ValueTask DisposeAsync()
    {
        await installation.DisposeAsync();
        await ledger.DisposeAsync();
    }

    [Fact]
    public async Task Each_waiting_claim_is_paid_once_or_reversed_by_the_version_that_paid()
    {
        var payments = await installation.StartAsync("payments", AddPayments);
        var assessment = await installation.StartAsync("assessment", AddAssessment);
        await UntilAsync(async () => (await portal.GetAgentTypesAsync(Cancel)).Count >= 8, "the agents and voters");
        foreach (var (id, text) in new[] { ("waiting", Bookable), ("waiting-large", OverTheLimit), ("settling-large", OverTheLimit) })
            claims[id] = await portal.SubmitClaimAsync(new Claim(id, "ada", [new(text)]), Cancel);
        var questions = await QuestionsAsync(3);
        await ShouldChatAsync();

        // One claim is paid before the deployment, by a process without the ledger, so its booking waits.
        await payments.StopAsync(Cancel);
        var payer = await installation.StartAsync(
            "payments",
            services => services.AddSingleton<IBank>(new Bank("v1", orders)).AddAgent<Payer>(Claims.Contracts.Agents.Payer)
        );
        await ApproveAsync(questions.Where(question => question.RunId == claims["settling-large"]));
        await UntilAsync(() => Task.FromResult(!orders.IsEmpty), "the first payout");
        await Task.WhenAll(payer.StopAsync(Cancel), assessment.StopAsync(Cancel));

        await installation.StartAsync(
            "payments",
            services =>
            {
                AddPayments(services);
                NextClaimsRelease.AddPayerV2(services, new Bank("v2", orders));
            }
        );
        await installation.StartAsync("assessment", NextClaimsRelease.AddAssessment);

        // The answers are to the questions of the first release.
        await ApproveAsync(questions.Where(question => question.RunId != claims["settling-large"]));
        (await EndsAsync()).ShouldBe(["waiting completed", "waiting-large failed", "settling-large failed"], ignoreOrder: true);
        await AcceptAsync("claim.v1");
        await AcceptAsync("reader.v1");
        claims.Clear();
        foreach (var (id, text) in new[] { ("new", Bookable), ("new-large", OverTheLimit) })
            await UntilAsync(() => TrySubmitAsync(id, text), "the host to see the accepted schemas");
        await ApproveAsync(await QuestionsAsync(2));
        (await EndsAsync()).ShouldBe(["new completed", "new-large failed"], ignoreOrder: true);

        orders.ShouldBe(
            [
                "v1 pays waiting",
                "v1 pays waiting-large",
                "v1 reverses waiting-large",
                "v1 pays settling-large",
                "v1 reverses settling-large",
                "v2 pays new",
                "v2 pays new-large",
                "v2 reverses new-large",
            ],
            ignoreOrder: true
        );
        (await ledger.ReadAsync("SELECT \"ClaimId\" || ' ' || \"Cents\" FROM \"Entries\" ORDER BY 1")).ShouldBe([
            "new 82000",
            "waiting 82000",
        ]);
    }

    [Fact]
    public async Task A_refund_that_waits_for_approval_while_the_prompt_is_edited_is_paid_once_without_a_second_question()
    {
        await installation.StartAsync("payments", AddPayments);
        var assessment = await installation.StartAsync("assessment", AddAssessment);
        await UntilAsync(async () => (await portal.GetAgentTypesAsync(Cancel)).Count >= 8, "the agents and voters");
        var withdrawn = await portal.SendChatAsync("ada", "1", new("Please refund $900."), token: Cancel);
        await QuestionsAsync(1);
        var turn = await portal.SendChatAsync("ada", "2", new("No, please refund $250."), WhenBusy.Interrupt, Cancel);
        (await portal.WaitAsync(withdrawn.RunId, TeamInstallation.MaxWait, Cancel)).Status.ShouldBe("cancelled");
        var question = (await adjusters.WaitForQuestionAsync(turn, TeamInstallation.MaxWait, Cancel)).ShouldNotBeNull();
        question.Assignee.ShouldBe("adjusters");
        question.Question.ShouldContain("25000");

        var report = await CheckDeploymentAsync(AddEditedChat);
        report.ThrowIfUnsafe();
        report.Steps.ShouldHaveSingleItem().Outcome.ShouldBe(StepOutcome.Resumes);
        await assessment.StopAsync(Cancel);
        await installation.StartAsync("assessment", AddEditedChat);
        await ApproveAsync([question]);

        (await portal.WaitAsync(turn, TeamInstallation.MaxWait, Cancel)).Value.Text.ShouldBe(
            "On your question 2: Your refund is on its way."
        );
        orders.ShouldBe([$"v1 pays chat-{turn.RunId}"]);
        var silence = await Should.ThrowAsync<TimeoutException>(adjusters.WaitForQuestionAsync(turn, TimeSpan.FromMilliseconds(1), Cancel));
        silence.Message.ShouldContain("only of the runs that it has submitted");

        static void AddEditedChat(IServiceCollection services) => AddAssessment(services.AddSingleton(new ChatPrompt("Be brief.")));
    }

    private async Task<DeploymentReport> CheckDeploymentAsync(Action<IServiceCollection> build)
    {
        var folder = Directory.CreateTempSubdirectory("coordination-claims-");
        try
        {
            var export = await Typed.RunAsync("runs", "export", "--unfinished", "--to", folder.FullName, "--database", installation.Owner);
            export.ExitCode.ShouldBe(0, export.All);
            return await DeploymentCheck.RunAsync(folder.FullName, build, Cancel);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private static Task UntilAsync(Func<Task<bool>> condition, string what) =>
        Eventually.Until(condition, TimeSpan.FromSeconds(30), what, Cancel);

    /// <summary>The portal follows its customer's chat. For another team, the same key and cursor lead to no conversation.</summary>
    private async Task ShouldChatAsync()
    {
        var chat = portal.Conversation(Claims.Contracts.Agents.Chat, "ada");
        await chat.SendAsync(new("Is a window covered?"), "1", cancellationToken: Cancel);
        var events = await chat.ReadAsync(null, Watching.EndOf(1));
        events.TextOf("reply").ShouldContain("Broken windows are covered.");
        var foreign = await adjusters.Conversation(Claims.Contracts.Agents.Chat, "ada").ReadAsync(events[0].Cursor, _ => true);
        foreign.Lines().ShouldBe(["Gap deleted"]);
    }

    /// <summary>Pastes the command with which an operator accepts a changed schema.</summary>
    private async Task AcceptAsync(string contract)
    {
        string[] database = ["--database", installation.Owner];
        var shown = await Typed.RunAsync(["contracts", "show", contract, .. database]);
        var line = shown.Out.Split('\n').Single(line => line.StartsWith("to accept", StringComparison.Ordinal));
        var accepted = await Typed.RunAsync([.. line.Trim().Split(' ').SkipWhile(word => word != "contracts"), .. database]);
        accepted.ExitCode.ShouldBe(0, accepted.All);
    }

    private async Task<bool> TrySubmitAsync(string id, string text)
    {
        Guid run = claims[id] = await portal.SubmitAsync(
            NextClaimsRelease.ClaimContract,
            new(id, "bo", [new(text, "en")], "EUR"),
            plan: plan => plan.Within(TimeSpan.FromDays(30)),
            cancellationToken: Cancel
        );
        RunInfo? seen = null;
        await UntilAsync(
            async () => (seen = await portal.GetAsync(run, Cancel)) is { Status: RunInfo.Running or RunInfo.Rejected },
            "the admission"
        );
        return seen!.Status == RunInfo.Running;
    }

    private static void AddAssessment(IServiceCollection services) =>
        services.AddAssessment().AddAgent<FirstReader>(Claims.Contracts.Agents.Reader);

    private void AddPayments(IServiceCollection services) =>
        services.AddSingleton<IBank>(new Bank("v1", orders)).AddPayments(db => db.UseNpgsql(ledger));

    private async Task<IReadOnlyList<OpenQuestion>> QuestionsAsync(int count)
    {
        IReadOnlyList<OpenQuestion> open = [];
        await UntilAsync(
            async () => (open = await adjusters.GetQuestionsAsync(cancellationToken: Cancel)).Count == count,
            $"{count} approvals"
        );
        open.ShouldAllBe(question => question.Assignee == "adjusters");
        return open;
    }

    private Task ApproveAsync(IEnumerable<OpenQuestion> questions) =>
        Task.WhenAll(
            questions.Select(question => adjusters.AnswerAsync(question.RunId, question.StepId, question.QuestionId, true, "eve", Cancel))
        );

    private Task<string[]> EndsAsync() =>
        Task.WhenAll(
            claims.Select(async claim =>
            {
                var run = await portal.WaitAsync(claim.Value, TimeSpan.FromSeconds(30), Cancel);
                return $"{claim.Key} {run.Status}";
            })
        );

    /// <summary>Records every order, also one with a repeated key.</summary>
    private sealed class Bank(string version, ConcurrentQueue<string> orders) : IBank
    {
        public Task<Receipt> PayAsync(string key, Payout payout, CancellationToken token)
        {
            orders.Enqueue($"{version} pays {payout.ClaimId}");
            return Task.FromResult(new Receipt(payout.ClaimId));
        }

        public Task ReverseAsync(string key, Receipt receipt, CancellationToken token)
        {
            orders.Enqueue($"{version} reverses {receipt.Id}");
            return Task.CompletedTask;
        }
    }
}
