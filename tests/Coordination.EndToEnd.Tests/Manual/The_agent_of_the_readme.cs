using System.ComponentModel.DataAnnotations;
using Coordination.Contracts;
using Coordination.Sagas.Runs;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Coordination.EndToEnd.Tests.Manual;

/// <summary>The agent that README.md shows, and the run of it that docs/guides/testing.md shows.</summary>
public sealed class The_agent_of_the_readme : IDisposable
{
    private static readonly Complaint Broken = new("A-17", "The cup arrived broken.");
    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("readme-");
    private readonly FakeShop shop = new();

    public sealed record Complaint(string Order, string Text);

    public sealed record Refund([property: Range(0, int.MaxValue)] int Cents);

    public static class Agents
    {
        public static AgentContract<Complaint, Refund> Refund { get; } = new("refund");
    }

    public sealed class RefundAgent(IChatClient model, IShop shop, IBank bank) : IAgent<Complaint, Refund>
    {
        public async Task<Refund> ExecuteAsync(Complaint complaint, AgentContext context, CancellationToken cancellationToken)
        {
            var order = complaint.Order;
            var total = await context.Read("total", new { order }, token => shop.GetTotalCentsAsync(order, token));
            // The answer is validated and recorded. After a crash, the next attempt reads it from the journal.
            var proposal = await context.Ask<Refund>(
                model,
                [
                    new(ChatRole.System, $"Propose a refund for this complaint. The order cost {total} cents."),
                    new(ChatRole.User, complaint.Text),
                ]
            );
            // A customer can talk a model into any amount, so code caps it and a person approves large ones.
            var cents = Math.Min(proposal.Cents, total);
            var question = new PersonQuestion<bool>($"Refund {cents} cents?") { Subject = complaint, Assignee = "support" };
            if (cents == 0 || (cents > 2_000 && !await context.AskPersonAsync("approve", question, cancellationToken)))
                return new Refund(0);
            // Every attempt uses the same idempotency key, so a bank that honors the key pays once.
            await context.Effect(
                "refund",
                EffectClass.Keyed,
                new { order, cents },
                (key, token) => bank.RefundAsync(key, order, cents, token)
            );
            return new Refund(cents);
        }
    }

    public interface IShop
    {
        Task<int> GetTotalCentsAsync(string order, CancellationToken cancellationToken);
    }

    public interface IBank
    {
        Task RefundAsync(string key, string order, int cents, CancellationToken cancellationToken);
    }

    [Fact]
    public async Task Completes_a_run_in_one_process()
    {
        var (ct, file, bank) = (TestContext.Current.CancellationToken, Path.Combine(folder.FullName, "test.db"), new FakeBank());
        using var model = new FakeModel("""{"cents":900}""", """{"cents":900}""");
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders();

        builder.Services.AddCoordination(c => c.UseInMemory().UseSqlite(file).AddRuns(o => o.Loops = LoopPolicy.Hold));
        builder
            .Services.AddSingleton<IChatClient>(model)
            .AddSingleton<IShop>(shop)
            .AddSingleton<IBank>(bank)
            .AddAgent<RefundAgent>(Agents.Refund);
        using var host = builder.Build();
        await host.StartAsync(ct);

        var runs = host.Services.GetRequiredService<RunClient>();
        var complaint = new Complaint("A-17", "The cup arrived broken.");
        var run = await runs.SubmitAsync(Agents.Refund, complaint, cancellationToken: ct);
        (await runs.WaitAsync(run, TimeSpan.FromMinutes(1), ct)).Value.Cents.ShouldBe(900);

        bank.Calls.ShouldHaveSingleItem().Cents.ShouldBe(900);

        // Two submissions with one idempotency key are one more run.
        (await SubmitAsync(runs, complaint, "T-1")).Cents.ShouldBe(900);
        (await SubmitAsync(runs, complaint, "T-1")).Cents.ShouldBe(900);
        bank.Calls.Count.ShouldBe(2);
        await host.StopAsync(ct);
    }

