using Coordination.Host.Budgets;
using Coordination.Host.CommandLine;
using Coordination.Testing;
using Coordination.Workers;

namespace Coordination.Host.Tests.Budgets;

public sealed class When_a_price_file_is_parsed
{
    private const string Valid = """ "valid": { "input_cost_per_token": 1e-06, "output_cost_per_token": 2e-06 } """;

    internal static string PathOf(string sample) => Path.Combine(ManualBlock.Root, "tests/Coordination.Host.Tests/Budgets", sample);

    [Fact]
    public void LiteLLM_s_cache_prices_tiers_and_longest_output_are_read()
    {
        var prices = Sample("litellm.json").Prices;

        prices["large"]
            .ShouldBe(
                ModelPrice.FromUsd(3, 15, 0.3m) with
                {
                    CacheWritePerMillion = 3_750_000,
                    MaxOutputTokens = 64_000,
                    LongContext = new(200_000, ModelPrice.FromUsd(6, 22.5m, 0.5m) with { CacheWritePerMillion = 7_500_000 }),
                }
            );
        prices["small"].ShouldBe(ModelPrice.FromUsd(0.125m, 1, 0.07m) with { MaxOutputTokens = 8_192 });
        var second = ModelPrice.FromUsd(2, 5) with { LongContext = new(128_000, ModelPrice.FromUsd(3, 9)) };
        prices["ranged"].ShouldBe(ModelPrice.FromUsd(1, 5) with { LongContext = new(32_000, second) });
    }

    [Theory]
    [InlineData("0.01", 10_000_000L)]
    [InlineData("0.03", null)]
    public void LiteLLM_s_one_hour_cache_service_tiers_and_uniform_search_fee_are_read(string largeSearch, long? perThousand)
    {
        var text = $$"""
            { "m": { "input_cost_per_token": 2e-06, "output_cost_per_token": 1e-05, "cache_creation_input_token_cost_above_1hr": 4e-06,
              "input_cost_per_token_priority": 4e-06, "output_cost_per_token_priority": 2e-05, "input_cost_per_token_flex": 1e-06, "output_cost_per_token_flex": 5e-06,
              "search_context_cost_per_query": { "search_context_size_low": 0.01, "search_context_size_medium": 0.01, "search_context_size_high": {{largeSearch}} } } }
            """;

        PriceFile
            .Parse(text, "prices.json")
            .Prices["m"]
            .ShouldBe(
                ModelPrice.FromUsd(2, 10) with
                {
                    HourCacheWritePerMillion = 4_000_000,
                    WebSearchPerThousand = perThousand,
                    Priority = ModelPrice.FromUsd(4, 20),
                    Flex = ModelPrice.FromUsd(1, 5),
                }
            );
    }

    [Fact]
    public void A_zero_is_free_only_where_the_entry_shows_why()
    {
        var file = Sample("litellm.json");

        file.Prices["vectors"].ShouldBe(ModelPrice.FromUsd(0.02m, 0));
        file.Prices.Where(one => one.Value.InputPerMillion == 0).Select(one => one.Key).ShouldBe(["ollama/local", "gateway/tiny:free"]);
        file.PricedZero.ShouldBe(["preview", "half-known"]);
        file.NotPricedByToken.ShouldBe(["sample_spec", "painter", "searcher"]);
    }

    [Fact]
    public void Models_dev_s_cache_prices_tiers_and_longest_output_are_read()
    {
        var file = Sample("models-dev.json");

        file.Prices["openai/gpt-big"]
            .ShouldBe(
                ModelPrice.FromUsd(2.5m, 15, 0.25m) with
                {
                    CacheWritePerMillion = 3_000_000,
                    MaxOutputTokens = 128_000,
                    LongContext = new(272_000, ModelPrice.FromUsd(5, 22.5m, 0.5m) with { CacheWritePerMillion = 7_000_000 }),
                }
            );
        file.Prices["openai/open-differs"].LongContext.ShouldBe(new LongContextPrice(200_000, ModelPrice.FromUsd(1, 2)));
        file.PricedZero.ShouldBe(["gateway/included"]);
        file.NotPricedByToken.ShouldBe(["gateway/unlisted"]);
    }

