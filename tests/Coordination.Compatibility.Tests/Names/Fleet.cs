using Coordination.Contracts.V1;
using Coordination.Sagas.Consensus;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Compatibility.Tests.Names;

/// <summary>Agents and voters that leave work of every kind for people.</summary>
internal static class Fleet
{
    public const int AgentTypes = 11;

    /// <summary>Undone: the clerk's work.</summary>
    public static RunPlan Fails { get; } =
        Plan.Named("fails")
            .Step("read", "clerk", new Work("a"), compensateWith: "clerk")
            .Step("refuse", "refuser", new Work("b"), after: ["read"])
            .Within(TimeSpan.FromHours(1))
            .Build();

    public static void AddFleet(this IServiceCollection services)
    {
        services.AddAgent<Clerk>("clerk").AddAgent<Asker>("asker").AddAgent<Mailer>("mailer").AddAgent<Refuser>("refuser");
        services.AddAgent<Payer>("payer");
        services
            .AddVoter<SaysYes>("says-yes", voter => voter.Inline = true)
            .AddVoter<SaysNo>("says-no", voter => voter.Inline = true)
            .AddVoter<Abstains>("abstains", voter => voter.Inline = true);
        services
            .AddAgent<Newsroom.Reporter>("reporter", agent => agent.KeepPrompts = true)
            .AddAgent<Newsroom.Editor>("editor")
            .AddAgent<Newsroom.Counter>("counter", agent => (agent.Contract, agent.Owner) = ("count.v1", "desk"))
            .AddBackend("primary")
            .AddBackend("spare")
            .AddModelPrice(Newsroom.ScriptedModel.Name, ModelPrice.FromUsd(input: 2m, output: 10m));
        services.AddRunClient();
    }

    /// <summary>Its voters never agree, so people are asked.</summary>
    public static BallotRequest Disputed { get; } =
        new()
        {
            Policy = "both",
            Question = "Refund order 4711?",
            Options = [BallotRequest.Option("refund"), BallotRequest.Option("review")],
            Requester = "helpdesk",
        };

    public static void Voters(ConsensusOptions consensus)
    {
        consensus.Voters.Add(new VoterProfile { Name = "says-yes", Family = "a" });
        consensus.Voters.Add(new VoterProfile { Name = "says-no", Family = "b" });
        consensus.Voters.Add(new VoterProfile { Name = "abstains", Family = "c" });
        consensus.Policies.Add(
            new BallotPolicy
            {
                Name = "both",
                Domain = "tests",
                Voters = ["says-yes", "says-no", "abstains"],
            }
        );
    }

    internal sealed record Work(string Text);

    private sealed class Clerk : ICompensatingAgent<Work, Work>
    {
        public Task<Work> ExecuteAsync(Work input, AgentContext context, CancellationToken cancellationToken) => Task.FromResult(input);

        public Task CompensateAsync(Work input, Work output, AgentContext context, CancellationToken cancellationToken) =>
            Task.CompletedTask;
    }

    private sealed class Asker : IAgent<Work, Work>
    {
        public Task<Work> ExecuteAsync(Work input, AgentContext context, CancellationToken cancellationToken) =>
            Task.FromResult(new Work($"{context.Ask<Approval>("approve-1", "May I?").Approved}"));
    }

    private sealed record Approval(bool Approved);

    /// <summary>Sends a letter and hears nothing of it.</summary>
    private sealed class Mailer : IAgent<Work, Receipt>
    {
        private static readonly EffectTool Letter = new("letter", EffectClass.Irreversible) { Scope = ["to"] };

        public Task<Receipt> ExecuteAsync(Work input, AgentContext context, CancellationToken cancellationToken) =>
            context.Effect(Letter, new { to = "eve" }, (_, _) => Task.FromException<Receipt>(new IOException("The line broke.")));
    }

    private sealed record Receipt(int Number);

    /// <summary>Fails after a payment that has a guard.</summary>
    private sealed class Payer : IAgent<Work, Work>
    {
        private static readonly EffectTool Pay = new("pay", EffectClass.Keyed) { Scope = ["text"], OncePer = TimeSpan.FromDays(1) };

        public async Task<Work> ExecuteAsync(Work input, AgentContext context, CancellationToken cancellationToken)
        {
            await context.Effect(Pay, input, (_, _) => Task.FromResult(new Receipt(1)));
            throw new PermanentFailure("The order was withdrawn.");
        }
    }

    private sealed class Refuser : IAgent<Work, Work>
    {
        public Task<Work> ExecuteAsync(Work input, AgentContext context, CancellationToken cancellationToken) =>
            throw new PermanentFailure("There is no such order.");
    }

    private sealed class SaysYes : IVoter
    {
        public Task<VoteAnswer> VoteAsync(VoteQuestion question, AgentContext context, CancellationToken cancellationToken) =>
            Task.FromResult(VoteAnswer.For("refund", 0.9, "first complaint"));
    }

    private sealed class SaysNo : IVoter
    {
        public Task<VoteAnswer> VoteAsync(VoteQuestion question, AgentContext context, CancellationToken cancellationToken) =>
            Task.FromResult(VoteAnswer.For("review", 0.9, "third charge-back"));
    }

    private sealed class Abstains : IVoter
    {
        public Task<VoteAnswer> VoteAsync(VoteQuestion question, AgentContext context, CancellationToken cancellationToken) =>
            Task.FromResult(VoteAnswer.Abstain("The order is not mine."));
    }
}
