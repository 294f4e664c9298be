using System.Text;
using System.Text.Json;
using Coordination.Contracts;
using Coordination.Contracts.V1;

namespace Coordination.Sagas.Runs;

/// <summary>Compares the outputs of several agents in one of the modes <c>exact</c>, <c>fields</c> and <c>numeric</c>.</summary>
internal static class AnswerComparison
{
    /// <summary>Returns the distinct outputs in their original order. An output is grouped with the first one that it equals.</summary>
    public static IReadOnlyList<JsonElement> Distinct(IEnumerable<JsonElement> answers, AgreementPlan agreement, bool verbatim = false)
    {
        var kinds = new List<JsonElement>();
        foreach (var answer in answers)
        {
            if (!kinds.Any(kind => AreEqual(kind, answer, agreement, verbatim)))
                kinds.Add(answer);
        }
        return kinds;
    }

    public static bool AreEqual(JsonElement a, JsonElement b, AgreementPlan agreement, bool verbatim = false)
    {
        if (agreement.Compare is null or "exact")
            return Canonical(a, verbatim) == Canonical(b, verbatim);
        var tolerance = agreement.Compare == "numeric" ? agreement.Tolerance ?? 0 : (double?)null;
        return agreement.Fields is { Count: > 0 } fields
            ? fields.All(field => Same(BodyReference.Find(a, field), BodyReference.Find(b, field), tolerance, verbatim))
            : Same(a, b, tolerance, verbatim);
    }

    private static bool Same(JsonElement? a, JsonElement? b, double? tolerance, bool verbatim) =>
        a is { } left && b is { } right && Same(left, right, tolerance, verbatim);

    private static bool Same(JsonElement a, JsonElement b, double? tolerance, bool verbatim)
    {
        if (tolerance is null)
            return Canonical(a, verbatim) == Canonical(b, verbatim);
        if (a.ValueKind != b.ValueKind)
            return false;
        return a.ValueKind switch
        {
            JsonValueKind.Number => Math.Abs(a.GetDouble() - b.GetDouble()) <= tolerance,
            JsonValueKind.Array => a.GetArrayLength() == b.GetArrayLength()
                && a.EnumerateArray().Zip(b.EnumerateArray()).All(pair => Same(pair.First, pair.Second, tolerance, verbatim)),
            JsonValueKind.Object => a.EnumerateObject().Count() == b.EnumerateObject().Count()
                && a.EnumerateObject()
                    .All(member => b.TryGetProperty(member.Name, out var other) && Same(member.Value, other, tolerance, verbatim)),
            _ => Canonical(a, verbatim) == Canonical(b, verbatim),
        };
    }

    private static string Canonical(JsonElement value, bool verbatim) =>
        Encoding.UTF8.GetString(verbatim ? CanonicalForms.Verbatim(value) : CanonicalJson.Of(value));
}
