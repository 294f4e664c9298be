using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.RegularExpressions;
using Coordination.Contracts;
using Coordination.Persistence;
using Coordination.Testing;
using Npgsql;
using RabbitMQ.Client;
using RabbitMQ.Client.Exceptions;

namespace Coordination.Host.Tests;

/// <summary>
/// Whatever there is at the broker, in the database and among the messages, tried by teams of each kind and by a stranger: allowed is what the tables of rights say. They are asked for
/// each thing by its name, so a queue, a table or a message that is added without a word about rights is named here.
/// </summary>
[Trait("needs", "servers"), Trait("kind", "security"), Trait("req", "REG-09")]
[Collection(SharedTeamInstallation.Name)]
[Trait("tier", "wide")]
public sealed partial class What_a_team_may_do(TeamInstallation installation)
{
    private static readonly string[] Teams = ["red", "shop", "desk"];

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Broker_permissions_match_QueueRights()
    {
        await DeclareOthersAsync();
        var (exchanges, queues) = await (await TestServers.Rabbit(Cancel)).NamesAsync(installation.Virtual, Cancel);
        exchanges.Union(queues).Where(name => !QueueRights.Knows(name)).ShouldBeEmpty("QueueRights says nothing of them");
        exchanges.Count.ShouldBeGreaterThan(20);

        foreach (var team in Teams)
        {
            var rights = QueueRights.Of(await TeamAsync(team)).ToDictionary(right => right.Name, StringComparer.Ordinal);
            await using var connection = await installation.ConnectAsync(team);
            var may = new List<string>();
            foreach (var exchange in exchanges)
            {
                await TryAsync(
                    $"declare exchange {exchange}",
                    channel => channel.ExchangeDeclareAsync(exchange, "headers", cancellationToken: Cancel)
                );
                await TryAsync($"write to exchange {exchange}", channel => WriteAsync(channel, exchange));
                // One that it may read is bound to its queue already.
                var listener = rights.GetValueOrDefault(exchange) is { MayRead: true } ? exchange : Wire.RunsEndpoint;
                await TryAsync(
                    $"read exchange {exchange}",
                    channel => channel.QueueBindAsync(listener, exchange, "", cancellationToken: Cancel)
                );
            }
            foreach (var queue in queues)
            {
                await TryAsync(
                    $"declare queue {queue}",
                    channel =>
                        channel.QueueDeclareAsync(queue, durable: true, exclusive: false, autoDelete: false, cancellationToken: Cancel)
                );
                await TryAsync($"read queue {queue}", channel => channel.BasicGetAsync(queue, autoAck: false, Cancel));
            }

            may.ShouldBe(
                [
                    .. exchanges.SelectMany(name => Allowed(rights.GetValueOrDefault(name), "exchange", ["declare", "write to", "read"])),
                    .. queues.SelectMany(name => Allowed(rights.GetValueOrDefault(name), "queue", ["declare", "read"])),
                ],
                ignoreOrder: true,
                team
            );

            async Task TryAsync(string what, Func<IChannel, Task> act)
            {
                await using var channel = await connection.CreateChannelAsync(new CreateChannelOptions(true, true), Cancel);
                try
                {
                    await act(channel);
                    may.Add(what);
                }
                catch (OperationInterruptedException refused) when (refused.ShutdownReason?.ReplyCode == 403)
                {
                    // Not allowed.
                }
                catch (OperationInterruptedException other) when (other.ShutdownReason?.ReplyCode == 406)
                {
                    // It may declare it, and it is there with other arguments.
                    may.Add(what);
                }
            }
        }
    }

    [Fact]
    public async Task In_the_database_it_is_what_the_table_of_tables_says()
    {
        await using var source = NpgsqlDataSource.Create(installation.Owner);
        var relations = await source.ReadAsync(
            "SELECT relname FROM pg_class WHERE relnamespace = 'coordination'::regnamespace AND relkind IN ('r', 'p', 'v', 'm', 'f') AND NOT relispartition ORDER BY 1"
        );
        relations
            .Except(TableRights.All.Select(right => right.Table))
            .Except(TableRights.Closed)
            .ShouldBeEmpty("TableRights says nothing of them");
        TableRights.Closed.Except(relations).ShouldBeEmpty();
        (
            await source.ReadAsync("SELECT proname FROM pg_proc WHERE pronamespace = 'coordination'::regnamespace AND prosecdef ORDER BY 1")
        ).ShouldBe(TableRights.Functions);

        string[] verbs = ["SELECT", "INSERT", "UPDATE", "DELETE"];
        foreach (var team in Teams)
        {
            var kind = await TeamAsync(team);
            (await MayAsync(source, installation.Logins[team].Name)).ShouldBe(
                TableRights
                    .All.Where(right => right.AppliesTo(kind))
                    .SelectMany(right =>
                        verbs.Where(verb => right.Grants.Contains(verb, StringComparison.Ordinal)).Select(verb => $"{right.Table} {verb}")
                    ),
                ignoreOrder: true,
                team
            );
        }
    }

