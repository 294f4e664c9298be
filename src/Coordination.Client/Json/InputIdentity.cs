using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Coordination.Contracts;

namespace Coordination.Client;

/// <summary>Recognizes a repeated input although a deployment has added optional members to its type, or another language has written it. Pure.</summary>
internal static partial class InputIdentity
{
    private const int MaxForms = 16;
    private const int GuidLength = 36;

    /// <summary>A longer value is taken to be set by the caller, so that a large input is not read back for each of its members.</summary>
    private const int MaxDefaultLength = 200;

    /// <summary>
    /// Returns hashes of an input. The first is the <see cref="Of">identity</see> of its JSON without unset members.
    /// The others are those of the JSON text as this type and its predecessors write it.
    /// </summary>
    public static string[] HashesOf(object? value, Type type)
    {
        var (whole, brief) = (WholeJson.Of(value, type), ContractInput.Of(value, type));
        var shortest = WithoutUnset(brief, whole, type).LastOrDefault(brief);
        IEnumerable<JsonElement> forms = [whole, shortest, .. EarlierForms(whole, type)];
        return [Of(shortest), .. forms.Select(form => HashOf(form.GetRawText()))];
    }

    /// <summary>
    /// Returns a hash that ignores the order of members, null members, and the spelling of numbers, times and GUIDs. It uses no schema, so the same JSON has
    /// the same identity for every sender and after every deployment. Run ids are derived from it, so its formula never changes.
    /// </summary>
    public static string Of(JsonElement json) => Sha256.Hex(CanonicalJson.WithText(json, Respelled, omitsNullMembers: true));

    public static string HashOf(string text) => Sha256.Hex(Encoding.UTF8.GetBytes(text));

    /// <summary>Returns the JSON that the type wrote before its last unset member was added, then before the last two were, and so on.</summary>
    public static IEnumerable<JsonElement> EarlierForms(JsonElement whole, Type type) => WithoutUnset(whole, whole, type).Take(MaxForms);

    /// <summary>Removes one unset member after the other, from the last to the first. A member is unset if the type reads the same value without it.</summary>
    private static IEnumerable<JsonElement> WithoutUnset(JsonElement json, JsonElement whole, Type type)
    {
        var optional = AgentJson
            .Options.GetTypeInfo(type)
            .Properties.Where(member => !member.IsRequired)
            .Select(member => member.Name)
            .ToHashSet(StringComparer.Ordinal);
        if (json.ValueKind != JsonValueKind.Object || optional.Count == 0)
        {
            yield break;
        }

        var members = json.EnumerateObject().Select(member => (member.Name, Text: member.ToString())).ToList();
        foreach (
            var member in members
                .FindAll(one => optional.Contains(one.Name) && one.Text.Length <= MaxDefaultLength)
                .AsEnumerable()
                .Reverse()
        )
        {
            var rest = members.FindAll(other => other.Name != member.Name);
            var shorter = JsonElement.Parse($"{{{string.Join(',', rest.Select(one => one.Text))}}}");
            if (ContractInput.IsReadAs(shorter, whole, type))
            {
                members = rest;
                yield return shorter;
            }
        }
    }

    /// <summary>Returns a GUID or an ISO 8601 time in one spelling, and any other text unchanged.</summary>
    private static string Respelled(string text)
    {
        if (text.Length == GuidLength && Guid.TryParseExact(text, "D", out var id))
        {
            return $"{id}";
        }

        return Time().Match(text) is { Success: true, Groups: var parts }
            ? parts["seconds"].Value
                + parts["fraction"].Value.TrimEnd('0').TrimEnd('.')
                + parts["offset"].Value.Replace("+00:00", "Z", StringComparison.Ordinal)
            : text;
    }

    [GeneratedRegex(
        @"\A(?<seconds>\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)(?<fraction>\.\d{1,9})?(?<offset>Z|[+-]\d\d:\d\d)?\z",
        RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: Timeout.Infinite
    )]
    private static partial Regex Time();
}
