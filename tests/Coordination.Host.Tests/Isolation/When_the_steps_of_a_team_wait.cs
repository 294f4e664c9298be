using System.Text.Json;
using Coordination.Client;
using Coordination.Contracts.V1;
using Coordination.Persistence;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Host.Tests.Isolation;

/// <summary>A worker that logs in as its team picks claims in turns, and only its own.</summary>
[Trait("needs", "servers"), Trait("req", "BKP-09")]
[Collection(Intruders.Name)]
public sealed class When_the_steps_of_a_team_wait(Intruders intruders)
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Its_fairness_keys_take_turns_and_the_claims_of_another_tenant_do_not_count()
    {
        await using var host = Store(intruders.TeamInstallation.Owner);
        await using var team = Store(intruders.TeamInstallation.Logins["far"].Database);
        var units = host.GetRequiredService<IUnitOfWorkFactory>();
        await using (var work = units.Create())
        {
            Leave(work, "other", "foreign", "high");
            foreach (var key in (string[])["large", "large", "large", "small", "small"])
                Leave(work, "acme", key, null);
            await work.CommitAsync(Cancel);
        }

        var owner = new ClaimOwner("worker", TimeSpan.FromMinutes(5));
        var claims = new ClaimStore(team.GetRequiredService<IUnitOfWorkFactory>(), owner, TimeProvider.System);
        var hasOtherLane = await claims.HasOtherLaneAsync(
            new Idle(),
            new HashSet<Lane> { new(2, "acme", "large"), new(2, "acme", "small") },
            Cancel
        );
        List<StepClaim> taken = [];
        for (var pick = 0; pick < 8; pick++)
            taken.AddRange(await claims.TakeOverAsync(new Idle(), 1, Waiting.Free, Cancel));
        await intruders.Owner.ReadAsync("DELETE FROM coordination.step_claim WHERE step_id = 'in-turn'");

        taken.Select(claim => claim.Command.FairnessKey).ShouldBe(["large", "small", "large", "small", "large"]);
        hasOtherLane.ShouldBeFalse();

        void Leave(IUnitOfWork work, string tenant, string key, string? priority)
        {
            var command = new ExecuteStep
            {
                RunId = Guid.CreateVersion7(),
                StepId = "in-turn",
                Attempt = 1,
                AgentType = "far-idle",
                Input = JsonSerializer.SerializeToElement(1),
                TimeoutMs = 1_000,
                Priority = priority,
                FairnessKey = key,
            };
            var envelope = intruders.TeamInstallation.Host<EnvelopeFactory>().Root(command.RunId, tenant);
            new Attempts(units, () => [], TimeProvider.System).LeaveForAnyone(work, command, command.AgentType, envelope);
        }
    }

    [Theory, Trait("kind", "security")]
    [InlineData(-1, 1)]
    [InlineData(4, 1)]
    [InlineData(2, 101)]
    public async Task It_cannot_store_a_claim_with_an_unknown_rank_or_too_long_a_fairness_key(int rank, int length)
    {
        await intruders.As("far").ReadAsync(Claim(3, 100));
        await intruders.As("far").ShouldRefuseAsync(Claim(rank, length));
    }

    private string Claim(int rank, int length) =>
        $"""
            INSERT INTO coordination.step_claim (id, run_id, step_id, attempt, compensating, agent_type, tenant, state, epoch, crashes, expires_at,
              cancel_requested, message, envelope, created_at, claimed_at, turn_rank, fairness_key)
            VALUES (gen_random_uuid(), '{intruders.OwnRuns["far"]}', 'one', 1, FALSE, 'far-work', 'acme', 'done', 0, 0, now(),
              FALSE, '', '', now(), now(), {rank}, repeat('k', {length})) ON CONFLICT DO NOTHING
            """;

    private static ServiceProvider Store(string connection) =>
        new ServiceCollection().AddLogging().AddPostgresStore(store => store.ConnectionString = connection).BuildServiceProvider();

    private sealed class Idle : IClaimTaker
    {
        public string Type => "far-idle";
        public IEnumerable<string> Contracts => [];
        public IEnumerable<string> Definitions => [];
    }
}
