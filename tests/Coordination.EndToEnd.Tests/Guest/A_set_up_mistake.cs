using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.EndToEnd.Tests.Guest;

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
