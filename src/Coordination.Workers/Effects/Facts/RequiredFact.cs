using System.Text.Json;

namespace Coordination.Workers;

/// <summary>
/// Guards a tool's arguments: one trusted fact of the step must satisfy all conditions. Each condition maps an argument's JSON name, in
/// which a dot selects a nested member, to a JSON pointer into the fact.
/// </summary>
/// <param name="kind">The kind of the fact, as <c>AgentContext.Trust</c> or <see cref="EffectTool.Trusts"/> names it; or <c>caller</c>.</param>
public sealed class RequiredFact(string kind)
{
    /// <summary>The kind of the fact.</summary>
    public string Kind { get; } = kind;

    /// <summary>The arguments that must equal the fact's value, or one of its elements if that is an array.</summary>
    public IDictionary<string, string> Equal { get; } = new Dictionary<string, string>(StringComparer.Ordinal);

    /// <summary>
    /// The arguments that must be a number from zero to the fact's value. Under the defaults 0.7, that value limits the sum of the step's effects for
    /// that fact, and with <see cref="EffectTool.OncePer"/> the sum of that period's.
    /// </summary>
    public IDictionary<string, string> AtMost { get; } = new Dictionary<string, string>(StringComparer.Ordinal);

    /// <summary>Whether <see cref="AtMost"/> limits each call on its own, instead of their sum. Without a limit, whether effects may repeat the elements of a list.</summary>
    public bool PerCall { get; init; }

    /// <summary>What happens to a model's call that matches no fact. A call by the agent's own code always fails with ADMISSION_DENIED.</summary>
    public WithoutFact Otherwise { get; init; }

    internal IEnumerable<string> Arguments => Equal.Keys.Union(AtMost.Keys, StringComparer.Ordinal).Order(StringComparer.Ordinal);

    /// <summary>Identifies the conditions, so that a deployment which changes them has every call judged again.</summary>
    internal string Fingerprint => Digest.Of(JsonSerializer.Serialize(new object[] { Kind, Sorted(Equal), Sorted(AtMost) }));

    /// <summary>Builds the guard that a lock file or a program declares.</summary>
    internal static RequiredFact Of(
        string kind,
        IEnumerable<(string Argument, string Pointer)> equal,
        IEnumerable<(string Argument, string Pointer)> atMost,
        WithoutFact otherwise,
        bool perCall
    )
    {
        var required = new RequiredFact(kind) { Otherwise = otherwise, PerCall = perCall };
        foreach (var (argument, pointer) in equal)
        {
            required.Equal.Add(argument, pointer);
        }

        foreach (var (argument, pointer) in atMost)
        {
            required.AtMost.Add(argument, pointer);
        }

        return required;
    }

    private static SortedDictionary<string, string> Sorted(IDictionary<string, string> conditions) =>
        new(conditions, StringComparer.Ordinal);
}

/// <summary>What happens to a model's call that matches no trusted fact.</summary>
public enum WithoutFact
{
    /// <summary>An operator decides. The run's caller can never answer that question.</summary>
    Ask,

    /// <summary>The model is told which argument matched nothing, and may correct it.</summary>
    Refuse,
}
