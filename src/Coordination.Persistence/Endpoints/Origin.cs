using System.Globalization;
using System.Text;
using MassTransit;

namespace Coordination.Persistence;

/// <summary>Where a delivery comes from: what the broker attests, and what a host has added.</summary>
internal sealed record Origin
{
    /// <summary>The prefix of the author of a message that came by a <see cref="Detour"/>.</summary>
    public const string Route = "the route through ";

    /// <summary>The broker user who published it, or <see cref="Team.Anonymous"/>; null if it was handed over inside this process.</summary>
    public string? Publisher { get; init; }

    /// <summary>The exchange or queue of another agent type that the message passed through. That type's team may have created the route.</summary>
    public string? Detour { get; init; }

    /// <summary>The value of <see cref="Team.Header"/>.</summary>
    public string? SentBy { get; init; }

    /// <summary>The value of <see cref="Team.AuthorHeader"/>.</summary>
    public string? Author { get; init; }

    /// <summary>The login of the sending team, or null if no team sent the message.</summary>
    public string? TeamLogin => Publisher is { } user && Team.IsLogin(user) ? user : SentBy;

    public static Origin Of(ReceiveContext context)
    {
        string? Header(string name) =>
            context.TransportHeaders.TryGetHeader(name, out var value) ? Convert.ToString(value, CultureInfo.InvariantCulture) : null;

        var delivery = context.TryGetPayload<RabbitMqBasicConsumeContext>(out var found) ? found : null;
        var publisher =
            delivery is null ? null
            : delivery.Properties.UserId is { Length: > 0 } name ? name
            : Team.Anonymous;
        return new Origin
        {
            Publisher = publisher,
            Detour = delivery is null ? null : DetourOf(delivery, Wire.EndpointOf(context.InputAddress.ToString())),
            SentBy = Header(Team.Header),
            // A team that publishes a message is its author, regardless of the header.
            Author = publisher is not null && Team.IsLogin(publisher) ? null : Header(Team.AuthorHeader),
        };
    }

    /// <summary>Writes the origin into a message that is parked, so that an operator who retries it does not become its sender.</summary>
    public OutgoingMessage Stamp(OutgoingMessage message, GuardOptions options)
    {
        var isUnknown = Publisher is { } user && (user == Team.Anonymous || options.IsStranger(user));
        var author =
            Detour is not null ? Route + Detour
            : isUnknown ? Publisher
            : Author;
        return Team.With(Team.With(message, Team.Header, isUnknown ? null : TeamLogin), Team.AuthorHeader, author);
    }

    // A binding and an alternate exchange keep the first exchange's name. Dead-lettering replaces it, and names the queue in x-death.
    private static string? DetourOf(RabbitMqBasicConsumeContext delivery, string endpoint)
    {
        if (IsOfOtherAgent(delivery.Exchange))
        {
            return delivery.Exchange;
        }

        if (delivery.Properties.Headers?.TryGetValue("x-death", out var deaths) is not true || deaths is not IEnumerable<object> entries)
        {
            return null;
        }

        return entries
            .OfType<IDictionary<string, object?>>()
            .Select(entry => entry.TryGetValue("queue", out var name) && name is byte[] bytes ? Encoding.UTF8.GetString(bytes) : "")
            .FirstOrDefault(IsOfOtherAgent);

        bool IsOfOtherAgent(string name) => name != endpoint && Wire.AgentTypeOf(name) is not null;
    }
}
