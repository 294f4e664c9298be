namespace Coordination.Workers;

/// <summary>Finds a model's price by the names under which programs and price lists keep it. Pure.</summary>
/// <param name="Model">The model's name.</param>
/// <param name="Sellers">The names of the real provider, best first.</param>
/// <param name="Sdk">The SDK's name for the provider.</param>
internal sealed record PriceLookup(string? Model, IReadOnlyList<string> Sellers, string? Sdk)
{
    public string? Undated => Model is null ? null : AnsweringModels.Undated(Model) ?? Model;

    /// <summary>A bare name in a list may have another seller's price, so the real provider's undated entry precedes it.</summary>
    public ModelPrice? In(IReadOnlyDictionary<string, ModelPrice> code, IReadOnlyDictionary<string, ModelPrice>? list)
    {
        if (string.IsNullOrEmpty(Model))
        {
            return null;
        }

        // Google's API accepts a model's resource name.
        var plain = Model.StartsWith("models/", StringComparison.Ordinal) ? Model["models/".Length..] : Model;
        var undated = AnsweringModels.Undated(plain) ?? plain;
        return First(code, [.. Sold(Model), Model])
            ?? First(list, [.. Sold(plain), .. Sold(undated), $"{Sdk}/{Model}", Model])
            ?? First(code, [.. Sold(undated), undated])
            ?? First(list, [plain, $"{Sdk}/{undated}", undated]);
    }

    private IEnumerable<string> Sold(string name) => Sellers.Select(seller => $"{seller}/{name}");

    private static ModelPrice? First(IReadOnlyDictionary<string, ModelPrice>? prices, string[] names) =>
        names.Select(name => prices?.GetValueOrDefault(name)).FirstOrDefault(price => price is not null);
}
