using System.CommandLine;
using System.Globalization;
using Coordination.Host.CommandLine;
using Coordination.Host.Serving;
using Coordination.Workers;

namespace Coordination.Host.Budgets;

/// <summary><c>prices</c>: the price list that all workers use.</summary>
internal static class PricesCommand
{
    private const int MaxNamed = 100;

    public static Command Build(Terminal terminal) =>
        new("prices", "Import and list the prices of models.") { Import(terminal), List(terminal) };

    private static Command Import(Terminal terminal)
    {
        var file = new Argument<string>("FILE")
        {
            Description = "A price list in the JSON format of LiteLLM or models.dev; - reads standard input.",
        };
        var command = new Command("import", "Add or replace prices from a file. Invalid entries are named and left out.") { file }
            .WithNotes(
                "It reads LiteLLM's model_prices_and_context_window.json and the api.json of models.dev, up to 32 MB and 50,000 entries.",
                "The command downloads nothing, and keeps the prices of other models. A file without a usable price exits with code 2.",
                "An entry for your own model: {\"house-model\":{\"input_cost_per_token\":3e-06,\"output_cost_per_token\":1.5e-05,\"max_output_tokens\":8192}}",
                "From both formats it reads the prices of input, output, cached input, cache writes and long-context tiers, and the longest output.",
                "From LiteLLM's it also reads one-hour cache writes, the tiers _priority and _flex, and web searches if all context sizes cost the same.",
                "It skips entries that are not priced by token, and ignores separate rates for audio, reasoning, batches and requests.",
                "A price of 0 often means unknown, so its entry is skipped. The exceptions are Ollama, LM Studio, names that end in :free or -free,",
                "and the output of embedding and rerank models. To make another model free, set its price in code.",
                "A cache price of 0 counts as absent, so those tokens cost the input price.",
                "A tier inherits the prices that it omits. An inherited cache price keeps its ratio to the input price.",
                "Models from models.dev are stored as provider/model. The bare name is stored too if all providers list the same price, or with the",
                "maker's price: alibaba, anthropic, cohere, deepseek, google, minimax, mistral, moonshotai, openai, perplexity, xai or zai."
            )
            .WithExamples(
                "coordination prices import model_prices_and_context_window.json",
                "coordination prices import - --json < api.json"
            );
        Invocation.Attach(
            command,
            terminal,
            async (invocation, cancellationToken) =>
            {
                var (path, output) = (invocation.Arguments.GetValue(file)!, invocation.Output);
                var name = InputFile.NameOf(path);
                var list = PriceFile.Parse(await InputFile.ReadAsync(path, terminal, FileLimits.Prices, cancellationToken), name);
                if (list.Prices.Count == 0)
                {
                    throw new CommandFailure(
                        ExitCode.Usage,
                        string.Join(
                            '\n',
                            [$"{name} has no price per token in the format of LiteLLM or models.dev.", .. Skipped(list), .. Invalid(list)]
                        ),
                        list.Invalid
                    );
                }
                await using var admin = await AdminClient.OpenAsync(invocation, cancellationToken);
                await admin.BudgetService.ImportPricesAsync(
                    AdminClient.User,
                    Path.GetFileName(name),
                    list.Prices,
                    list.Invalid.Count,
                    cancellationToken
                );
                output.Show(
                    new
                    {
                        imported = list.Prices.Count,
                        list.NotPricedByToken,
                        list.PricedZero,
                        list.Ambiguous,
                        list.Invalid,
                    },
                    _ => output.Lines(string.Join('\n', [$"Imported {list.Prices.Count} price(s).", .. Skipped(list)]))
                );
                foreach (var line in Invalid(list))
                    output.Note(line);
                return ExitCode.Ok;
            }
        );
        return command;
    }

    private static IEnumerable<string> Skipped(PriceFile list)
    {
        if (list.NotPricedByToken.Count > 0)
            yield return $"Skipped {list.NotPricedByToken.Count} not priced by token.";
        if (list.PricedZero.Count > 0)
            yield return $"Skipped {list.PricedZero.Count} with a price of 0, which may mean unknown. --json names them.";
        if (list.Ambiguous.Count > 0)
            yield return $"Stored {list.Ambiguous.Count} model(s) only as provider/model, because the price depends on the provider.";
    }

