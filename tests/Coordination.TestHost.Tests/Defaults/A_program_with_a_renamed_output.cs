using Coordination.Contracts;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Coordination.TestHost.Tests.Defaults;

/// <summary>The checker's team has renamed <c>Fraud</c> to <c>IsFraud</c>, so the payer would read every verdict as harmless.</summary>
public sealed class A_program_with_a_renamed_output : IDisposable
{
    private static readonly AgentContract<Order, bool> Payment = new("payer");

    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("renamed-output-");
    private readonly List<string> payments = [];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => folder.Delete(recursive: true);

    [Fact]
    public async Task Fails_in_the_test_host_as_it_does_in_production()
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        AddAgents(
            builder.AddCoordination(defaults: TestDefaults.Newest, options => options.File = Path.Combine(folder.FullName, "runs.db"))
        );
        using var production = builder.Build();
        await production.StartAsync(Token);
        var runs = production.Services.GetRequiredService<RunClient>();
        await using var test = await CoordinationTestHost.StartAsync(
            c => AddAgents(c.Services),
            new() { Defaults = TestDefaults.Newest },
            Token
        );

        var (real, tested) = (await runs.SubmitAsync(Payment, new("A-1")), await test.Runs.SubmitAsync(Payment, new("A-1")));

        RunFailure[] failures =
        [
            await Should.ThrowAsync<RunFailure>(runs.WaitAsync(real, TimeSpan.FromMinutes(1))),
            await Should.ThrowAsync<RunFailure>(test.RunToEndAsync(tested)),
        ];
        await production.StopAsync(Token);
        failures.ShouldAllBe(failure => failure.Run.Reason == ReasonCode.ContractInvalid && failure.Run.Detail!.Contains("'isFraud'"));
        payments.ShouldBeEmpty();
    }

    [Theory]
    [InlineData("0.5", false)]
    [InlineData(TestDefaults.Newest, true)]
    public async Task Pays_in_a_test_host_without_the_defaults_or_without_strict_checks(string? defaults, bool turnsChecksOff)
    {
        await using var test = await CoordinationTestHost.StartAsync(
            c => AddAgents(turnsChecksOff ? c.Services.AddStrictChecks(enabled: false) : c.Services),
            new() { Defaults = defaults },
            Token
        );

        (await test.RunToEndAsync(await test.Runs.SubmitAsync(Payment, new("A-1")))).Value.ShouldBeTrue();

        payments.ShouldHaveSingleItem();
    }

    [Fact]
    public async Task Fails_in_a_unit_test_and_in_its_next_attempt_and_turn()
    {
        var first = new TestAgentContext { Defaults = TestDefaults.Newest }.InConversation();

        foreach (
            var context in (TestAgentContext[])[await first.NextAttemptAsync(), first.NextTurn(), new() { Defaults = TestDefaults.Newest }]
        )
        {
            (await Should.ThrowAsync<PermanentFailure>(() => PayAsync(context))).Message.ShouldContain("'isFraud'");
            context.StrictReplay.ShouldBeTrue();
        }

        payments.ShouldBeEmpty();
        (await PayAsync(new TestAgentContext { Defaults = "0.5" })).ShouldBeTrue();
        (await PayAsync(new TestAgentContext { StrictChecks = false, Defaults = TestDefaults.Newest })).ShouldBeTrue();

        Task<bool> PayAsync(TestAgentContext context)
        {
            context.Runs["check"] = TestAgentContext.Completed("checker", new RenamedVerdict(IsFraud: true));
            return new Payer(payments).ExecuteAsync(new("A-1"), context, Token);
        }
    }

    private void AddAgents(IServiceCollection services) =>
        services.AddSingleton(payments).AddAgent<Payer>(Payment).AddAgent<Checker>(new AgentContract<Order, RenamedVerdict>("checker"));

    public sealed record Order(string Id);

    public sealed record Verdict(bool Fraud = false);

    public sealed record RenamedVerdict(bool IsFraud);

    private sealed class Checker : IAgent<Order, RenamedVerdict>
    {
        public Task<RenamedVerdict> ExecuteAsync(Order input, AgentContext context, CancellationToken cancellationToken) =>
            Task.FromResult(new RenamedVerdict(IsFraud: true));
    }

    private sealed class Payer(List<string> payments) : IAgent<Order, bool>
    {
        public async Task<bool> ExecuteAsync(Order input, AgentContext context, CancellationToken cancellationToken)
        {
            var verdict = await context.CallAsync("check", new AgentContract<Order, Verdict>("checker"), input, cancellationToken);
            if (!verdict.Fraud)
                await context.Effect("pay", EffectClass.Keyed, input, PayAsync);
            return !verdict.Fraud;
        }

        private Task PayAsync(string key, CancellationToken token)
        {
            payments.Add(key);
            return Task.CompletedTask;
        }
    }
}
