using System.Collections.Immutable;
using System.CommandLine;
using System.Globalization;
using Coordination.Host.CommandLine;

namespace Coordination.Host.Backends;

/// <summary>The options of <c>backends set</c>. <see cref="BackendSettings.Problem"/> checks their ranges.</summary>
internal sealed class SettingOptions
{
    public Option<string?> Concurrency { get; } = Of("--concurrency", "N", "The calls in flight in the whole fleet.");

    public Option<string?> CallsPerMinute { get; } = Of("--calls-per-minute", "N", "The calls per minute in the whole fleet.");

    public Option<string?> TokensPerMinute { get; } = Of("--tokens-per-minute", "N", "The tokens per minute in the whole fleet.");

    public Option<string?> SlowAfter { get; } = Of("--slow-after", "DURATION", "A longer call counts as slow, for example 30s.");

    public Option<string[]> Weights { get; } =
        new("--weight") { Description = "A team's weight in the limits; the default is 1. Repeat it for more teams.", HelpName = "TEAM=N" };

    /// <summary>Returns the settings with the given options applied.</summary>
    /// <exception cref="CommandFailure">A value is malformed.</exception>
    public BackendSettings Apply(ParseResult arguments, BackendSettings settings)
    {
        return new BackendSettings
        {
            Concurrency = Read(Concurrency, settings.Concurrency, Int32),
            CallsPerMinute = Read(CallsPerMinute, settings.CallsPerMinute, Int32),
            TokensPerMinute = Read(TokensPerMinute, settings.TokensPerMinute, Int64),
            SlowAfter = Read(SlowAfter, settings.SlowAfter, Duration),
            Weights = (arguments.GetValue(Weights) ?? []).Aggregate(settings.Weights, WithWeight),
        };

        T? Read<T>(Option<string?> option, T? current, Func<string, string, T> parse)
            where T : struct =>
            arguments.GetValue(option) is not { } text ? current
            : IsNone(text) ? null
            : parse(option.Name, text);
    }

    private static ImmutableDictionary<string, int> WithWeight(ImmutableDictionary<string, int> weights, string text) =>
        text.Split('=') switch
        {
            [var all] when IsNone(all) => [],
            [var team, var weight] => IsNone(weight) ? weights.Remove(team) : weights.SetItem(team, Int32("--weight", weight)),
            _ => throw Malformed("--weight", text, "TEAM=N, TEAM=none"),
        };

    private static bool IsNone(string text) => text.Equals("none", StringComparison.OrdinalIgnoreCase);

    private static int Int32(string option, string text) => int.CreateSaturating(Int64(option, text));

    private static long Int64(string option, string text) =>
        Int128.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number)
            ? long.CreateSaturating(number)
            : throw Malformed(option, text, "a whole number without separators");

    private static TimeSpan Duration(string option, string text) =>
        // A bare number could mean seconds or milliseconds.
        text is [.., > '9']
        && QueryValues.Milliseconds(text) is { } milliseconds
            ? TimeSpan.FromMilliseconds(milliseconds)
            : throw Malformed(option, text, "a duration such as 500ms, 30s or 2m");

    private static CommandFailure Malformed(string option, string text, string expected) =>
        new(ExitCode.Usage, $"{option} '{Text.Bounded(text, 64)}' is invalid. Give {expected}, or none.");

    private static Option<string?> Of(string name, string value, string description) =>
        new(name) { Description = description, HelpName = value };
}
