using System.Text.Json;
using System.Text.Json.Nodes;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using MassTransit;
using MassTransit.Serialization;

namespace Coordination.Persistence;

/// <summary>Puts the events of steps into MassTransit's own envelope and exchanges, so that a plain <c>IConsumer</c> needs no settings to read them.</summary>
internal static class DomainEvents
{
    private const string UrnPrefix = "urn:message:";
    private const string ContentType = "application/vnd.masstransit+json";

    /// <summary>The colon of the exchange's name is escaped, because the text after an address's last colon names a local endpoint.</summary>
    private const string Separator = "%3A";

    public static string TypeNameOf(Type type) =>
        $"{type.Namespace}:{type.FullName![(type.Namespace is { } space ? space.Length + 1 : 0)..]}";

    public static bool IsRenamed(Type type) =>
        type.IsDefined(typeof(EntityNameAttribute), inherit: true) || type.IsDefined(typeof(MessageUrnAttribute), inherit: true);

    /// <summary>Consumers read with MassTransit's options, which differ from those of agents, for example in enums.</summary>
    public static JsonElement Write(object message) =>
        JsonElement.Parse(
            JsonNode
                .Parse(JsonSerializer.SerializeToUtf8Bytes(message, message.GetType(), SystemTextJsonMessageSerializer.Options))!
                .ToJsonString()
        );

    public static object Read(JsonElement message, Type type) => message.Deserialize(type, SystemTextJsonMessageSerializer.Options)!;

    /// <summary>Returns the event for its exchange, and a copy for each subscribing team. They are not ordered, so a full queue cannot stall the run.</summary>
    public static IEnumerable<OutgoingMessage> Messages(StepEvent emitted, Envelope envelope, IEnumerable<Team> subscribers)
    {
        var headers = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            [EnvelopeHeaders.RunId] = $"{envelope.RunId}",
            [EnvelopeHeaders.StepId] = envelope.StepId!,
            [EnvelopeHeaders.Tenant] = envelope.Tenant,
        };
        if (envelope.TraceParent is { } trace)
        {
            headers["MT-Activity-Id"] = trace;
        }

        var body = new Body(
            envelope.MessageId,
            envelope.TransactionId,
            [UrnPrefix + emitted.Type],
            emitted.Message,
            envelope.SentAt.UtcDateTime,
            headers
        );
        var published = new OutgoingMessage
        {
            MessageId = envelope.MessageId,
            Destination = Wire.Address(emitted.Type.Replace('+', '-').Replace(":", Separator, StringComparison.Ordinal)),
            MessageType = UrnPrefix + emitted.Type,
            ContentType = ContentType,
            Body = JsonSerializer.SerializeToUtf8Bytes(body, JsonSerializerOptions.Web),
            Headers = headers,
            GroupId = envelope.RunId,
            Mandatory = false,
        };
        return subscribers
            .Select(team => published with { Destination = Wire.Address(team.EventQueue), Mandatory = true })
            .Prepend(published);
    }

    public static bool IsPublished(OutgoingMessage message) =>
        message is { ContentType: ContentType, Mandatory: false }
        && message.Destination.StartsWith("exchange:", StringComparison.Ordinal)
        && message.Destination.Contains(Separator, StringComparison.Ordinal);

    /// <summary>Publishes a stored event on a bus of this process, for an embedded program, which has no broker of its own.</summary>
    /// <exception cref="UndeliverableException">The bus has not started, or the type's assembly is not loaded.</exception>
    public static Task PublishAsync(IBusControl bus, OutgoingMessage message, CancellationToken cancellationToken)
    {
        var type = LoadedTypeOf(message);
        if (type is null || bus.CheckHealth().Status != BusHealthStatus.Healthy)
        {
            throw new UndeliverableException(
                type is null ? $"This process has not loaded the type {NameOf(message)}." : "The application's bus is not ready."
            );
        }

        var body = JsonSerializer.Deserialize<Body>(message.Body, JsonSerializerOptions.Web)!;
        var pipe = Pipe.Execute<PublishContext>(context =>
        {
            (context.MessageId, context.ConversationId) = (body.MessageId, body.ConversationId);
            foreach (var (header, value) in body.Headers)
            {
                context.Headers.Set(header, value);
            }
        });
        return bus.Publish(Read(body.Message, type), type, pipe, cancellationToken);
    }

    /// <summary>Returns null if no loaded assembly has the event's type, as for the event of an agent in another language.</summary>
    public static Type? LoadedTypeOf(OutgoingMessage message) =>
        AppDomain
            .CurrentDomain.GetAssemblies()
            .Select(assembly => assembly.GetType(NameOf(message)))
            .FirstOrDefault(found => found is not null);

    private static string NameOf(OutgoingMessage message) => message.MessageType[UrnPrefix.Length..].Replace(':', '.');

    private sealed record Body(
        Guid MessageId,
        Guid ConversationId,
        string[] MessageType,
        JsonElement Message,
        DateTime SentTime,
        Dictionary<string, string> Headers
    );
}