    [Fact]
    public void A_bare_name_gets_its_maker_s_price_or_the_one_that_all_providers_list()
    {
        var file = Sample("models-dev.json");

        file.Prices.Keys.Where(name => !name.Contains('/')).ShouldBe(["gpt-big", "open-same"]);
        file.Prices["gpt-big"].ShouldBe(file.Prices["openai/gpt-big"]);
        file.Prices["gateway/gpt-big"].ShouldBe(ModelPrice.FromUsd(9, 90));
        file.Prices["open-same"].ShouldBe(ModelPrice.FromUsd(0.2m, 0.6m) with { MaxOutputTokens = 8_192 });
        file.Ambiguous.ShouldBe(["open-differs", "local"]);
    }

    [Theory]
    [InlineData("""{ "input_cost_per_token": -1e-06, "output_cost_per_token": 1e-06 }""", "input_cost_per_token is negative")]
    [InlineData("""{ "input_cost_per_token": 1e-06, "output_cost_per_token": "0,5" }""", "output_cost_per_token is not a number")]
    [InlineData("""{ "input_cost_per_token": "NaN", "output_cost_per_token": 1e-06 }""", "is not a number")]
    [InlineData("""{ "input_cost_per_token": 3, "output_cost_per_token": 15 }""", "more than $1,000,000 per million tokens")]
    [InlineData("""{ "input_cost_per_token": 1e999, "output_cost_per_token": 1e-06 }""", "more than $1,000,000")]
    [InlineData("""{ "input_cost_per_token": 1e-06, "output_cost_per_token": null }""", "it has no output price")]
    [InlineData(
        """{ "input_cost_per_token": 1e-06, "output_cost_per_token": 1e-06, "max_tokens": 1.5 }""",
        "max_tokens is not a number of"
    )]
    [InlineData("""{ "tiered_pricing": [{ "range": 5 }] }""", "range must be an array")]
    [InlineData("""{ "models": { "m": { "cost": 5 } } }""", "cost must be a JSON object")]
    [InlineData("""{ "models": { "m": { "cost": { "input": 1, "output": 2, "tiers": [{ "input": 3 }] } } } }""", "no tier.size")]
    [InlineData("""{ "models": { "a\nb": { "cost": { "input": 1, "output": 2 } } } }""", "printable characters")]
    [InlineData("[]", "it must be a JSON object")]
    [InlineData("""{}, "BAD ": { "input_cost_per_token": 1e-06, "output_cost_per_token": 1e-06 }""", "more than once")]
    public void An_invalid_entry_is_named_with_its_cause_and_the_rest_is_kept(string entry, string cause)
    {
        var file = PriceFile.Parse($$"""{ "bad": {{entry}}, {{Valid}} }""", "file");

        file.Prices.Keys.ShouldBe(["valid"]);
        file.Invalid.ShouldHaveSingleItem().Model.ShouldStartWith("bad");
        file.Invalid[0].Problem.ShouldContain(cause);
    }

    [Fact]
    public void A_tiny_price_is_not_rounded_to_free() =>
        PriceFile
            .Parse("""{ "m": { "input_cost_per_token": 1e-20, "output_cost_per_token": "1e-20", } }""", "file")
            .Prices["m"]
            .ShouldBe(new ModelPrice(1, 1));

    [Theory]
    [InlineData("model,input\nm,3", "standard input is not JSON: line 1")]
    [InlineData("[]", "must be a JSON object in the format of LiteLLM or models.dev")]
    [InlineData("{}", "has no price per token")]
    [InlineData("""{ "m": 3 }""", "'m': it must be a JSON object")]
    [InlineData("""{ "\ud800": {} }""", "unpaired surrogate")]
    public async Task A_file_without_prices_is_refused_before_a_server_is_needed(string text, string cause)
    {
        var typed = await Typed.RunAsync([], ["prices", "import", "-"], text);

        typed.ExitCode.ShouldBe(ExitCode.Usage);
        typed.Error.ShouldContain(cause);
    }

    [Fact]
    public async Task A_huge_file_is_refused_without_being_read()
    {
        var file = Path.GetTempFileName();
        try
        {
            // Reading would stop at the first byte, which is not UTF-8.
            await File.WriteAllBytesAsync(file, [0xC0, 0x20]);
            await using (var stream = File.OpenWrite(file))
                stream.SetLength(33 << 20);

            (await Typed.RunAsync("prices", "import", file)).Error.ShouldContain("larger than the limit of 32 MB");
            (await Typed.RunAsync([], ["prices", "import", "-"], new string(' ', 33 << 20))).Error.ShouldContain("larger than the limit");
        }
        finally
        {
            File.Delete(file);
        }
    }

    private static PriceFile Sample(string name) => PriceFile.Parse(File.ReadAllText(PathOf(name)), name);
}
