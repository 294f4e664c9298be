using System.Globalization;
using System.Text.Json;
using Coordination.Contracts.V1;

namespace Coordination.Contracts;

/// <summary>Collects the validation errors of a message. Each method checks one kind of rule.</summary>
/// <param name="closedLists">Whether unknown values of enumerations are errors. They are not if the sender is newer than this build.</param>
internal sealed class Findings(bool closedLists)
{
    private readonly List<Problem> _problems = [];

    public IReadOnlyList<Problem> Problems => _problems;

    public void Fault(string path, string rule)
    {
        if (_problems.Count < BodyCheck.MaxProblems)
        {
            _problems.Add(
                new Problem
                {
                    Code = ReasonCode.ContractInvalid,
                    Path = path,
                    Message = $"{path} {rule}.",
                }
            );
        }
    }

    public void Id(string path, Guid value)
    {
        if (value == Guid.Empty)
        {
            Fault(path, "must not be all zeros");
        }
    }

    public void Range(string path, long value, long min, long max)
    {
        if (value < min || value > max)
        {
            Fault(path, string.Format(CultureInfo.InvariantCulture, "is {0} and must be {1} to {2}", value, min, max));
        }
    }

    public void Text(string path, string value, int max)
    {
        if (value.Length > max || string.IsNullOrWhiteSpace(value))
        {
            Fault(path, $"must have 1 to {max} characters and not be blank");
        }
    }

    public void VisibleText(string path, string value, int max)
    {
        if (!WireFormat.IsVisibleText(value, max))
        {
            Fault(path, $"must be 1 to {max} printable ASCII characters");
        }
    }

    public void Name(string path, string value)
    {
        if (!WireFormat.IsName(value))
        {
            Fault(path, "must be 1 to 64 characters from a-z, 0-9 and '-'");
        }
    }

    public void StepId(string path, string value)
    {
        if (!WireFormat.IsStepId(value))
        {
            Fault(path, "must be 1 to 64 characters from a-z, 0-9, '-' and '_'");
        }
    }

    public void QuestionId(string path, string value) => VisibleText(path, value, Bounds.QuestionIdLength);

    public void ContractId(string path, string value)
    {
        if (!WireFormat.IsContractId(value))
        {
            Fault(path, "must be a contract id such as refund.v1");
        }
    }

    public void EventType(string path, string value)
    {
        if (!EventTypes.IsValid(value))
        {
            Fault(path, "must be a message type such as Claims.Contracts:ClaimFinished");
        }
    }

    public void Reason(string path, string value)
    {
        if (closedLists && !ReasonCode.All.Contains(value))
        {
            Fault(path, "must be one of the reason codes");
        }
        else if (value.Length is 0 or > 64)
        {
            Fault(path, "must have 1 to 64 characters");
        }
    }

    /// <summary>Checks the problems of a refusal. Its reason must be the code of the first problem.</summary>
    public void Refusal(string reason, IReadOnlyList<Problem> problems)
    {
        Reason("reason", reason);
        Count("problems", problems.Count, 1, Bounds.Problems);
        for (var i = 0; i < problems.Count; i++)
        {
            Reason($"problems[{i}].code", problems[i].Code);
            Text($"problems[{i}].path", problems[i].Path, Bounds.ProblemPathLength);
            Text($"problems[{i}].message", problems[i].Message, Bounds.ProblemMessageLength);
        }

        if (problems.Count > 0 && !string.Equals(problems[0].Code, reason, StringComparison.Ordinal))
        {
            Fault("reason", "must be the code of the first problem");
        }
    }

    /// <summary>Checks the outcome of a ballot.</summary>
    public void Outcome(string path, string value)
    {
        if (value is { Length: 0 or > 64 } || (closedLists && value != BallotOutcomes.Decided && !ReasonCode.All.Contains(value)))
        {
            Fault(path, "must be DECIDED or a reason code");
        }
    }

    public void Class(string path, string value)
    {
        if (closedLists && !FailureClass.All.Contains(value))
        {
            Fault(path, $"must be one of {string.Join(", ", FailureClass.All)}");
        }
        else if (value.Length is 0 or > 64)
        {
            Fault(path, "must have 1 to 64 characters");
        }
    }

    private static readonly string[] EffectClasses = ["irreversible", "pure", "idempotent", "keyed", "probed"];

    /// <summary>Checks the priority of a run.</summary>
    public void Priority(string path, string? value)
    {
        if (closedLists && value is not (null or "low" or "normal" or "high"))
        {
            Fault(path, "must be low, normal or high");
        }
    }

    /// <summary>Checks an effect class, which determines how an effect with an unknown outcome is recovered.</summary>
    public void EffectClass(string path, string value)
    {
        if (closedLists && !EffectClasses.Contains(value, StringComparer.Ordinal))
        {
            Fault(path, $"must be one of {string.Join(", ", EffectClasses)}");
        }
        else if (value.Length is 0 or > 64)
        {
            Fault(path, "must have 1 to 64 characters");
        }
    }

    public void Object(string path, JsonElement value)
    {
        if (value.ValueKind != JsonValueKind.Object)
        {
            Fault(path, "must be a JSON object");
        }
    }

    /// <summary>Accepts any JSON, including null. Only a member that was never set is an error.</summary>
    public void AnyJson(string path, JsonElement value)
    {
        if (value.ValueKind == JsonValueKind.Undefined)
        {
            Fault(path, "is missing");
        }
    }

    public void Count(string path, int count, int min, int max)
    {
        if (count < min || count > max)
        {
            Fault(path, $"has {count} entries and must have {min} to {max}");
        }
    }

    /// <summary>Checks the list of items that are missing from an output.</summary>
    public void Missing(string path, IReadOnlyList<string>? missing, int most)
    {
        if (missing is null)
        {
            return;
        }

        Count(path, missing.Count, 1, most);
        for (var i = 0; i < missing.Count && i < most; i++)
        {
            Text($"{path}[{i}]", missing[i], Bounds.MissingLength);
        }
    }

    /// <summary>Checks a list of unique step ids.</summary>
    public void StepIds(string path, IReadOnlyList<string> ids)
    {
        Count(path, ids.Count, 0, Bounds.Steps);
        var seen = new HashSet<string>(StringComparer.Ordinal);
        for (var i = 0; i < ids.Count; i++)
        {
            StepId($"{path}[{i}]", ids[i]);
            if (!seen.Add(ids[i]))
            {
                Fault($"{path}[{i}]", "is already in the list");
            }
        }
    }

    /// <summary>Checks that no step is in both lists.</summary>
    public void Apart(string path, IReadOnlyList<string> ids, string otherPath, IReadOnlyList<string> others)
    {
        var other = new HashSet<string>(others, StringComparer.Ordinal);
        for (var i = 0; i < ids.Count; i++)
        {
            if (other.Contains(ids[i]))
            {
                Fault($"{path}[{i}]", $"is also in {otherPath}");
            }
        }
    }

    public void Outputs(string path, IReadOnlyDictionary<string, JsonElement> outputs)
    {
        Count(path, outputs.Count, 0, Bounds.Steps);
        foreach (var output in outputs)
        {
            StepId($"{path}.{output.Key}", output.Key);
            AnyJson($"{path}.{output.Key}", output.Value);
        }
    }
}
