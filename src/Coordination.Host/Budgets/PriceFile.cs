using System.Text.Json;
using Coordination.Host.CommandLine;
using Coordination.Workers;

namespace Coordination.Host.Budgets;

/// <summary>The valid prices of a file by lower-case name, and the entries that it leaves out.</summary>
internal sealed record PriceFile(
    IReadOnlyDictionary<string, ModelPrice> Prices,
    IReadOnlyList<string> NotPricedByToken,
    IReadOnlyList<string> PricedZero,
    IReadOnlyList<string> Ambiguous,
    IReadOnlyList<InvalidPrice> Invalid
)
{
    /// <summary>Every worker keeps the whole list in memory.</summary>
    private const int MaxEntries = 50_000;

    private static readonly JsonDocumentOptions Lenient = new() { AllowTrailingCommas = true, CommentHandling = JsonCommentHandling.Skip };

    /// <summary>Parses a price list in LiteLLM's or models.dev's format. Pure.</summary>
    /// <exception cref="CommandFailure">The text is not a price list at all.</exception>
    public static PriceFile Parse(string text, string file)
    {
        try
        {
            using var document = JsonDocument.Parse(text, Lenient);
            if (document.RootElement.ValueKind != JsonValueKind.Object)
                throw new CommandFailure(ExitCode.Usage, $"{file} must be a JSON object in the format of LiteLLM or models.dev.");
            var entries = document.RootElement.EnumerateObject().SelectMany(EntriesOf).Take(MaxEntries + 1).ToList();
            return entries.Count <= MaxEntries
                ? Of(entries)
                : throw new CommandFailure(ExitCode.Usage, $"{file} has more than {MaxEntries} entries. Import only the models you use.");
        }
        catch (JsonException fault)
        {
            throw new CommandFailure(ExitCode.Usage, JsonFault.In(file, fault));
        }
        catch (InvalidOperationException fault)
        {
            throw new CommandFailure(ExitCode.Usage, $"{file} has a string with an unpaired surrogate (\\ud800 to \\udfff).", inner: fault);
        }
    }

    private static IEnumerable<PriceEntry> EntriesOf(JsonProperty member) =>
        member.Value.Member("models") is { ValueKind: JsonValueKind.Object } models
            ? models.EnumerateObject().Select(model => ModelsDevFormat.Read(member.Name, model.Name, model.Value))
            : [LiteLlmFormat.Read(member.Name, member.Value)];

    private static PriceFile Of(List<PriceEntry> all)
    {
        var entries = all.GroupBy(entry => entry.Name, StringComparer.Ordinal).Select(Merged).ToList();
        var prices = entries
            .Where(entry => entry.Price is not null)
            .ToDictionary(entry => entry.Name, entry => entry.Price!, StringComparer.Ordinal);
        // A gateway's "openai/gpt-4o" must not replace or stand in for the provider's own entry of that name.
        var taken = entries.Select(entry => entry.Name).ToHashSet(StringComparer.Ordinal);
        var ambiguous = new List<string>();
        foreach (
            var listings in entries
                .Where(entry => entry.Model is { } model && !taken.Contains(model))
                .GroupBy(entry => entry.Model!, StringComparer.Ordinal)
        )
        {
            if (ModelsDevFormat.PriceWithoutProvider(listings.Key, [.. listings]) is { } price)
                prices[listings.Key] = price;
            else if (listings.Any(entry => entry.Price is not null))
                ambiguous.Add(listings.Key);
        }
        return new PriceFile(
            prices,
            Skipped(SkipReason.NotPricedByToken),
            Skipped(SkipReason.PricedZero),
            ambiguous,
            [
                .. entries
                    .Where(entry => entry.Problem is not null)
                    .Select(entry => new InvalidPrice(Text.Bounded(entry.Name, 200), entry.Problem!)),
            ]
        );

        List<string> Skipped(SkipReason reason) => [.. entries.Where(entry => entry.Skipped == reason).Select(entry => entry.Name)];
    }

    private static PriceEntry Merged(IEnumerable<PriceEntry> same) =>
        same.DistinctBy(entry => (entry.Price, entry.Skipped, entry.Problem)).ToList() is [var one]
            ? one
            : same.First() with
            {
                Price = null,
                Skipped = null,
                Problem = "it appears more than once, with different prices",
            };
}

/// <summary>An entry of a price file that cannot be imported.</summary>
internal sealed record InvalidPrice(string Model, string Problem);