    [Fact]
    public async Task Calls_neither_the_model_nor_the_bank_in_a_second_attempt()
    {
        using var model = new FakeModel("""{"cents":900}""");
        var (bank, first) = (new FakeBank(), new TestAgentContext());
        var refund = await new RefundAgent(model, shop, bank).ExecuteAsync(Broken, first, CancellationToken.None);

        (await new RefundAgent(model, shop, bank).ExecuteAsync(Broken, await first.NextAttemptAsync(), CancellationToken.None)).ShouldBe(
            refund
        );

        (model.Prompts.Count, bank.Calls.Count).ShouldBe((1, 1));
    }

    [Fact]
    public async Task Repeats_the_key_when_the_response_of_the_bank_is_lost()
    {
        using var model = new FakeModel("""{"cents":900}""");
        var bank = new FakeBank { LosesFirstResponse = true };

        await new RefundAgent(model, shop, bank).ExecuteAsync(Broken, new TestAgentContext(), CancellationToken.None);

        bank.Calls.Count.ShouldBe(2);
        bank.Calls.Distinct().ShouldHaveSingleItem();
    }

    [Fact]
    public async Task Pays_no_negative_amount()
    {
        using var model = new FakeModel("""{"cents":-1}""", """{"cents":-1}""");
        var bank = new FakeBank();

        var failure = await Should.ThrowAsync<EffectFailure>(
            new RefundAgent(model, shop, bank).ExecuteAsync(Broken, new TestAgentContext(), CancellationToken.None)
        );

        failure.Code.ShouldBe(ReasonCode.QualityRejected);
        bank.Calls.ShouldBeEmpty();
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2_000)]
    public async Task Pays_at_most_the_total_that_the_shop_reports(int total)
    {
        using var model = new FakeModel("""{"cents":900000}""");
        var bank = new FakeBank();
        var agent = new RefundAgent(model, new FakeShop(total), bank);

        var refund = await agent.ExecuteAsync(Broken, new TestAgentContext(), CancellationToken.None);

        refund.Cents.ShouldBe(total);
        bank.Calls.Select(call => call.Cents).ShouldBe(total == 0 ? [] : [total]);
        model.Prompts.ShouldHaveSingleItem().ShouldBe(Broken.Text);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Pays_above_the_threshold_only_after_approval(bool isApproved)
    {
        using var model = new FakeModel("""{"cents":900000}""");
        var (bank, first) = (new FakeBank(), new TestAgentContext());
        var agent = new RefundAgent(model, new FakeShop(2_001), bank);
        await Should.ThrowAsync<InputRequiredException>(agent.ExecuteAsync(Broken, first, CancellationToken.None));
        var asked = first.Question.ShouldNotBeNull();
        (asked.Question, asked.Assignee).ShouldBe(("Refund 2001 cents?", "support"));
        bank.Calls.ShouldBeEmpty();

        await agent.ExecuteAsync(Broken, await first.NextAttemptAsync(asked.QuestionId, isApproved), CancellationToken.None);

        bank.Calls.Select(call => call.Cents).ShouldBe(isApproved ? [2_001] : []);
    }

    public void Dispose()
    {
        Microsoft.Data.Sqlite.SqliteConnection.ClearAllPools();
        folder.Delete(recursive: true);
    }

    private static async Task<Refund> SubmitAsync(RunClient runs, Complaint complaint, string ticketId)
    {
        var run = await runs.SubmitAsync(Agents.Refund, complaint, new() { IdempotencyKey = ticketId });
        Refund refund = (await runs.WaitAsync(run, TimeSpan.FromMinutes(1))).Value;
        return refund;
    }

    private sealed class FakeShop(int total = 4_200) : IShop
    {
        public Task<int> GetTotalCentsAsync(string order, CancellationToken cancellationToken) => Task.FromResult(total);
    }

    private sealed class FakeBank : IBank
    {
        public List<(string Key, int Cents)> Calls { get; } = [];

        public bool LosesFirstResponse { get; init; }

        public Task RefundAsync(string key, string order, int cents, CancellationToken cancellationToken)
        {
            Calls.Add((key, cents));
            return LosesFirstResponse && Calls.Count == 1 ? throw new IOException("The connection broke.") : Task.CompletedTask;
        }
    }
}
