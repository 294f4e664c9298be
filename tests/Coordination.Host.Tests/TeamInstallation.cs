using System.Collections.Concurrent;
using Coordination.Contracts;
using Coordination.Host.CommandLine;
using Coordination.Persistence;
using Coordination.Sagas.Consensus;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Npgsql;
using RabbitMQ.Client;
using Generic = Microsoft.Extensions.Hosting.Host;

namespace Coordination.Host.Tests;

/// <summary>The tests of teams share one: its processes take longer to start than most of what is tested there.</summary>
[CollectionDefinition(Name)]
public sealed class SharedTeamInstallation : ICollectionFixture<TeamInstallation>
{
    public const string Name = "teams";
}

/// <summary>
/// A host that takes messages of teams only, and four of them, made by <c>teams add</c>: red and blue have an agent and a voter each, the shop submits runs, and the desk speaks for
/// people. All processes are apart: what they say to each other goes through the broker and the database, each with its own user and role.
/// </summary>
public sealed class TeamInstallation : IAsyncLifetime
{
    /// <summary>An agent type that plans may name while it has no team.</summary>
    public const string Vacant = "green-work";

    /// <summary>A question that most voters answer when they are let.</summary>
    public const string Slow = "Pay it back, when there is time?";

    /// <summary>A question on which each voter has another opinion.</summary>
    public const string Divisive = "Pay it back, or not?";

