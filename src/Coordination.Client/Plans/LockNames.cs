using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Coordination.Contracts.V1;

namespace Coordination.Client;

/// <summary>The rules for the names of locks and shared records, and for the templates from which a step's names are built.</summary>
internal static partial class LockNames
{
    /// <summary>The locks and records of one step or run.</summary>
    public const int Most = 8;
    public const int MaxLength = 200;

    /// <summary>The bytes of JSON of one record, and of all records of one step together.</summary>
    public const int MaxRecordBytes = 32 * 1024;

    public static bool AreUsed(RunPlan plan) => plan.Locks is { Count: > 0 } || plan.Steps.Any(AreUsed);

    public static bool AreUsed(PlanStep step) => step.Locks is { Count: > 0 } || step.Records is { Count: > 0 };

    /// <summary>Returns what is wrong with a name, or null.</summary>
    public static string? Fault(string? name) =>
        string.IsNullOrWhiteSpace(name) ? "the name is empty: name what it protects, for example account/17"
        : name.Length > MaxLength
            ? $"{Quoted(name)} has {name.Length} characters; at most {MaxLength} are allowed: use an id or a hash instead"
        : !IsPrintable(name) ? $"{Quoted(name)} has a control character or an unpaired surrogate: remove it"
        : name.AsSpan().Trim().Length < name.Length
            ? $"{Quoted(name)} begins or ends with white space, which would make it another name: remove it"
        : null;

    /// <summary>Returns what is wrong with a template, or null.</summary>
    public static string? TemplateFault(string? template) =>
        Fault(template)
        ?? (
            Placeholder().Replace(template!, "").AsSpan().ContainsAny('{', '}')
                ? $"{Quoted(template!)} has a brace outside a placeholder: write {{/id}} for the input member 'id'"
                : Pointers(template!).Select(JsonPointer.Fault).FirstOrDefault(fault => fault is not null)
        );

    public static IEnumerable<string> Pointers(string template) =>
        Placeholder().Matches(template).Select(match => match.Groups["pointer"].Value);

    /// <summary>Fills in a valid template. Values are not escaped, so that a template and a literal give the same name for the same thing.</summary>
    public static (string? Name, string? Fault) Resolve(string template, JsonElement? input)
    {
        string? fault = null;
        var name = Placeholder()
            .Replace(
                template,
                match =>
                {
                    var pointer = match.Groups["pointer"].Value;
                    var value = input is { } given ? BodyReference.Find(given, pointer) : null;
                    var text = value is { } found ? TextOf(found) : null;
                    if (string.IsNullOrWhiteSpace(text))
                    {
                        fault ??= value is null
                            ? $"the input has nothing at '{pointer}' for {Quoted(template)}: {Remedy(pointer, input)}"
                            : $"the input at '{pointer}' cannot fill {Quoted(template)}: it must be a number or a string that is not empty";
                    }

                    return text ?? "";
                }
            );
        return (fault ?? Fault(name)) is { } problem ? (null, problem) : (name, null);
    }

    /// <summary>Completes "The step waits for".</summary>
    public static string Describe(IReadOnlyCollection<string> names) =>
        $"{(names.Count == 1 ? "lock" : "locks")} {string.Join(", ", names)}";

    public static string Quoted(string name) => $"'{Text.Bounded(name, 80)}'";

    // A C# property Id becomes the member id.
    private static string Remedy(string pointer, JsonElement? input) =>
        JsonNamingPolicy.CamelCase.ConvertName(pointer[1..]) is var camel
        && input is { } given
        && BodyReference.Find(given, $"/{camel}") is not null
            ? $"write {{/{camel}}}, as in the input's JSON"
            : "add the member to input or inputFrom";

    /// <summary>Returns what a value contributes to a name, or null if it cannot. 17, 17.0 and "17" are the same account.</summary>
    public static string? TextOf(JsonElement value) =>
        value.ValueKind switch
        {
            JsonValueKind.String => value.GetString(),
            JsonValueKind.Number when value.TryGetDecimal(out var number) => number.ToString(
                "0.############################",
                CultureInfo.InvariantCulture
            ),
            JsonValueKind.Number => value.GetRawText(),
            _ => null,
        };

    private static bool IsPrintable(ReadOnlySpan<char> text)
    {
        while (!text.IsEmpty)
        {
            if (Rune.DecodeFromUtf16(text, out var rune, out var length) != OperationStatus.Done || Rune.IsControl(rune))
            {
                return false;
            }

            text = text[length..];
        }

        return true;
    }

    [GeneratedRegex(@"\{(?<pointer>/[^{}]*)\}", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1_000)]
    private static partial Regex Placeholder();
}
