namespace Coordination.Gateway;

/// <summary>A backend's provider, with the operator's settings.</summary>
internal sealed class ModelServer(string name, Uri url)
{
    public const string Prefix = "COORDINATION_MODEL_";

    public Uri Url => url;

    /// <summary>Returns the current key, if the provider needs one.</summary>
    public Func<string?> Key { get; init; } = () => null;

    /// <summary>The header that carries the key; null for the format's usual one.</summary>
    public string? KeyHeader { get; init; }

    /// <summary>The names of headers are in lower case.</summary>
    public IReadOnlyList<(string Name, string Value)> Headers { get; init; } = [];
    public IReadOnlyList<(string Name, string Value)> Query { get; init; } = [];
    public IReadOnlyList<string> AllowedHeaders { get; init; } = [];
    public IReadOnlyList<string> AllowedQuery { get; init; } = [];
    public IReadOnlyList<(string Backend, string? Model)> Fallbacks { get; init; } = [];

    /// <inheritdoc cref="ForwardedCall.Timeout"/>
    public TimeSpan? Timeout { get; init; }

    /// <summary>Set by the operator, or after the server has refused that member.</summary>
    public bool RefusesStreamOptions { get; set; }

    /// <summary>Whether the server sends no <c>[DONE]</c> and keeps its connection open.</summary>
    public bool OmitsDone { get; init; }

    public static string Variable(string backend, string setting) => $"{Prefix}{backend.ToUpperInvariant()}_{setting}";

    public string Variable(string setting) => Variable(name, setting);
}