    /// <summary>Existing teams get a change of their rights only if its revision is higher than theirs.</summary>
    [Fact]
    public void A_change_of_the_grants_or_policies_has_a_new_revision()
    {
        var team = new Team
        {
            Name = "any",
            Agents = ["work"],
            ForPeople = true,
        };

        var hash = System.Security.Cryptography.SHA256.HashData(System.Text.Encoding.UTF8.GetBytes(string.Concat(TeamGrants.Rights(team))));

        (TableRights.Revision, Convert.ToHexStringLower(hash)[..12]).ShouldBe(
            (8, "15cc6988a0ca"),
            "raise TableRights.Revision, then copy both values"
        );
    }

    [Fact]
    public async Task A_stranger_gets_nowhere()
    {
        var name = installation.NameOf("stranger");
        await using var source = NpgsqlDataSource.Create(installation.Owner);
        await source.ReadAsync($"CREATE ROLE \"{name}\" LOGIN PASSWORD '{name}'");
        try
        {
            (await MayAsync(source, name)).ShouldBeEmpty();
            await using var own = NpgsqlDataSource.Create(
                new NpgsqlConnectionStringBuilder(installation.Owner) { Username = name, Password = name }.ConnectionString
            );
            await own.ShouldRefuseAsync("SELECT coordination.read_body(gen_random_uuid(), '')");
        }
        finally
        {
            await source.ReadAsync($"DROP ROLE \"{name}\"");
        }
        var rabbit = await TestServers.Rabbit(Cancel);
        var elsewhere = await rabbit.NewUserAsync(await rabbit.NewVirtualHostAsync(Cancel), "stranger", ".*", ".*", ".*", Cancel);
        var refused = await Should.ThrowAsync<Exception>(async () =>
        {
            // The client learns of the refusal at its next step.
            await using var connection = await TeamInstallation.ConnectAsync(
                new UriBuilder(elsewhere) { Path = installation.Virtual.AbsolutePath }.Uri
            );
            await using var channel = await connection.CreateChannelAsync(cancellationToken: Cancel);
        });
        refused.ToString().ShouldContain("NOT_ALLOWED");
    }

    /// <summary>Each message by each team, from the broker and from the database, and from a user of before there were teams.</summary>
    [Fact]
    public async Task Of_messages_it_sends_what_the_table_of_messages_says()
    {
        ContractCatalog
            .All.Select(contract => contract.Id)
            .Where(id => MessageRights.Find(id) is null)
            .ShouldBeEmpty("MessageRights says nothing of them");
        var old = await (await TestServers.Rabbit(Cancel)).NewUserAsync(installation.Virtual, "everybody", ".*", ".*", ".*", Cancel);
        var sent = new Dictionary<Guid, string>();
        OutgoingMessage[] All(string who) =>
            [
                .. ContractCatalog.All.Select(contract =>
                {
                    var message = Sample(contract);
                    sent.Add(message.MessageId, $"{contract.Id} from {who}");
                    return message;
                }),
            ];

        await Task.WhenAll([
            TeamInstallation.SendAsync(old, All("everybody")),
            .. Teams.Select(team => installation.SendAsync(team, All($"{team} at the broker"))),
            .. Teams.Select(team => installation.StoreAsync(team, All($"{team} in the database"))),
        ]);

        await using var source = NpgsqlDataSource.Create(installation.Owner);
        var ids = string.Join("','", sent.Keys);
        var parked =
            $"SELECT concat_ws(' ', message_id, reason, detail) FROM coordination.dead_letter WHERE direction = 'in' AND message_id IN ('{ids}')";
        var handled = $"SELECT message_id::text FROM coordination.inbox WHERE message_id IN ('{ids}')";
        await Eventually.Until(
            async () => (await source.ReadAsync($"{handled} UNION {parked}")).Count == sent.Count,
            TeamInstallation.MaxWait,
            "every message to be handled or parked",
            Cancel
        );
        var refused = (await source.ReadAsync(parked))
            .Select(letter => letter.Split(' ', 3))
            .Where(letter => letter[1] is ReasonCode.SenderMismatch or ReasonCode.UnregisteredSender)
            .Select(letter => sent[Guid.Parse(letter[0])]);

        var teams = new Dictionary<string, Team>(StringComparer.Ordinal);
        foreach (var team in Teams)
            teams[team] = await TeamAsync(team);
        refused.ShouldBe(sent.Values.Where(what => !MaySend(what.Split(' '))), ignoreOrder: true);

        bool MaySend(string[] words) => teams.TryGetValue(words[2], out var team) && MaySendIt(team, MessageRights.Find(words[0])!.Senders);
    }

