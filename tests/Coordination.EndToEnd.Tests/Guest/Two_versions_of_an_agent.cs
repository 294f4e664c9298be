using System.Collections.Concurrent;
using Coordination.EndToEnd.Tests.CommonDay;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.EndToEnd.Tests.Guest;

public sealed class Two_versions_of_an_agent
{
    private readonly ConcurrentQueue<string> reversals = new();

    [Fact]
    public async Task In_one_process_each_compensate_the_steps_that_they_executed()
    {
        await using var service = new Service();
        service.AddCoordination();
        AddFirst(service.Services);
        AddSecond(service.Services);
        await service.StartAsync();

        await ShouldReverseAllAsync(service.Runs);
    }

    [Fact, Trait("needs", "servers")]
    public async Task In_two_processes_each_compensate_the_steps_that_they_executed()
    {
        await using var fleet = await Fleet.StartAsync(TestContext.Current.CancellationToken);
        await fleet.WorkAsync(AddFirst, "payer", "refuser");
        await fleet.WorkAsync(services => AddSecond(services.AddAgent<Refuser>("second")), "second");

        await ShouldReverseAllAsync(fleet.Runs);
    }

    [Theory]
    [InlineData(null, "completed")]
    [InlineData("de", "rejected")]
    public async Task Differ_in_an_optional_member_without_harm_while_it_is_unset(string? language, string status)
    {
        await using var service = new Service();
        service.AddCoordination();
        AddFirst(service.Services);
        await service.StartAsync();

        var run = await service.RunAsync(
            Plan.Named("pay")
                .Step(
                    "pay",
                    "payer",
                    new
                    {
                        id = "a",
                        cents = 1,
                        language,
                    }
                )
        );

        run.Status.ShouldBe(status, run.Detail);
    }

    private void AddFirst(IServiceCollection services) =>
        services.AddSingleton(reversals).AddAgent<Payer>("payer", agent => agent.Contract = "payer.v1").AddAgent<Refuser>("refuser");

    private void AddSecond(IServiceCollection services) =>
        services.AddSingleton(reversals).AddAgent<EuroPayer>("payer", agent => agent.Contract = "payer.v2");

    private async Task ShouldReverseAllAsync(RunClient runs)
    {
        var expected = new List<string>();
        var submitted = new List<Guid>();
        for (var i = 0; i < 12; i++)
        {
            var (contract, input) = i % 2 == 0 ? ("payer.v1", (object)new Claim($"{i}", 100)) : ("payer.v2", new EuroClaim($"{i}", 1));
            var plan = Plan.Named("pay")
                .Step("pay", "payer", input, compensateWith: "payer", contract: i < 6 ? contract : null)
                .Step("next", "refuser", new Claim(""), after: ["pay"]);
            expected.Add($"{contract} {i}");
            submitted.Add(await runs.SubmitAsync(plan));
        }

        foreach (var run in submitted)
            (await runs.WaitAsync(run, Fleet.Soon)).Compensated.ShouldBe(["pay"]);
        reversals.ShouldBe(expected, ignoreOrder: true);
    }

    public sealed record EuroClaim(string Id, decimal Euros);

    private sealed class Payer(ConcurrentQueue<string> reversals) : ICompensatingAgent<Claim, Claim>
    {
        public Task<Claim> ExecuteAsync(Claim input, AgentContext context, CancellationToken cancellationToken) => Task.FromResult(input);

        public Task CompensateAsync(Claim input, Claim output, AgentContext context, CancellationToken cancellationToken)
        {
            reversals.Enqueue($"payer.v1 {input.Id}");
            return Task.CompletedTask;
        }
    }

    private sealed class EuroPayer(ConcurrentQueue<string> reversals) : ICompensatingAgent<EuroClaim, EuroClaim>
    {
        public Task<EuroClaim> ExecuteAsync(EuroClaim input, AgentContext context, CancellationToken cancellationToken) =>
            Task.FromResult(input);

        public Task CompensateAsync(EuroClaim input, EuroClaim output, AgentContext context, CancellationToken cancellationToken)
        {
            reversals.Enqueue($"payer.v2 {input.Id}");
            return Task.CompletedTask;
        }
    }

    private sealed class Refuser : IAgent<Claim, Claim>
    {
        public Task<Claim> ExecuteAsync(Claim input, AgentContext context, CancellationToken cancellationToken) =>
            throw new PermanentFailure("No.");
    }
}
