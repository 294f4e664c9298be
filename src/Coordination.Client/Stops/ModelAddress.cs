using System.Text.Json;
using System.Text.Json.Nodes;

namespace Coordination.Client;

/// <summary>Which model a call addresses. It stands at the front of the call's arguments in the journal, before the prompt.</summary>
/// <param name="Model">The requested model.</param>
/// <param name="Provider">The SDK's name for the provider, which is <c>openai</c> for every compatible server.</param>
/// <param name="Endpoint">Host, port and path of the provider, without scheme, credentials and query.</param>
internal sealed record ModelAddress(string? Model, string? Provider, string? Endpoint)
{
    /// <summary>The maximum size of the address at the start of the arguments, in bytes.</summary>
    public const int MaxBytes = 1_000;

    /// <summary>Whether a release that did not record endpoints wrote it.</summary>
    public bool IsLegacy { get; private init; }

    /// <summary>Every name under which a stop covers the call, the most specific first.</summary>
    public IEnumerable<string> Names
    {
        get
        {
            var authority = Endpoint?.Split('/')[0];
            var host = authority?.LastIndexOf(':') is > 0 and var port && !authority.EndsWith(']') ? authority[..port] : authority;
            return new[] { Model, Endpoint, authority, host, Provider }.OfType<string>().Distinct(StringComparer.Ordinal);
        }
    }

    /// <summary>Names the provider in retry budgets.</summary>
    public string Backend => (Endpoint ?? Provider ?? Model) is { } name ? Text.Bounded($"model:{name}", 100) : "model";

    public static ModelAddress Of(string? model, string? provider, Uri? endpoint) =>
        new(model, provider, endpoint is { IsAbsoluteUri: true } ? (endpoint.Authority + endpoint.AbsolutePath).TrimEnd('/') : null);

    public JsonObject ToJson() =>
        new()
        {
            ["model"] = Model,
            ["provider"] = Provider,
            ["endpoint"] = Endpoint,
        };

    /// <summary>The address in a call's arguments, or in their first bytes; null where they have none.</summary>
    public static ModelAddress? In(byte[]? args)
    {
        var members = new Dictionary<string, string?>(StringComparer.Ordinal);
        var reader = new Utf8JsonReader(args, isFinalBlock: false, state: default);
        try
        {
            reader.Read();
            while (
                reader.Read()
                && reader.TokenType == JsonTokenType.PropertyName
                && reader.GetString() is { } name
                && reader.Read()
                && reader.TokenType is JsonTokenType.String or JsonTokenType.Null
            )
            {
                members[name] = reader.GetString();
            }
        }
        catch (JsonException)
        {
            // The arguments of an agent's own tool named "model" need not be an address.
        }

        return members.Count == 0
            ? null
            : new(members.GetValueOrDefault("model"), members.GetValueOrDefault("provider"), members.GetValueOrDefault("endpoint"))
            {
                IsLegacy = !members.ContainsKey("endpoint"),
            };
    }
}
