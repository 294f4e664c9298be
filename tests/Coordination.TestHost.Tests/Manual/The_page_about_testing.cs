using Coordination.Contracts;
using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.TestHost.Tests.Manual;

/// <summary>The examples of docs/guides/testing.md that use the test host.</summary>
public sealed class The_page_about_testing
{
    private readonly AgentContract<Order, int> refund = new("refund");
    private readonly AgentContract<Ticket, string> reply = new("reply");
    private readonly AgentContract<Order, bool> review = new("review");
    private readonly FakeBank bank = new();

    private enum Verdict
    {
        Pay,
        Deny,
    }

    [Fact]
    public async Task A_small_refund_is_paid_at_once()
    {
        await using var test = await CoordinationTestHost.StartAsync(AddAgents, new() { Defaults = "0.7" });
        var run = await test.Runs.SubmitAsync(refund, new Order(900));
        (await test.RunToEndAsync(run)).Value.ShouldBe(900);
        bank.Keys.Count.ShouldBe(1);
    }

    [Fact]
    public async Task A_declined_payment_fails_the_run()
    {
        await using var test = await CoordinationTestHost.StartAsync(AddAgents, new() { Defaults = "0.7" });

        bank.Declines = true;
        var run = await test.Runs.SubmitAsync(refund, new Order(900));
        var failure = await Should.ThrowAsync<RunFailure>(test.RunToEndAsync(run));
        failure.Message.ShouldContain("The account is closed");
        failure.Run.Status.ShouldBe("failed");
    }

    [Fact]
    public async Task A_large_refund_is_paid_after_its_approval()
    {
        await using var test = await CoordinationTestHost.StartAsync(AddAgents, new() { Defaults = "0.7" });

        var run = await test.Runs.SubmitAsync(refund, new Order(4_900));
        await test.AnswerAsync(run, "approve", true);
        (await test.RunToEndAsync(run)).Value.ShouldBe(4_900);
    }

    [Fact]
    public async Task A_lost_response_repeats_the_payment_with_its_key()
    {
        await using var test = await CoordinationTestHost.StartAsync(AddAgents, new() { Defaults = "0.7" });

        bank.ThrowOnceAfterPaying = new IOException("The connection is lost.");
        await test.RunToEndAsync(await test.Runs.SubmitAsync(refund, new Order(900)));
        bank.Keys.ShouldBe([bank.Keys[0], bank.Keys[0]]);
    }

    [Fact]
    public async Task A_fake_model_replies()
    {
        await using var test = await CoordinationTestHost.StartAsync(
            c => c.Services.AddSingleton<IChatClient>(_ => new FakeModel("We are sorry.")).AddAgent<Replier>(reply),
            new() { Defaults = "0.7" }
        );
        var run = await test.Runs.SubmitAsync(reply, new Ticket("It broke."));
        (await test.RunToEndAsync(run)).Value.ShouldBe("We are sorry.");
    }

    [Fact]
    public async Task Fake_voters_decide_a_vote()
    {
        var policies = Path.Combine(ManualBlock.Root, "samples/Trip/consensus.json");

        await using var test = await CoordinationTestHost.StartAsync(
            c =>
            {
                c.AddConsensus(consensus => consensus.AddFile(policies));
                c.Services.AddAgent<Reviewer>(review);
                c.Services.AddVoter<AlwaysPay>("budget").AddVoter<AlwaysPay>("fraud").AddVoter<AlwaysPay>("safety");
            },
            new() { Defaults = "0.7" }
        );
        var run = await test.Runs.SubmitAsync(review, new Order(900));
        (await test.RunToEndAsync(run)).Value.ShouldBeTrue();
    }

    private void AddAgents(CoordinationBuilder coordination) => coordination.Services.AddSingleton(bank).AddAgent<Refunder>(refund);

    private sealed record Order(int Cents);

    private sealed record Ticket(string Text);

    private sealed class FakeBank
    {
        public List<string> Keys { get; } = [];

        public bool Declines { get; set; }

        public Exception? ThrowOnceAfterPaying { get; set; }

        public Task PayAsync(string key)
        {
            if (Declines)
                throw new PermanentFailure("The account is closed.");
            Keys.Add(key);
            var error = ThrowOnceAfterPaying;
            ThrowOnceAfterPaying = null;
            return error is null ? Task.CompletedTask : Task.FromException(error);
        }
    }

    private sealed class Refunder(FakeBank bank) : IAgent<Order, int>
    {
        public async Task<int> ExecuteAsync(Order input, AgentContext context, CancellationToken cancellationToken)
        {
            if (input.Cents > 2_000 && !await context.AskPersonAsync<bool>("approve", new("Refund it?"), cancellationToken))
                return 0;
            await context.Effect("pay", EffectClass.Keyed, input, (key, _) => bank.PayAsync(key));
            return input.Cents;
        }
    }

    private sealed class Replier(IChatClient model) : IAgent<Ticket, string>
    {
        public async Task<string> ExecuteAsync(Ticket input, AgentContext context, CancellationToken cancellationToken) =>
            (await context.Ask(model, [new(ChatRole.User, input.Text)])).Text;
    }

    private sealed class Reviewer : IAgent<Order, bool>
    {
        public async Task<bool> ExecuteAsync(Order input, AgentContext context, CancellationToken cancellationToken) =>
            (await context.VoteAsync<Verdict>("review", "travel", "Pay this order?", input, cancellationToken)).Choice is Verdict.Pay;
    }

    private sealed class AlwaysPay : IVoter
    {
        public Task<VoteAnswer> VoteAsync(VoteQuestion question, AgentContext context, CancellationToken cancellationToken) =>
            Task.FromResult(VoteAnswer.For(nameof(Verdict.Pay)));
    }

    private sealed class FakeModel(string text) : IChatClient
    {
        public Task<ChatResponse> GetResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        ) => Task.FromResult(new ChatResponse(new ChatMessage(ChatRole.Assistant, text)));

        public IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        ) => throw new NotSupportedException();

        public object? GetService(Type serviceType, object? serviceKey = null) => null;

        public void Dispose() { }
    }
}
