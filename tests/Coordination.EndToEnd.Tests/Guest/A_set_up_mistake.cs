using Coordination.Contracts.V1;
using Coordination.EndToEnd.Tests.CommonDay;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.EndToEnd.Tests.Guest;

[Trait("tier", "wide")]
public sealed class A_set_up_mistake
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Without_AddCoordination_names_it(bool validates)
    {
        var services = new ServiceCollection().AddLogging().AddAgent<Echo>("echo");

        var error = await Should.ThrowAsync<Exception>(async () =>
        {
            await using var provider = services.BuildServiceProvider(new ServiceProviderOptions { ValidateOnBuild = validates });
            provider.GetServices<Microsoft.Extensions.Hosting.IHostedService>().ShouldNotBeEmpty();
        });

        error.Message.ShouldContain("AddCoordination");
    }

    [Fact]
    public async Task Without_AddRuns_names_it_at_startup_and_at_the_first_run()
    {
        await using var service = new Service();
        service.AddCoordination(_ => { });
        service.Services.AddAgent<Echo>("echo");
        await service.StartAsync();

        service.Lines.ShouldContain(line => line.Contains("AddRuns()"));
        var error = await Should.ThrowAsync<InvalidOperationException>(
            service.RunAsync(Plan.Named("one").Step("one", "echo", new Claim("a")))
        );
        error.Message.ShouldContain("AddRuns()");
    }

    [Fact]
    public async Task In_an_agent_s_dependencies_is_named_at_startup_and_in_the_run()
    {
        await using var service = new Service();
        service.AddCoordination();
        service.Services.AddAgent<Dependent>("dependent");
        await service.StartAsync();

        service.Lines.ShouldContain(line => line.Contains(nameof(ClaimPaid)));
        (await service.RunAsync(Plan.Named("one").Step("one", "dependent", new Claim("a"))))
            .Detail.ShouldNotBeNull()
            .ShouldContain(nameof(ClaimPaid));
    }

    [Theory]
    [InlineData("id", "pay#/Id", false, "has no member 'Id'")]
    [InlineData("id", "pay#/Id", true, "has no member 'Id'")]
    [InlineData("ids", "pay#/id", true, "has no member 'ids'")]
    public async Task In_a_plan_is_reported_at_submission(string member, string source, bool isStrict, string problem)
    {
        await using var service = new Service();
        service.AddCoordination(backbone => backbone.AddRuns(runs => runs.StrictSchemas = isStrict));
        service.Services.AddAgent<Echo>("echo");
        await service.StartAsync();
        var wiring = new Dictionary<string, string>(StringComparer.Ordinal) { [member] = source };

        var run = await service.RunAsync(Plan.Named("two").Step("pay", "echo", new Claim("a")).Step("tell", "echo", inputFrom: wiring));

        run.Status.ShouldBe(isStrict ? "rejected" : "failed");
        var reports = isStrict
            ? run.Problems!.Value.EnumerateArray().Select(one => one.GetProperty("message").GetString()!)
            : service.Lines;
        reports.ShouldContain(report => report.Contains(problem));
    }

    [Theory]
    [InlineData(false, "echo.v1", "AddConsensus()")]
    [InlineData(true, "echo.v1", "no policy 'refunds'")]
    [InlineData(true, "echo.v2", "the contract 'echo.v2'")]
    public async Task In_a_ballot_or_a_contract_is_logged(bool hasConsensus, string contract, string hint)
    {
        await using var service = new Service();
        service.AddCoordination(backbone =>
            (hasConsensus ? backbone.AddConsensus(_ => { }) : backbone).AddRuns(runs => runs.StrictSchemas = false)
        );
        service.Services.AddAgent<Echo>("echo", agent => agent.Contract = "echo.v1");
        await service.StartAsync();
        var ballot = new DecisionPlan
        {
            Policy = "refunds",
            Question = "Pay?",
            Allow = "yes",
            Others = ["no"],
        };

        await service.Runs.SubmitAsync(
            Plan.Named("one").Step("one", "echo", new Claim("a"), decision: ballot, contract: contract),
            cancellationToken: TestContext.Current.CancellationToken
        );

        await Eventually.Until(
            () => service.Lines.Any(line => line.Contains(hint)),
            Fleet.Soon,
            hint,
            TestContext.Current.CancellationToken
        );
    }

    [Fact]
    public async Task Is_not_assumed_for_a_public_field()
    {
        await using var service = new Service();
        service.AddCoordination(backbone => backbone.AddRuns(runs => runs.StrictSchemas = true));
        service.Services.AddAgent<Splitter>("splitter");
        await service.StartAsync();
        var wiring = new Dictionary<string, string>(StringComparer.Ordinal) { ["item2"] = "one#/item2" };

        var run = await service.RunAsync(Plan.Named("two").Step("one", "splitter", (1, 2)).Step("two", "splitter", inputFrom: wiring));

        run.Status.ShouldBe("completed", run.Problems?.ToString());
    }

    [Theory]
    [InlineData(false, "completed")]
    [InlineData(true, "failed")]
    public async Task In_an_output_s_type_names_the_member_that_is_lost(bool isStrict, string status)
    {
        await using var service = new Service();
        service.Services.AddStrictChecks(enabled: false);
        service.AddCoordination();
        service.Services.AddAgent<Narrowing>("narrowing", agent => agent.StrictReplay = isStrict);
        await service.StartAsync();

        var run = await service.RunAsync(Plan.Named("one").Step("one", "narrowing", new Claim("a")));

        run.Status.ShouldBe(status);
        service.Lines.Append(run.Detail ?? "").ShouldContain(line => line.Contains("/brand"));
    }

    public record Payment(int Cents);

    private sealed record CardPayment(int Cents, string Brand) : Payment(Cents);

    private sealed class Narrowing : IAgent<Claim, Payment>
    {
        public Task<Payment> ExecuteAsync(Claim input, AgentContext context, CancellationToken cancellationToken) =>
            Task.FromResult<Payment>(new CardPayment(5, "visa"));
    }

    private sealed class Splitter : IAgent<(int, int), (int, int)>
    {
        public Task<(int, int)> ExecuteAsync((int, int) input, AgentContext context, CancellationToken cancellationToken) =>
            Task.FromResult(input);
    }

    private sealed class Echo : IAgent<Claim, Claim>
    {
        public Task<Claim> ExecuteAsync(Claim input, AgentContext context, CancellationToken cancellationToken) => Task.FromResult(input);
    }

    private sealed class Dependent(ClaimPaid missing) : IAgent<Claim, Claim>
    {
        public Task<Claim> ExecuteAsync(Claim input, AgentContext context, CancellationToken cancellationToken) =>
            Task.FromResult(new Claim(missing.Id));
    }
}
