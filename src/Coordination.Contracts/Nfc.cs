using System.Collections;
using System.Text;

namespace Coordination.Contracts;

/// <summary>
/// Normalization Form C (Unicode Standard Annex 15) in linear time. The runtime's own does nothing without ICU, and depends on the version of ICU
/// otherwise. Noncharacters, lone surrogates and characters that are newer than <see cref="NfcTable"/> stay unchanged.
/// </summary>
internal static class Nfc
{
    private const char FirstMark = '\u0300';

    // A Hangul syllable is computed from its leading consonant, its vowel and an optional trailing consonant.
    private const int FirstSyllable = 0xAC00;
    private const int FirstLead = 0x1100;
    private const int FirstVowel = 0x1161;
    private const int NoTrail = 0x11A7;
    private const int Leads = 19;
    private const int Vowels = 21;
    private const int Trails = 28;

    private static readonly Lazy<Lookups> Data = new(() => new Lookups());

    public static string Of(string text)
    {
        foreach (var unit in text)
        {
            if (unit >= FirstMark && Data.Value.MayChange[unit])
                return Compose(OrderMarks(Decompose(text)));
        }

        return text;
    }

    /// <summary>Keeps Hangul syllables whole, because they would compose again.</summary>
    private static List<int> Decompose(string text)
    {
        var codes = new List<int>(text.Length);
        for (var i = 0; i < text.Length; i++)
            Add(char.IsSurrogatePair(text, i) ? char.ConvertToUtf32(text, i++) : text[i]);
        return codes;

        void Add(int code)
        {
            if (!Data.Value.Parts.TryGetValue(code, out var parts))
            {
                codes.Add(code);
                return;
            }

            foreach (var part in parts)
                Add(part);
        }
    }

    private static List<int> OrderMarks(List<int> codes)
    {
        for (var next = 0; next < codes.Count; next++)
        {
            var start = next;
            while (next < codes.Count && ClassOf(codes[next]) != 0)
                next++;
            if (next - start < 2)
                continue;
            // Grouping is stable and linear, and there are few classes to sort.
            foreach (
                var mark in codes.GetRange(start, next - start).GroupBy(ClassOf).OrderBy(marks => marks.Key).SelectMany(marks => marks)
            )
                codes[start++] = mark;
        }

        return codes;
    }

    private static string Compose(List<int> codes)
    {
        var composed = new List<int>(codes.Count);
        var (starter, previousClass) = (-1, 0);
        foreach (var code in codes)
        {
            var ownClass = ClassOf(code);
            var reachesStarter = starter >= 0 && (previousClass == 0 || previousClass < ownClass);
            if (reachesStarter && CompositeOf(composed[starter], code) is { } composite)
            {
                composed[starter] = composite;
                continue;
            }

            (starter, previousClass) = (ownClass == 0 ? composed.Count : starter, ownClass);
            composed.Add(code);
        }

        return composed
            .Aggregate(
                new StringBuilder(),
                (text, code) => code <= char.MaxValue ? text.Append((char)code) : text.Append(char.ConvertFromUtf32(code))
            )
            .ToString();
    }

    private static int? CompositeOf(int first, int second)
    {
        var (lead, vowel, syllable, trail) = (first - FirstLead, second - FirstVowel, first - FirstSyllable, second - NoTrail);
        if (lead is >= 0 and < Leads && vowel is >= 0 and < Vowels)
            return FirstSyllable + (lead * Vowels + vowel) * Trails;
        if (syllable is >= 0 and < Leads * Vowels * Trails && syllable % Trails == 0 && trail is > 0 and < Trails)
            return first + trail;
        return Data.Value.Composites.TryGetValue((first, second), out var composite) ? composite : null;
    }

    private static int ClassOf(int code) => Data.Value.Classes.TryGetValue(code, out var found) ? found : 0;

    private sealed class Lookups
    {
        public Lookups()
        {
            var (composites, excluded) = (Rows(NfcTable.Composites), Rows(NfcTable.Excluded));
            Classes = Rows(NfcTable.Classes)
                .SelectMany(row => Enumerable.Range(row[0], row[1]), (row, code) => (Code: code, Class: row[2]))
                .ToDictionary(mark => mark.Code, mark => mark.Class);
            Parts = composites.Concat(excluded).ToDictionary(row => row[0], row => row.Skip(1).ToArray());
            Composites = composites.ToDictionary(row => (row[1], row[2]), row => row[0]);
            var seconds = composites.Select(row => row[2]).Concat(Enumerable.Range(FirstVowel, NoTrail + Trails - FirstVowel));
            foreach (var code in Classes.Keys.Concat(seconds).Concat(excluded.Select(row => row[0])))
                MayChange[char.ConvertFromUtf32(code)[0]] = true;
        }

        public Dictionary<int, int> Classes { get; }
        public Dictionary<int, int[]> Parts { get; }
        public Dictionary<(int, int), int> Composites { get; }

        /// <summary>Text without any of these UTF-16 code units is already in NFC.</summary>
        public BitArray MayChange { get; } = new(char.MaxValue + 1);

        private static int[][] Rows(string table) =>
            [
                .. table
                    .Split([' ', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries)
                    .Select(row => Array.ConvertAll(row.Split(','), number => Convert.ToInt32(number, 16))),
            ];
    }
}
