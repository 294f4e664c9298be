using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Coordination.Contracts.V1;
using Coordination.Persistence;

namespace Coordination.Contracts.Gate;

/// <summary>Describes all contracts as an AsyncAPI 3 document, from the viewpoint of a program that talks to the host.</summary>
internal static class AsyncApiDocument
{
    public const string BindingVersion = "0.3.0";

    private static readonly (MessageSenders Sender, string Name, string Description)[] Roles =
    [
        (MessageSenders.Agent, "agent", "Executes the steps of an agent type. A team may reply only for its own types."),
        (MessageSenders.Voter, "voter", "Votes in ballots. A team may vote only as its own voters."),
        (MessageSenders.Program, "program", "Any program or team."),
        (MessageSenders.Submitter, "submitter", "The team that submitted the run, or a run above it."),
        (MessageSenders.Person, "person", "A program that acts for signed-in people. Its team has no agents and no voters."),
    ];

    private static readonly Dictionary<Type, Type[]> Replies = new()
    {
        [typeof(ExecuteStep)] = [typeof(StepCompleted), typeof(StepFailed), typeof(InputRequired)],
        [typeof(CompensateStep)] = [typeof(StepCompensated), typeof(StepFailed)],
        [typeof(RequestVote)] = [typeof(CastVote)],
    };

    public static JsonObject Create(IReadOnlyList<PublishedSample> samples)
    {
        var comments = new XmlComments();
        var bodies = new BodySchemas(comments);
        var messages = Nodes.Object(MessageRights.All.Select(right => (right.Contract.Id, Message(right, comments, bodies, samples))));
        return new JsonObject
        {
            ["asyncapi"] = "3.1.0",
            ["id"] = "urn:coordination:contracts",
            ["info"] = Info(),
            ["defaultContentType"] = Wire.ContentType.MediaType,
            ["servers"] = new JsonObject { ["broker"] = Server() },
            ["channels"] = Nodes.Object(
                MessageRights.All.GroupBy(Channel.Of, right => right.Contract).Select(group => (group.Key.Id, group.Key.Describe(group)))
            ),
            ["operations"] = Nodes.Object(
                MessageRights
                    .All.Where(right => right.Senders != MessageSenders.Host || !Channel.Of(right).IsReadByHost)
                    .Select(right => ($"{Action(right)}.{right.Contract.Id}", Operation(right, comments)))
            ),
            ["components"] = new JsonObject
            {
                ["messages"] = messages,
                ["schemas"] = Nodes.Object(bodies.All.Prepend((nameof(Envelope), HeaderSchema.Create()))),
            },
        };
    }

    private static JsonObject Info()
    {
        using var introduction = new StreamReader(typeof(AsyncApiDocument).Assembly.GetManifestResourceStream("Introduction.md")!);
        return new JsonObject
        {
            ["title"] = "Coordination",
            // The package's version changes with every commit, so it cannot appear in a committed file.
            ["version"] = $"1.{ContractCatalog.All.Sum(contract => contract.Minor + 1)}.0",
            ["description"] = introduction.ReadToEnd().ReplaceLineEndings("\n"),
            ["license"] = new JsonObject { ["name"] = "Apache-2.0", ["url"] = "https://www.apache.org/licenses/LICENSE-2.0" },
            ["tags"] = Nodes.Array(
                Roles
                    .Select(role => new JsonObject { ["name"] = role.Name, ["description"] = role.Description })
                    .Append(new JsonObject { ["name"] = "subscriber", ["description"] = "Receives events on its own queue." })
            ),
        };
    }

    private static JsonObject Server() =>
        new()
        {
            ["host"] = "{host}",
            ["pathname"] = "/{vhost}",
            ["protocol"] = "amqp",
            ["protocolVersion"] = "0.9.1",
            ["description"] = "The RabbitMQ broker of your installation.",
            ["variables"] = new JsonObject
            {
                ["host"] = new JsonObject { ["default"] = "localhost:5672" },
                ["vhost"] = new JsonObject { ["default"] = "%2F", ["description"] = "The URL-encoded virtual host of all channels." },
            },
            ["security"] = new JsonArray(new JsonObject { ["type"] = "userPassword" }),
        };

    private static string Action(MessageRight right) => Channel.Of(right).IsReadByHost ? "send" : "receive";

