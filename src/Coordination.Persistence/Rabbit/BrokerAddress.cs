using System.ComponentModel;
using System.Globalization;

namespace Coordination.Persistence;

/// <summary>A broker address in parts: <c>amqp[s]://user:password@host[:port][,host[:port]...][/vhost]</c>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record BrokerAddress(
    string Host,
    ushort Port,
    string VirtualHost,
    string User,
    string Password,
    bool Tls,
    IReadOnlyList<string> Nodes
)
{
    /// <exception cref="FormatException">The address is missing or malformed; the message shows the expected form, never the password.</exception>
    public static BrokerAddress Parse(string? address)
    {
        if (string.IsNullOrWhiteSpace(address))
        {
            throw Malformed("it is empty");
        }

        var scheme = address.IndexOf("://", StringComparison.Ordinal);
        var tls =
            address.StartsWith("amqps://", StringComparison.OrdinalIgnoreCase)
            || address.StartsWith("rabbitmqs://", StringComparison.OrdinalIgnoreCase);
        if (
            scheme < 0
            || !(
                tls
                || address.StartsWith("amqp://", StringComparison.OrdinalIgnoreCase)
                || address.StartsWith("rabbitmq://", StringComparison.OrdinalIgnoreCase)
            )
        )
        {
            throw Malformed("it does not begin with amqp:// or amqps://");
        }

        var rest = address[(scheme + 3)..];
        var at = rest.LastIndexOf('@');
        if (rest.IndexOf('?', at + 1) is >= 0 and var query)
        {
            throw Malformed($"'{rest[query..]}' is not supported: heartbeat, timeouts and certificates have separate settings");
        }

        var (user, password) = at < 0 ? ("guest", "guest") : Credentials(rest[..at]);
        var place = rest[(at + 1)..];
        var slash = place.IndexOf('/', StringComparison.Ordinal);
        var virtualHost = slash < 0 || slash == place.Length - 1 ? "/" : Uri.UnescapeDataString(place[(slash + 1)..]);
        var nodes = (slash < 0 ? place : place[..slash]).Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        if (nodes.Length == 0)
        {
            throw Malformed("it names no host");
        }

        var standardPort = tls ? "5671" : "5672";
        var withPorts = nodes.Select(node => WithPort(node, standardPort)).ToList();
        var ports = withPorts.ConvertAll(node => Split(node).Port);
        return new BrokerAddress(withPorts[0][..withPorts[0].LastIndexOf(':')], ports[0], virtualHost, user, password, tls, withPorts);
    }

    /// <summary>Splits one of <see cref="Nodes"/>. An IPv6 address loses its brackets.</summary>
    internal static (string Host, ushort Port) Split(string node)
    {
        var colon = node.LastIndexOf(':');
        return ushort.TryParse(node.AsSpan(colon + 1), CultureInfo.InvariantCulture, out var port)
            ? (node[..colon].Trim('[', ']'), port)
            : throw Malformed($"'{node[(colon + 1)..]}' is not a valid port");
    }

    /// <summary>The address without the password.</summary>
    public override string ToString() =>
        $"{(Tls ? "amqps" : "amqp")}://{User}@{string.Join(',', Nodes)}/{(VirtualHost == "/" ? "" : VirtualHost)}";

    /// <summary>An IPv6 address has colons of its own, and brackets around it where a port follows.</summary>
    private static string WithPort(string node, string port) =>
        node.EndsWith(']') ? $"{node}:{port}"
        : !node.StartsWith('[') && node.IndexOf(':', StringComparison.Ordinal) != node.LastIndexOf(':') ? $"[{node}]:{port}"
        : node.Contains(':', StringComparison.Ordinal) ? node
        : $"{node}:{port}";

    private static (string User, string Password) Credentials(string text)
    {
        var colon = text.IndexOf(':', StringComparison.Ordinal);
        return colon < 0
            ? (Uri.UnescapeDataString(text), "")
            : (Uri.UnescapeDataString(text[..colon]), Uri.UnescapeDataString(text[(colon + 1)..]));
    }

    private static FormatException Malformed(string why) =>
        new(
            $"The broker address is not valid: {why}. Expected amqp://user:password@host:5672/vhost (setting Coordination:Broker or --broker)."
        );
}
