using System.Text.Json;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>
/// The forms in which a value may have been hashed. The first is <see cref="CanonicalJson"/>. The last keeps text verbatim, as releases up to 0.3 did
/// in a process without ICU. Most values have only one form. Code that checks a stored or received hash must accept all forms.
/// </summary>
internal static class CanonicalForms
{
    public static byte[][] Of(JsonElement value)
    {
        var differs = false;
        var canonical = CanonicalJson.WithText(
            value,
            text =>
            {
                var normal = Nfc.Of(text);
                differs |= normal != text;
                return normal;
            }
        );
        return differs ? [canonical, Verbatim(value)] : [canonical];
    }

    /// <summary>The canonical form of the value with each of its texts changed.</summary>
    public static byte[] Rewritten(JsonElement value, Func<string, string> change) =>
        CanonicalJson.WithText(value, text => Nfc.Of(change(text)));

    public static byte[] Verbatim(JsonElement value) => CanonicalJson.WithText(value, text => text);

    /// <summary>The hexadecimal SHA-256 of each form.</summary>
    public static string[] Hashes(JsonElement value) => Array.ConvertAll(Of(value), Sha256.Hex);

    /// <summary>The <see cref="QuestionHash"/> of each form.</summary>
    public static string[] QuestionHashes(RequestVote request) => Hashes(QuestionHash.Covered(request));
}
