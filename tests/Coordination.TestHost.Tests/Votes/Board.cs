using System.Collections.Concurrent;
using System.Net;
using Coordination.Sagas.Consensus;
using Coordination.TestHost.Tests.Hosting;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.TestHost.Tests.Votes;

public enum Verdict
{
    Pay,
    Deny,
    Review,
}

/// <summary>
/// Five voters of five declared families and an arbiter, all of which ask a model. v0 has a veto, and v1 is an expert for fraud. A ballot's subject has one
/// word for each voter, which tells its model what to do: an option, a fault, or <c>Pay@name</c> to answer as a named model.
/// </summary>
internal sealed class Board(CoordinationTestHost test) : IAsyncDisposable
{
    public static readonly string[] Voters = ["v0", "v1", "v2", "v3", "v4"];
    public static readonly string[] Faults = ["html", "400", "503", "lowercase", "caught", "bug"];

    public static CancellationToken Token => TestContext.Current.CancellationToken;

    public CoordinationTestHost Test => test;
    public BallotClient Ballots => test.Services.GetRequiredService<BallotClient>();

    /// <summary>A majority of v0, v1 and v2.</summary>
    public static BallotPolicy Policy { get; } =
        new()
        {
            Name = "payouts",
            Domain = "payments",
            Voters = [.. Voters[..3]],
        };

    /// <summary>Without a script, the agent votes on its job under the policy <c>payouts</c>.</summary>
    public static async Task<Board> StartAsync(
        string defaults,
        IEnumerable<BallotPolicy> policies,
        Script? script = null,
        Action<IServiceCollection>? more = null
    ) =>
        new(
            await Scripted.StartAsync(
                script ?? VoteAsync,
                new TestHostOptions { Defaults = defaults, Timeout = TimeSpan.FromMinutes(3) },
                coordination =>
                {
                    coordination.Services.AddSingleton<Provider>();
                    more?.Invoke(coordination.Services);
                    coordination.AddConsensus(consensus =>
                    {
                        foreach (var name in Voters.Append("judge"))
                        {
                            coordination.Services.AddVoter<Voter>(name);
                            consensus.Voters.Add(
                                new VoterProfile
                                {
                                    Name = name,
                                    Family = $"family-of-{name}",
                                    VetoDomains = name == "v0" ? ["payments"] : [],
                                    ExpertDomains = name == "v1" ? ["fraud"] : [],
                                }
                            );
                        }
                        policies.ToList().ForEach(consensus.Policies.Add);
                    });
                }
            )
        );

    public static async Task<string> VoteAsync(string job, AgentContext context, CancellationToken token) =>
        $"{(await context.VoteAsync<Verdict>("vote", "payouts", "Pay it?", job, token)).Choice}";

    public static string WordOf(string subject, string voter) => subject.Split(' ')[voter == "judge" ? ^1 : Array.IndexOf(Voters, voter)];

    public Task<Guid> OpenAsync(string subject, string policy = "payouts") =>
        Ballots.OpenAsync(
            new BallotRequest
            {
                Policy = policy,
                Question = "Pay it?",
                Subject = subject,
                Options = [.. Enum.GetNames<Verdict>().Select(name => BallotRequest.Option(name))],
                SafeOption = "Review",
                Flags = ["fraud"],
            },
            Token
        );

    /// <summary>Opens a ballot, and lets its voting period pass.</summary>
    public async Task<BallotInfo> HoldAsync(string subject, string policy = "payouts")
    {
        var id = await OpenAsync(subject, policy);
        await test.AdvanceAsync(TimeSpan.FromMinutes(2), Token);
        return await VerifiedAsync(id);
    }

    public async Task<BallotInfo> VerifiedAsync(Guid id)
    {
        var ballot = (await Ballots.GetAsync(id, Token))!;
        BallotAudit.FaultsOf(ballot, await Ballots.RecordAsync(id, Token)).ShouldBeEmpty();
        return ballot;
    }

    public async Task<List<BallotRecord>> RecordAsync(Guid id) =>
        [.. (await Ballots.RecordAsync(id, Token)).Select(line => BallotRecord.Parse(line.Line))];

    public ValueTask DisposeAsync() => test.DisposeAsync();

    private sealed record Opinion(string Choice);

    private sealed class Voter(Provider provider, TimeProvider time) : IVoter
    {
        public async Task<VoteAnswer> VoteAsync(VoteQuestion question, AgentContext context, CancellationToken cancellationToken)
        {
            var word = WordOf(question.ReadSubject<string>(), context.AgentType);
            var prompt = $"{word} {question.BallotId} {context.AgentType}";
            if (word == "throws" && provider.IsDown(prompt, time))
                throw new TransientFailure("Our own service is restarting.");
            try
            {
                var opinion = await context.Ask<Opinion>(new Model(provider, time), [new(ChatRole.User, prompt)]);
                return opinion.Choice switch
                {
                    "veto" => VoteAnswer.For("Deny").WithVeto("A known fraud.", "case/1"),
                    "abstain" => VoteAnswer.Abstain(),
                    var choice => VoteAnswer.For(choice),
                };
            }
            catch (EffectFailure) when (word == "caught")
            {
                return VoteAnswer.Abstain("The model has failed.");
            }
        }
    }

    private sealed class Provider
    {
        private readonly ConcurrentDictionary<string, DateTimeOffset> firstCalls = new();

        /// <summary>An outage lasts for 15 seconds from the first call.</summary>
        public bool IsDown(string prompt, TimeProvider time) =>
            time.GetUtcNow() < firstCalls.GetOrAdd(prompt, time.GetUtcNow()) + TimeSpan.FromSeconds(15);
    }

    private sealed class Model(Provider provider, TimeProvider time) : IChatClient
    {
        public async Task<ChatResponse> GetResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        )
        {
            var prompt = messages.First(message => message.Role == ChatRole.User).Text;
            var parts = prompt.Split(' ')[0].Split('@');
            if (parts[0] == "hangs")
                await Task.Delay(Timeout.Infinite, cancellationToken);
            var text = parts[0] switch
            {
                "html" => "<html><body>502 Bad Gateway</body></html>",
                "400" or "caught" => throw new HttpRequestException("Bad request", null, HttpStatusCode.BadRequest),
                "503" => throw Unavailable(),
                "outage" when provider.IsDown(prompt, time) => throw Unavailable(),
                "bug" => throw new InvalidOperationException("A bug."),
                "lowercase" => """{ "choice": "pay" }""",
                "outage" or "throws" => """{ "choice": "Pay" }""",
                var choice => $$"""{ "choice": "{{choice}}" }""",
            };
            return new(new ChatMessage(ChatRole.Assistant, text))
            {
                ModelId = parts.ElementAtOrDefault(1),
                Usage = new() { InputTokenCount = 1_000, OutputTokenCount = 100 },
            };

            static HttpRequestException Unavailable() => new("Unavailable", null, HttpStatusCode.ServiceUnavailable);
        }

        public IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        ) => throw new NotSupportedException();

        public object? GetService(Type serviceType, object? serviceKey = null) => null;

        public void Dispose() { }
    }
}
