using Coordination.Contracts;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Coordination.EndToEnd.Tests.Manual;

/// <summary>The agent that README.md shows, and the program that runs it.</summary>
public sealed class The_agent_of_the_readme : IDisposable
{
    private static readonly Complaint Broken = new("A-17", "The cup arrived broken.");
    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("readme-");

    public sealed record Complaint(string Order, string Text);

    public sealed record Refund(int Cents);

    public interface IBank
    {
        Task RefundAsync(string key, string order, int cents, CancellationToken token);
    }

    public sealed class RefundAgent(IChatClient model, IBank bank) : IAgent<Complaint, Refund>
    {
        public static AgentContract<Complaint, Refund> Contract { get; } = new("refund");

        public async Task<Refund> ExecuteAsync(Complaint complaint, AgentContext context, CancellationToken cancellationToken)
        {
            // After a crash, the answer comes from the journal.
            var refund = await context.Ask<Refund>(model, [new(ChatRole.System, "Propose a refund."), new(ChatRole.User, complaint.Text)]);

            // The agent is suspended until a person answers, even for days.
            var question = new PersonQuestion<bool>($"Refund {refund.Cents} cents?") { Subject = complaint };
            if (!await context.AskPersonAsync("approve", question, cancellationToken))
                return new Refund(0);

            // Every attempt gets the same idempotency key, so the bank pays once.
            await context.Effect(
                "pay",
                EffectClass.Keyed,
                new { complaint.Order, refund.Cents },
                (key, token) => bank.RefundAsync(key, complaint.Order, refund.Cents, token)
            );
            return refund;
        }
    }

    [Fact]
    public async Task Asks_the_model_once_and_pays_once_when_the_program_runs_twice()
    {
        using var model = new FakeModel("""{"cents":900}""");
        var bank = new FakeBank();

        await RunProgramAsync(model, bank);
        await RunProgramAsync(model, bank);

        bank.Calls.ShouldHaveSingleItem().Cents.ShouldBe(900);
        model.Prompts.ShouldHaveSingleItem().ShouldBe(Broken.Text);
    }

    [Fact]
    public async Task Repeats_the_key_when_the_response_of_the_bank_is_lost()
    {
        var bank = new FakeBank { LosesFirstResponse = true };

        await AnswerAsync(bank, isApproved: true);

        bank.Calls.Count.ShouldBe(2);
        bank.Calls.Distinct().ShouldHaveSingleItem();
    }

    [Fact]
    public async Task Pays_nothing_after_a_rejection()
    {
        var bank = new FakeBank();

        (await AnswerAsync(bank, isApproved: false)).Cents.ShouldBe(0);

        bank.Calls.ShouldBeEmpty();
    }

    public void Dispose()
    {
        Microsoft.Data.Sqlite.SqliteConnection.ClearAllPools();
        folder.Delete(recursive: true);
    }

    private static async Task<Refund> AnswerAsync(IBank bank, bool isApproved)
    {
        using var model = new FakeModel("""{"cents":900}""");
        var (agent, first) = (new RefundAgent(model, bank), new TestAgentContext());
        await Should.ThrowAsync<InputRequiredException>(agent.ExecuteAsync(Broken, first, CancellationToken.None));
        var asked = first.Question.ShouldNotBeNull();
        asked.Question.ShouldBe("Refund 900 cents?");
        return await agent.ExecuteAsync(Broken, await first.NextAttemptAsync(asked.QuestionId, isApproved), CancellationToken.None);
    }

    private async Task RunProgramAsync(IChatClient model, IBank bank)
    {
        string[] args = [$"Coordination:File={Path.Combine(folder.FullName, "test.db")}", "Logging:LogLevel:Default=None"];

        var builder = Host.CreateApplicationBuilder(args);
        builder.AddCoordination(defaults: "0.7").AddSingleton(model).AddSingleton(bank).AddAgent<RefundAgent>(RefundAgent.Contract);
        using var host = builder.Build();
        await host.StartAsync();

        var runs = host.Services.GetRequiredService<RunClient>();
        var complaint = new Complaint("A-17", "The cup arrived broken.");
        var run = await runs.SubmitAsync(RefundAgent.Contract, complaint, new() { IdempotencyKey = "ticket-1" });
        if (await runs.WaitForQuestionAsync(run, TimeSpan.FromMinutes(1)) is { } asked)
            await runs.AnswerAsync(asked.RunId, asked.StepId, asked.QuestionId, true, answeredBy: "me");
        Console.WriteLine((await runs.WaitAsync(run, TimeSpan.FromMinutes(1))).Value);
        await host.StopAsync();
    }

    private sealed class FakeBank : IBank
    {
        public List<(string Key, int Cents)> Calls { get; } = [];

        public bool LosesFirstResponse { get; init; }

        public Task RefundAsync(string key, string order, int cents, CancellationToken token)
        {
            Calls.Add((key, cents));
            return LosesFirstResponse && Calls.Count == 1 ? throw new IOException("The connection broke.") : Task.CompletedTask;
        }
    }
}