    private static JsonObject Operation(MessageRight right, XmlComments comments)
    {
        var channel = Channel.Of(right);
        var binding = channel.IsReadByHost
            ? new JsonObject { ["deliveryMode"] = 2, ["mandatory"] = true }
            : new JsonObject { ["ack"] = true };
        binding["bindingVersion"] = BindingVersion;
        var operation = new JsonObject
        {
            ["action"] = Action(right),
            ["summary"] = comments.Summary(right.Contract.Type),
            ["tags"] = Nodes.Array(
                (channel.IsReadByHost ? Senders(right) : [Receiver(right)]).Select(role => new JsonObject { ["name"] = role })
            ),
            ["channel"] = Nodes.Ref($"channels/{channel.Id}"),
            ["messages"] = new JsonArray(InChannel(right)),
            ["bindings"] = new JsonObject { ["amqp"] = binding },
        };
        if (Replies.TryGetValue(right.Contract.Type, out var types))
        {
            var replies = types.Select(type => MessageRights.Find(ContractCatalog.For(type).Id)!).ToList();
            operation["reply"] = new JsonObject
            {
                ["channel"] = Nodes.Ref($"channels/{Channel.Of(replies[0]).Id}"),
                ["messages"] = Nodes.Array(replies.Select(InChannel)),
            };
        }

        return operation;
    }

    private static JsonObject InChannel(MessageRight right) => Nodes.Ref($"channels/{Channel.Of(right).Id}/messages/{right.Contract.Id}");

    private static IEnumerable<string> Senders(MessageRight right) =>
        Roles.Where(role => right.Senders.HasFlag(role.Sender)).Select(role => role.Name);

    private static string Receiver(MessageRight right) =>
        right.Receiver switch
        {
            MessageReceiver.Agent => right.Contract.Type == typeof(RequestVote) ? "voter" : "agent",
            MessageReceiver.Everyone => "subscriber",
            _ => "host",
        };

    private static JsonObject Message(MessageRight right, XmlComments comments, BodySchemas bodies, IReadOnlyList<PublishedSample> samples)
    {
        var contract = right.Contract;
        string[] senders = [.. Senders(right), "host"];
        return new JsonObject
        {
            ["name"] = contract.Id,
            ["summary"] = comments.Summary(contract.Type),
            ["description"] =
                $"Sent by: {string.Join(", ", senders)}. Received by: {Receiver(right)}. {comments.Remarks(contract.Type)}".TrimEnd(),
            ["x-senders"] = Nodes.Array(senders),
            ["x-receiver"] = Receiver(right),
            ["x-minor"] = contract.Minor,
            ["contentType"] = Wire.ContentType.MediaType,
            ["correlationId"] = new JsonObject { ["location"] = $"$message.header#/{EnvelopeHeaders.TransactionId}" },
            ["headers"] = new JsonObject
            {
                ["type"] = "object",
                ["allOf"] = new JsonArray(Nodes.Ref($"components/schemas/{nameof(Envelope)}")),
                ["properties"] = new JsonObject
                {
                    [EnvelopeHeaders.Contract] = new JsonObject { ["type"] = "string", ["const"] = contract.Id },
                },
            },
            ["payload"] = bodies.Of(contract.Type),
            ["examples"] = Nodes.Array(
                samples
                    .Where(sample => sample.Id == contract.Id && sample.Minor == contract.Minor)
                    .Select(sample => Example(contract, sample, senders[0]))
            ),
        };
    }

    private static JsonObject Example(ContractInfo contract, PublishedSample sample, string sender)
    {
        var minor = contract.Minor.ToString(CultureInfo.InvariantCulture);
        var message = ContractReader
            .Read(contract.Id, minor, Encoding.UTF8.GetBytes(sample.Body.ToJsonString()), ContractLimits.Default)
            .Message;
        var (run, step) = (message as IRunMessage, message as IStepMessage);
        var envelope = new Envelope
        {
            // A property, which an AsyncAPI example cannot show.
            MessageId = Guid.Empty,
            TransactionId = run?.RunId ?? (message as IBallotMessage)?.BallotId ?? Guid.Parse("0198c5a0-7c1e-7d52-9a3b-2f6d1e0c4b5b"),
            RunId = run?.RunId,
            StepId = step?.StepId,
            Attempt = step?.Attempt,
            Sender = new Sender
            {
                Type = sender,
                Instance = "web-1:4711",
                Build = "1.4.0",
            },
            SentAt = new DateTimeOffset(2026, 3, 1, 9, 30, 0, TimeSpan.Zero),
        };
        return new JsonObject
        {
            ["name"] = sample.Name,
            ["headers"] = JsonSerializer.SerializeToNode(EnvelopeHeaders.Write(envelope, contract)),
            ["payload"] = sample.Body.DeepClone(),
        };
    }
}
