using System.Text.Json;
using Coordination.Contracts;

namespace Coordination.Workers;

/// <summary>How a value is read and how deeply it is validated.</summary>
internal sealed record ReadRules(JsonSerializerOptions Json, bool ValidatesGraph)
{
    public static readonly ReadRules Strict = new(AgentJson.Reading, ValidatesGraph: false);
    public static readonly ReadRules WholeGraph = new(AgentJson.Reading, ValidatesGraph: true);
    public static readonly ReadRules Tolerant = new(AgentJson.Tolerant, ValidatesGraph: false);
    public static readonly ReadRules Results = new(AgentJson.Results, ValidatesGraph: false);

    /// <summary>For a model's answer that an earlier release has judged: a replay must come to the same verdict.</summary>
    public static readonly ReadRules Legacy = new(
        new(AgentJson.Options) { AllowOutOfOrderMetadataProperties = false },
        ValidatesGraph: false
    );

    /// <summary>For a model's answer whose acceptance is recorded.</summary>
    public static readonly ReadRules Accepted = WholeGraph with { IgnoresAnnotations = true };

    public bool IgnoresAnnotations { get; init; }
}

/// <summary>Reads what an agent is given, and writes what it returns, by the rules of <see cref="AgentJson"/>.</summary>
internal static class AgentValue
{
    public static bool TryRead<T>(JsonElement json, string root, out T? value, out PermanentFailure? problem) =>
        TryRead(json, root, ReadRules.Strict, out value, out problem);

    /// <summary>
    /// Reads and validates a value; on failure <paramref name="problem"/> says where and what, without repeating the content. Its text goes into repair
    /// prompts and so into journal keys: rewording it makes a resumed step ask its model again.
    /// </summary>
    public static bool TryRead<T>(JsonElement json, string root, ReadRules rules, out T? value, out PermanentFailure? problem)
    {
        value = default;
        IReadOnlyList<string> faults;
        try
        {
            value = AgentJson.Read<T>(json, rules.Json);
            faults =
                value is null ? [$"{root}: null is not a {typeof(T).Name}."]
                : rules.IgnoresAnnotations ? []
                : rules.ValidatesGraph ? ObjectGraph.Faults(value, root)
                : [.. ObjectGraph.OwnFaults(value, root)];
        }
        catch (JsonException fault)
        {
            var path = root + (fault.Path is { Length: > 1 } p ? p[1..] : "");
            faults = [$"{path}: {JsonErrors.Describe(fault, typeof(T))}"];
        }
        catch (NotSupportedException fault) when (fault.Message.Contains("discriminator", StringComparison.Ordinal))
        {
            faults = [$"{root}: an object lacks the member that says which type it is."];
        }
        catch (Exception refusal) when (rules.ValidatesGraph && refusal is ArgumentException or FormatException or OverflowException)
        {
            // A constructor, a setter or a converter has refused a value. Its message may repeat the content.
            var member = (refusal as ArgumentException)?.ParamName is { } name ? $" for '{name}'" : "";
            faults = [$"{root}: a value{member} is not allowed."];
        }

        problem = faults.Count > 0 ? new PermanentFailure(string.Join(" ", faults), ReasonCode.ContractInvalid) : null;
        return problem is null;
    }

    /// <summary>The step's output; fails when it is larger than <see cref="BodyLimits.Most"/>.</summary>
    public static JsonElement Write<T>(T value)
    {
        byte[] bytes;
        try
        {
            bytes = WholeJson.BytesOf(value, typeof(T));
        }
        catch (Exception error) when (FaultyMember.IsRefusal(error) && FaultyMember.Clause(value, typeof(T)) is { Length: > 0 } clause)
        {
            throw new PermanentFailure(StoredValue.Unwritable("The output", clause), ReasonCode.NonRetryable);
        }

        if (bytes.Length > BodyLimits.Most)
        {
            throw new PermanentFailure(
                $"The output has {bytes.Length:N0} bytes; at most {BodyLimits.Most:N0} are allowed. Store it elsewhere and return a reference.",
                ReasonCode.ContractInvalid
            );
        }

        using var document = JsonDocument.Parse(bytes);
        return document.RootElement.Clone();
    }
}
