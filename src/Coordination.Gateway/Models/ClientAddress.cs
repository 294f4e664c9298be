namespace Coordination.Gateway;

/// <summary>The base URL of a program's own model client, by which a request chooses its backend. Pure.</summary>
internal sealed class ClientAddress
{
    private readonly string url;
    private readonly WireCall call;

    /// <exception cref="ArgumentException">The address is no HTTP URL.</exception>
    public ClientAddress(string address, WireCall call)
    {
        this.call = call;
        url =
            Uri.TryCreate(address, UriKind.Absolute, out var parsed) && parsed.Scheme is "http" or "https"
                ? Plain(parsed)
                : throw JsonMembers.Invalid("address", "a base URL with http or https");
    }

    public string Unknown =>
        $"The gateway has no model backend at {Text.Bounded(url, 200)}. Set {ModelServer.Variable("NAME", "URL")} to that address "
        + $"and {ModelServer.Variable("NAME", "KEY")} to its key for the gateway, with a NAME of your choice.";

    public string Ambiguous(IEnumerable<string> names) =>
        $"Several model backends stand for {Text.Bounded(url, 200)}: {string.Join(", ", names.Order(StringComparer.Ordinal))}. "
        + "Name one in the option backend.";

    /// <summary>Azure's client adds its deployment to its base URL.</summary>
    public bool Is(Uri backend) => Plain(backend) == url || Plain(backend) == $"{url}/deployments/{call.Options.Deployment}";

    /// <summary>Leaves out a login and a query, which may be secret.</summary>
    private static string Plain(Uri address) =>
        address.GetComponents(UriComponents.SchemeAndServer | UriComponents.Path, UriFormat.UriEscaped).TrimEnd('/');
}