    /// <summary>What an agent asks a person.</summary>
    public const string Question = "Pay?\nThe order was delivered late.";

    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);
    private readonly string mark = Guid.NewGuid().ToString("N")[..8];
    private readonly List<IHost> processes = [];
    private readonly ConcurrentDictionary<Guid, TaskCompletionSource> gates = new();
    private IHost? host;
    private Uri? vhost;
    private string owner = "";
    private Uri? management;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public string Owner => owner;
    public RunClient Shop { get; private set; } = null!;
    public BallotClient ShopsBallots { get; private set; } = null!;
    public IServiceProvider Blue { get; private set; } = null!;
    public Dictionary<string, Login> Logins { get; } = new(StringComparer.Ordinal);
    public Uri Virtual => vhost!;
    public string Management => management!.ToString();

    internal T Host<T>()
        where T : notnull => host!.Services.GetRequiredService<T>();

    public string NameOf(string team) => $"{team}-{mark}";

    /// <summary>Lets blue's agent end its step of a run, or the voters of a slow question vote.</summary>
    public void Open(Guid runOrBallot) => Gate(runOrBallot).TrySetResult();

    private TaskCompletionSource Gate(Guid runOrBallot) =>
        gates.GetOrAdd(runOrBallot, _ => new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));

    public async ValueTask InitializeAsync()
    {
        await InstallAsync();
        await AddAsync("red", "--agents", "red-work", "--voters", "red-vote,red-eye");
        await AddAsync("blue", "--agents", "blue-work", "--voters", "blue-vote");
        await AddAsync("shop");
        await AddAsync("desk", "--for-people");

        await StartHostAsync(consensus =>
        {
            string[] voters = ["red-vote", "red-eye", "blue-vote"];
            foreach (var voter in voters)
                consensus.Voters.Add(new VoterProfile { Name = voter, Family = voter });
            consensus.Policies.Add(new BallotPolicy { Name = "refund", Voters = [.. voters] });
        });
        await StartAsync("red", services => services.AddAgent<Worker>("red-work").AddVoter<Voter>("red-vote").AddVoter<Voter>("red-eye"));
        Blue = (await StartAsync("blue", services => services.AddAgent<Worker>("blue-work").AddVoter<Voter>("blue-vote"))).Services;
        var shop = (await StartAsync("shop", _ => { })).Services;
        (Shop, ShopsBallots) = (shop.GetRequiredService<RunClient>(), shop.GetRequiredService<BallotClient>());
        await Eventually.Until(
            async () => (await Shop.GetAgentTypesAsync(Cancel)).Count >= 5,
            MaxWait,
            "all agent types to be announced",
            Cancel
        );
    }

    /// <summary>Creates the virtual host and the database, without teams or processes.</summary>
    public async Task InstallAsync()
    {
        var rabbit = await TestServers.Rabbit(Cancel);
        vhost = await rabbit.NewVirtualHostAsync(Cancel);
        owner = await (await TestServers.Postgres(Cancel)).NewInstallationAsync(Cancel);
        (await Typed.RunAsync("migrate", "--database", owner)).ExitCode.ShouldBe(ExitCode.Ok);
        management = new UriBuilder(rabbit.Management) { UserName = Part(rabbit.Amqp, 0), Password = Part(rabbit.Amqp, 1) }.Uri;
    }

    public Task StartHostAsync(Action<ConsensusOptions> consensus)
    {
        host = Process(
            vhost!.ToString(),
            owner,
            backbone => backbone.Guard(guard => guard.OnlyTeams = true).AddRuns(runs => runs.AgentTypes.Add(Vacant)).AddConsensus(consensus)
        );
        return host.StartAsync(Cancel);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var gate in gates.Values)
            gate.TrySetResult();
        foreach (var process in Enumerable.Reverse(processes))
        {
            await process.StopAsync();
            process.Dispose();
        }
        await using var source = NpgsqlDataSource.Create(owner);
        foreach (var login in Logins.Values)
        {
            await using var command = source.CreateCommand($"DROP OWNED BY \"{login.Name}\"; DROP ROLE \"{login.Name}\"");
            await command.ExecuteNonQueryAsync(CancellationToken.None);
        }
    }

    /// <summary>A connection to the broker as this team.</summary>
    public Task<IConnection> ConnectAsync(string team) => ConnectAsync(new Uri(Logins[team].Broker));

    public static Task<IConnection> ConnectAsync(Uri broker) =>
        new ConnectionFactory { Uri = broker, AutomaticRecoveryEnabled = false }.CreateConnectionAsync(Cancel);

    /// <summary>Sends messages by hand, as somebody with the team's user would.</summary>
    public Task SendAsync(string team, params OutgoingMessage[] messages) => SendAsync(new Uri(Logins[team].Broker), messages);

    public static async Task SendAsync(Uri broker, params OutgoingMessage[] messages)
    {
        await using var connection = await ConnectAsync(broker);
        await using var channel = await connection.CreateChannelAsync(
            new CreateChannelOptions(publisherConfirmationsEnabled: true, publisherConfirmationTrackingEnabled: true),
            Cancel
        );
        foreach (var message in messages)
        {
            var properties = new BasicProperties
            {
                Persistent = true,
                ContentType = "application/json",
                MessageId = message.MessageId.ToString(),
                UserId = broker.UserInfo.Split(':')[0],
                Headers = message.Headers.ToDictionary(pair => pair.Key, pair => (object?)pair.Value, StringComparer.Ordinal),
            };
            await channel.BasicPublishAsync(Wire.EndpointOf(message.Destination), "", mandatory: true, properties, message.Body, Cancel);
        }
    }

    /// <summary>Puts messages into the outbox with the team's role, for a host to find.</summary>
    public async Task StoreAsync(string team, params OutgoingMessage[] messages)
    {
        var services = new ServiceCollection();
        services.AddLogging();
        services.AddPostgresStore(store =>
        {
            store.ConnectionString = Logins[team].Database;
            store.Grace = TimeSpan.Zero;
        });
        await using var program = services.BuildServiceProvider();
        await using var work = program.GetRequiredService<IUnitOfWorkFactory>().Create();
        foreach (var message in messages)
            work.Send(message);
        await work.CommitAsync(Cancel);
    }

    public static OutgoingMessage Message(string endpoint, object message, Guid run, string tenant = Envelope.DefaultTenant) =>
        ContractOutgoing.To(
            endpoint,
            message,
            new EnvelopeFactory(
                new Sender
                {
                    Type = "forger",
                    Instance = "by-hand",
                    Build = "1",
                },
                TimeProvider.System
            ).Root(run, tenant) with
            {
                RunId = run,
            }
        );

    public async Task<DeadLetter> ParkedAsync(OutgoingMessage message)
    {
        DeadLetter? found = null;
        await Eventually.Until(
            async () =>
                (
                    found = (await Host<IDeadLetters>().ListAsync(new LetterFilter(), 1_000, Cancel)).FirstOrDefault(letter =>
                        letter.Message.MessageId == message.MessageId
                    )
                )
                    is not null,
            MaxWait,
            $"{message.MessageType} to be parked",
            Cancel
        );
        return found!;
    }

    /// <summary>Types <c>coordination teams ...</c> as whoever runs both servers.</summary>
    internal Task<Typed> TypeAsync(params string[] words) =>
        Typed.RunAsync(["teams", .. words, "--broker", Virtual.ToString(), "--database", owner, "--json"]);

    /// <summary>Makes a team.</summary>
    public async Task AddAsync(string team, params string[] more)
    {
        var typed = await TypeAsync(["add", NameOf(team), .. more, "--management", Management]);
        typed.ExitCode.ShouldBe(ExitCode.Ok, typed.All);
        Logins[team] = LoginOf(typed);
    }

    /// <summary>The user and role that a command has made or changed.</summary>
    internal Login LoginOf(Typed typed)
    {
        var name = typed.Json.GetProperty("login").GetString()!;
        var passwords = typed.Json.GetProperty("passwords");
        return new Login(
            name,
            new UriBuilder(vhost!) { UserName = name, Password = passwords.GetProperty("broker").GetString() }.Uri.ToString(),
            new NpgsqlConnectionStringBuilder(owner)
            {
                Username = name,
                Password = passwords.GetProperty("database").GetString(),
            }.ConnectionString
        );
    }

    /// <summary>Starts a program of the team's that does the steps of these types.</summary>
    public async Task<IServiceProvider> StartAsync(string team, string agentType) =>
        (await StartAsync(team, services => services.AddAgent<Worker>(agentType))).Services;

    /// <summary>Starts a program of the team with these agents.</summary>
    public async Task<IHost> StartAsync(string team, Action<IServiceCollection> agents)
    {
        var process = Process(Logins[team].Broker, Logins[team].Database, _ => { }, agents);
        await process.StartAsync(Cancel);
        return process;
    }

    private IHost Process(string broker, string database, Action<CoordinationBuilder> parts, Action<IServiceCollection>? agents = null)
    {
        var builder = Generic.CreateEmptyApplicationBuilder(null);
        builder.Services.AddCoordination(backbone => parts(backbone.UseRabbitMq(broker).UsePostgres(database)));
        builder.Services.AddRunClient();
        builder.Services.AddSingleton(this);
        agents?.Invoke(builder.Services);
        var process = builder.Build();
        processes.Add(process);
        return process;
    }

    private static string Part(Uri address, int part) => Uri.UnescapeDataString(address.UserInfo.Split(':')[part]);

    public sealed record Login(string Name, string Broker, string Database);

    public sealed record Parcel(long Cents, string Note = "");

    /// <summary>Receives the messages named <c>chat</c> up to one that says <c>end</c>.</summary>
    public sealed class Listener : IAgent<Parcel, Parcel>
    {
        public async Task<Parcel> ExecuteAsync(Parcel input, AgentContext context, CancellationToken cancellationToken)
        {
            var heard = new List<string>();
            context.Publish("Listening.");
            while (await context.ReceiveAsync<string>("chat", TimeSpan.FromHours(1), cancellationToken) is { Payload: not "end" } message)
                heard.Add(message.Payload);
            return input with { Note = string.Join(',', heard) };
        }
    }

    /// <summary>Makes an effect; blue's waits for its gate first.</summary>
    private sealed class Worker(TeamInstallation installation, IServiceProvider services) : ICompensatingAgent<Parcel, Parcel>
    {
        private static readonly EffectTool Pay = new("pay", EffectClass.Keyed);

        public async Task<Parcel> ExecuteAsync(Parcel input, AgentContext context, CancellationToken cancellationToken)
        {
            if (input.Note == "listen")
                return await new Listener().ExecuteAsync(input, context, cancellationToken);
            if (input.Note == "loop")
                return input with { Note = await What_a_team_sees.LoopAsync(context, cancellationToken) };
            if (input.Note == "vote")
                return input with { Note = await Votes.When_a_team_awaits_a_vote.VoteAsync(input, context, cancellationToken) };
            if (input.Note.StartsWith("fallback", StringComparison.Ordinal))
                await When_a_team_falls_back_after_a_child_run.TryAsync(input, context, cancellationToken);
            if (input.Note == "delegate")
                return await context.CallAsync<Parcel>(
                    "child",
                    "blue-work",
                    input with
                    {
                        Note = "tell",
                    },
                    cancellationToken: cancellationToken
                );
            if (input.Note is "tell" or "flood")
            {
                var text = input.Note == "tell" ? "end" : new string('x', 70_000);
                await services.GetRequiredService<RunClient>().SendAsync(context.RootRunId, "chat", text, null, cancellationToken);
                return input;
            }
            if (input.Note is "escalate" or "escalate twice")
                return await context.CallAsync<Parcel>(
                    "next",
                    context.AgentType,
                    input with
                    {
                        Note = input.Note == "escalate" ? "assign" : "escalate",
                    },
                    cancellationToken
                );
            if (input.Note == "assign")
            {
                var question = new PersonQuestion<bool>(Question)
                {
                    Subject = new { input.Cents },
                    Assignee = "adjusters",
                    Default = (TimeSpan.FromMinutes(5), false),
                };
                await context.AskPersonAsync("pay", question, cancellationToken);
            }
            if (input.Note == "show")
                context.Show(context.StepId, input.Cents);
            if (input.Note == "ask")
                context.Ask<bool>("pay", Question);
            if (context.AgentType == "blue-work")
                await installation.Gate(context.RunId).Task.WaitAsync(cancellationToken);
            return await context.Effect(Pay, input, (_, _) => Task.FromResult(input), decision: context.Decision);
        }

        public Task CompensateAsync(Parcel input, Parcel output, AgentContext context, CancellationToken cancellationToken)
        {
            if (input.Note == "show")
                context.Show(context.StepId, -input.Cents);
            return context.Effect(Pay, -input.Cents, (_, _) => Task.FromResult(true));
        }
    }

    /// <summary>Is for a refund; of a slow question all but one wait for the ballot's gate.</summary>
    private sealed class Voter(TeamInstallation installation) : IVoter
    {
        public async Task<VoteAnswer> VoteAsync(VoteQuestion question, AgentContext context, CancellationToken cancellationToken)
        {
            if (context.AgentType != "red-vote" && question.Question == Slow)
                await installation.Gate(question.BallotId).Task.WaitAsync(cancellationToken);
            var choice = (question.Question, context.AgentType) switch
            {
                (Divisive, "red-eye") => "review",
                (Divisive, "blue-vote") => "refuse",
                _ => "refund",
            };
            return VoteAnswer.For(choice, 0.9);
        }
    }
}