    private static IEnumerable<string> Invalid(PriceFile list)
    {
        if (list.Invalid.Count > 0)
            yield return $"Skipped {list.Invalid.Count} invalid:";
        foreach (var entry in list.Invalid.Take(MaxNamed))
            yield return $"  '{entry.Model}': {entry.Problem}";
        if (list.Invalid.Count > MaxNamed)
            yield return $"  and {list.Invalid.Count - MaxNamed} more, which --json names";
    }

    private static Command List(Terminal terminal)
    {
        var text = new Argument<string?>("TEXT")
        {
            Description = "Show only models whose name contains this text.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var command = new Command("list", "List prices in US dollars per million tokens.") { text }.WithExamples(
            "coordination prices list",
            "coordination prices list claude --json"
        );
        Invocation.Attach(
            command,
            terminal,
            async (invocation, cancellationToken) =>
            {
                await using var admin = await AdminClient.OpenAsync(invocation, cancellationToken);
                var part = invocation.Arguments.GetValue(text) ?? "";
                var rows = (await admin.Prices.ListAsync(cancellationToken))
                    .Where(one => one.Key.Contains(part, StringComparison.OrdinalIgnoreCase))
                    .OrderBy(one => one.Key, StringComparer.Ordinal)
                    .Select(one => Row(one.Value) with { Model = one.Key })
                    .ToList();
                invocation.Output.Show(
                    rows,
                    _ =>
                    {
                        var table = Output.Table(
                            "model",
                            "input",
                            "output",
                            "cached input",
                            "cache write",
                            "longest output",
                            "long context"
                        );
                        foreach (var row in rows)
                        {
                            table.AddTextRow(
                                row.Model,
                                Usd(row.Input),
                                Usd(row.Output),
                                Usd(row.CachedInput),
                                Usd(row.CacheWrite),
                                $"{row.MaxOutputTokens}",
                                string.Join("; ", Tiers(row))
                            );
                        }
                        invocation.Output.Table(table, rows.Count, int.MaxValue, part.Length == 0 ? "price" : $"price matches '{part}'");
                        if (rows.Count > 0)
                            invocation.Output.Note("Prices are in US dollars per million tokens.");
                    }
                );
                return ExitCode.Ok;
            }
        );
        return command;
    }

    private static PriceRow Row(ModelPrice price) =>
        new()
        {
            Input = Money.Usd(price.InputPerMillion),
            Output = Money.Usd(price.OutputPerMillion),
            CachedInput = Money.Usd(price.CachedInputPerMillion),
            CacheWrite = Money.Usd(price.CacheWritePerMillion),
            HourCacheWrite = Money.Usd(price.HourCacheWritePerMillion),
            WebSearchPerThousand = Money.Usd(price.WebSearchPerThousand),
            Priority = price.Priority is { } priority ? Row(priority) : null,
            Flex = price.Flex is { } flex ? Row(flex) : null,
            MaxOutputTokens = price.MaxOutputTokens,
            LongContext = price.LongContext is { } tier ? Row(tier.Price) with { AboveInputTokens = tier.AboveInputTokens } : null,
        };

    private static IEnumerable<string> Tiers(PriceRow row)
    {
        for (var tier = row.LongContext; tier is not null; tier = tier.LongContext)
            yield return $"above {tier.AboveInputTokens}: {Usd(tier.Input)} input, {Usd(tier.Output)} output";
    }

    // Unlike a cost, a rate such as $0.125 must not be rounded to cents.
    private static string? Usd(decimal? rate) => rate?.ToString("$0.00####", CultureInfo.InvariantCulture);

    /// <summary>A model's price or one of its tiers, in US dollars per million tokens.</summary>
    private sealed record PriceRow
    {
        public string? Model { get; init; }
        public long? AboveInputTokens { get; init; }
        public required decimal Input { get; init; }
        public required decimal Output { get; init; }
        public decimal? CachedInput { get; init; }
        public decimal? CacheWrite { get; init; }
        public decimal? HourCacheWrite { get; init; }
        public decimal? WebSearchPerThousand { get; init; }
        public PriceRow? Priority { get; init; }
        public PriceRow? Flex { get; init; }
        public int? MaxOutputTokens { get; init; }
        public PriceRow? LongContext { get; init; }
    }
}