    private static bool MaySendIt(Team team, MessageSenders senders) =>
        senders.HasFlag(MessageSenders.Program)
        || senders.HasFlag(MessageSenders.Submitter)
        || (senders.HasFlag(MessageSenders.Agent) && team.Types.Any())
        || (senders.HasFlag(MessageSenders.Voter) && team.Voters.Count > 0)
        || (senders.HasFlag(MessageSenders.Person) && team.ForPeople);

    /// <summary>The published sample of a message, about a run or ballot that nobody knows, in the name of red's agents.</summary>
    private static OutgoingMessage Sample(ContractInfo contract)
    {
        var file = Path.Combine(Root(), "src", "Coordination.Contracts", "Samples", $"{contract.Id}.{contract.Minor}.json");
        var id = Guid.CreateVersion7();
        var text = JsonSerializer.Deserialize<JsonElement>(File.ReadAllText(file)).GetProperty("minimal").GetRawText();
        var own = Ids().Replace(text, id.ToString()).Replace("\"fraud-desk\"", "\"red-vote\"", StringComparison.Ordinal);
        var body = own.Replace("\"agentType\": \"refund\"", "\"agentType\": \"red-work\"", StringComparison.Ordinal);
        var read = ContractReader.Read(contract.Id, $"{contract.Minor}", System.Text.Encoding.UTF8.GetBytes(body), ContractLimits.Default);
        read.Problems.ShouldBeEmpty(contract.Id);
        var endpoint = MessageRights.Find(contract.Id)?.Receiver switch
        {
            MessageReceiver.Ballots => Wire.BallotsEndpoint,
            MessageReceiver.Registry => Wire.RegistryEndpoint,
            // The broker lets no team write to other agents and to listeners.
            _ => Wire.RunsEndpoint,
        };
        return TeamInstallation.Message(endpoint, read.Message!, id);
    }

    private static IEnumerable<string> Allowed(QueueRight? right, string kind, string[] verbs) =>
        right is null
            ? []
            : verbs
                .Where(verb =>
                    verb switch
                    {
                        "declare" => right.MayConfigure,
                        "read" => right.MayRead,
                        _ => right.MayWrite,
                    }
                )
                .Select(verb => $"{verb} {kind} {right.Name}");

    /// <summary>A message that nobody waits for and that is gone at once.</summary>
    private static Task WriteAsync(IChannel channel, string exchange) =>
        channel.BasicPublishAsync(exchange, "", mandatory: false, new BasicProperties { Expiration = "0" }, new byte[1], Cancel).AsTask();

    /// <summary>What is at a broker besides the queues of those who run here: the exchanges of events, and what the shipped definitions make.</summary>
    private async Task DeclareOthersAsync()
    {
        await using var connection = await TeamInstallation.ConnectAsync(installation.Virtual);
        await using var channel = await connection.CreateChannelAsync(cancellationToken: Cancel);
        foreach (
            var contract in ContractCatalog.All.Where(contract => MessageRights.Find(contract.Id)?.Receiver == MessageReceiver.Everyone)
        )
            await channel.ExchangeDeclareAsync(
                Wire.EventExchange(contract.Name, contract.Major),
                ExchangeType.Fanout,
                durable: true,
                cancellationToken: Cancel
            );
        var shipped = JsonSerializer.Deserialize<JsonElement>(
            await File.ReadAllTextAsync(Path.Combine(Root(), "deploy", "rabbitmq", "definitions.json"), Cancel)
        );
        foreach (var exchange in shipped.GetProperty("exchanges").EnumerateArray())
            await channel.ExchangeDeclareAsync(exchange.GetProperty("name").GetString()!, ExchangeType.Fanout, cancellationToken: Cancel);
        foreach (var queue in shipped.GetProperty("queues").EnumerateArray())
            await channel.QueueDeclareAsync(queue.GetProperty("name").GetString()!, exclusive: false, cancellationToken: Cancel);
    }

    private async Task<Team> TeamAsync(string name) =>
        (await installation.Host<TeamStore>().ListAsync(Cancel)).Single(team => team.Name == installation.NameOf(name));

    private static Task<IReadOnlyList<string>> MayAsync(NpgsqlDataSource source, string role) =>
        source.ReadAsync(
            $"""
            SELECT relname || ' ' || verb FROM pg_class CROSS JOIN unnest(ARRAY['SELECT', 'INSERT', 'UPDATE', 'DELETE', 'TRUNCATE', 'REFERENCES', 'TRIGGER']) AS verb
            WHERE relnamespace = 'coordination'::regnamespace AND relkind IN ('r', 'p', 'v', 'm', 'f')
              AND (has_table_privilege('{role}', oid, verb)
                OR (verb IN ('SELECT', 'INSERT', 'UPDATE', 'REFERENCES') AND has_any_column_privilege('{role}', oid, verb)))
            """
        );

    private static string Root([CallerFilePath] string here = "") =>
        Path.GetFullPath(Path.Combine(Path.GetDirectoryName(here)!, "..", ".."));

    [GeneratedRegex("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1_000)]
    private static partial Regex Ids();
}
