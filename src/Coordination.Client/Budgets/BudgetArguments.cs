namespace Coordination.Client;

/// <summary>Validates what programs and people pass for budgets and prices.</summary>
internal static class BudgetArguments
{
    public static (long? Usd, long? Tokens) Amounts(decimal? usd, long? tokens) =>
        usd is null && tokens is null
            ? throw new ArgumentException("A budget needs an amount in US dollars, in tokens, or both.", nameof(usd))
        : usd is < 0.000001m or > 1_000_000_000m
            ? throw new ArgumentOutOfRangeException(nameof(usd), usd, "An amount must be from $0.000001 to $1,000,000,000.")
        : tokens is < 1 or > 1_000_000_000_000_000
            ? throw new ArgumentOutOfRangeException(nameof(tokens), tokens, "An amount must be from 1 to 1,000,000,000,000,000 tokens.")
        : (usd is { } money ? Money.Micro(money) : null, tokens);

    public static string Person(string by) =>
        string.IsNullOrWhiteSpace(by) || by.Length > 200 || by.Any(char.IsControl)
            ? throw new ArgumentException("The name of the person must be 1 to 200 printable characters.", nameof(by))
            : by;

    /// <summary>Returns the model's name as the price list stores it.</summary>
    public static string PricedModel(string model, ModelPrice price) =>
        string.IsNullOrWhiteSpace(model) || model.Length > 200 || model.Any(char.IsControl)
            ? throw new ArgumentException("A model's name must be 1 to 200 printable characters.", nameof(model))
        : (price is null ? "it has no price" : price.Problem) is { } problem
            ? throw new ArgumentException($"Model '{model}': {problem}.", nameof(price))
        : model.Trim().ToLowerInvariant();
}
