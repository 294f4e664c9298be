using System.Collections.Immutable;

namespace Coordination.Client;

/// <summary>The configured limits of a declared backend, from a program's code or from an operator. Null means no limit.</summary>
internal sealed record BackendSettings
{
    /// <summary>Starts the names of model endpoints that no one has declared.</summary>
    public const string EndpointPrefix = "model:";

    public const int MaxConcurrency = 100_000;

    public int? Concurrency { get; init; }
    public int? CallsPerMinute { get; init; }
    public long? TokensPerMinute { get; init; }

    /// <summary>A call that takes longer counts as slow.</summary>
    public TimeSpan? SlowAfter { get; init; }

    /// <summary>The teams' weights in an operator's limits. Other teams, and the workers without a team, have weight 1.</summary>
    public ImmutableDictionary<string, int> Weights { get; init; } = [];

    /// <summary>Returns these settings, with the gaps filled from the others.</summary>
    public BackendSettings Over(BackendSettings? others) =>
        this with
        {
            Concurrency = Concurrency ?? others?.Concurrency,
            CallsPerMinute = CallsPerMinute ?? others?.CallsPerMinute,
            TokensPerMinute = TokensPerMinute ?? others?.TokensPerMinute,
            SlowAfter = SlowAfter ?? others?.SlowAfter,
        };

    /// <summary>Describes the first invalid value, or the invalid name; returns null if there is none.</summary>
    public string? Problem(string? name) =>
        string.IsNullOrWhiteSpace(name) || name.Length > 100 || name.Any(char.IsControl) || name != name.Trim()
            ? "A backend's name must be 1 to 100 printable characters, without spaces at its ends."
        : name.StartsWith(EndpointPrefix, StringComparison.Ordinal)
            ? $"Names that start with '{EndpointPrefix}' belong to undeclared model endpoints. Choose another name and pass it to client.AtBackend."
        : Concurrency is < 1 or > MaxConcurrency ? $"Backend '{name}': the concurrency must be 1 to 100,000."
        : CallsPerMinute is < 1 or > 10_000_000 ? $"Backend '{name}': the calls per minute must be 1 to 10,000,000."
        : TokensPerMinute is < 1 or > 10_000_000_000 ? $"Backend '{name}': the tokens per minute must be 1 to 10,000,000,000."
        : SlowAfter < TimeSpan.FromMilliseconds(1) || SlowAfter > TimeSpan.FromDays(1)
            ? $"Backend '{name}': the time after which a call is slow must be 1 ms to 1 day."
        : Weights.Values.Any(weight => weight is < 1 or > 1_000) ? $"Backend '{name}': a weight must be 1 to 1,000."
        : null;
}
