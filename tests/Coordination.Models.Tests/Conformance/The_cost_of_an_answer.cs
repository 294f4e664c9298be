using Coordination.Contracts;
using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Models.Tests.Conformance;

[Trait("tier", "wide")]
public sealed class The_cost_of_an_answer(Installation installation) : IClassFixture<Installation>
{
    private static readonly Reply Plain = Reply.Text("It is done.") with { Usage = new(1_000, 100) };
    private static readonly Reply Thought = Plain with { Usage = new(1_000, 8_100) { Reasoning = 8_000 } };
    private static readonly Sdk[] OpenAI = [Sdk.OpenAIChat, Sdk.OpenAIResponses, Sdk.Azure, Sdk.Gateway];

    private static readonly Case[] Cases =
    [
        new("plain", Plain, Sdks.All),
        new("reasoning", Thought, Sdks.All),
        new("truncated", Plain with { Finish = Finish.Truncated }, Sdks.All),
        new("cache reads", Plain with { Usage = new(100_000, 100) { CachedInput = 90_000 } }, [.. OpenAI, Sdk.Anthropic, Sdk.Google]),
        new("cache writes", Plain with { Usage = new(101_000, 100) { CacheCreation = 100_000 } }, [.. OpenAI, Sdk.Anthropic]),
        new(
            "one-hour cache",
            Plain with
            {
                Usage = new(101_000, 100) { CacheCreation = 100_000, HourCacheCreation = 60_000 },
            },
            [Sdk.Anthropic]
        ),
        new("priority", Plain with { ServiceTier = "priority" }, [.. OpenAI, Sdk.Anthropic]),
        new("flex", Plain with { ServiceTier = "flex" }, OpenAI),
        new(
            "searches",
            Plain with
            {
                Items = [new WebSearchItem("a"), new WebSearchItem("b"), .. Plain.Items],
            },
            [Sdk.OpenAIResponses, Sdk.Anthropic]
        ),
        new("grounding", Plain with { Items = [new WebSearchItem("a"), .. Plain.Items] }, [Sdk.Google], IsExact: false),
        new("code", Plain with { Items = [new CodeInterpreterItem("1", "1"), .. Plain.Items] }, [Sdk.OpenAIResponses], IsExact: false),
        new("reasoning apart", Thought with { Report = UsageReport.ReasoningApart }, [Sdk.Gateway]),
        new("cumulative", Plain with { Report = UsageReport.Cumulative }, [Sdk.Gateway]),
        new("zeros", Plain with { Report = UsageReport.Zeros }, [Sdk.Gateway], IsExact: false),
    ];

    public static MatrixTheoryData<Sdk, bool> Clients => new(Sdks.All, Sdks.WholeAndStreamed);

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory, MemberData(nameof(Clients))]
    public async Task Equals_the_provider_s_bill_or_is_marked_as_inexact(Sdk sdk, bool isStreamed)
    {
        foreach (var (name, reply, _, isExact) in Cases.Where(one => one.Sdks.Contains(sdk)))
        {
            foreach (var price in (ModelPrice[])[Sdks.FullPrice, ModelPrice.FromUsd(2, 10)])
            {
                await using var provider = Sdks.InTurn(reply);

                var cost = await installation.CostAsync(provider.Chat(sdk), isStreamed, price);

                Installation.ShouldBeTrue(cost, provider, name);
                provider.Requests.Count.ShouldBe(1, name);
                if (price == Sdks.FullPrice)
                    (cost is { UnknownCalls: 0, EstimatedCalls: 0 }).ShouldBe(isExact, name);
            }
        }
    }

    // https://openrouter.ai/docs/use-cases/usage-accounting, https://docs.perplexity.ai/api-reference/chat-completions-post,
    // https://platform.claude.com/docs/en/build-with-claude/compaction, https://ai.google.dev/api/generate-content#UsageMetadata
    [Theory]
    [InlineData(Sdk.Gateway, "usage", "cost", "0.95", "$0.95")]
    [InlineData(Sdk.Gateway, "usage", "cost", "0.0001", "about $0.003")]
    [InlineData(Sdk.Gateway, "usage", "num_search_queries", "20", "at least $0.003")]
    [InlineData(Sdk.Gateway, "usage", "prompt_tokens_details", """{"cached_tokens":100000}""", "$0.023")]
    [InlineData(Sdk.Anthropic, "usage", "iterations", """[{"type":"compaction"},{"type":"message"}]""", "at least $0.003")]
    [InlineData(Sdk.Anthropic, "usage", "iterations", """[{"type":"compaction","input_tokens":100000,"output_tokens":700}]""", "$0.21")]
    [InlineData(Sdk.Anthropic, "usage", "novel_requests", "1", "at least $0.003")]
    [InlineData(Sdk.Gateway, "usage", "novel_tokens", "1", "at least $0.003")]
    [InlineData(Sdk.Gateway, "usage", "queue_time", "0.2", "$0.003")]
    [InlineData(Sdk.Google, "usageMetadata", "promptTokensDetails", """[{"modality":"AUDIO","tokenCount":900}]""", "at least $0.003")]
    public async Task Follows_what_else_its_usage_reports(Sdk sdk, string usage, string member, string value, string expected)
    {
        await using var provider = Sdks.InTurn(
            Plain with
            {
                Edit = answer => answer[usage]![member] = System.Text.Json.Nodes.JsonNode.Parse(value),
            }
        );

        $"{await installation.CostAsync(provider.Chat(sdk), isStreamed: false, Sdks.FullPrice)}".ShouldBe(expected);
    }

    [Theory]
    [InlineData(Sdk.OpenAIResponses, "output", """{"type":"novel_call","id":"n"}""")]
    [InlineData(Sdk.OpenAIResponses, "output", """{"type":"file_search_call","id":"f","status":"completed","queries":[]}""")]
    [InlineData(Sdk.Anthropic, "content", """{"type":"server_tool_use","id":"s","name":"advisor","input":{},"caller":{"type":"direct"}}""")]
    public async Task Is_partial_after_an_item_without_a_price(Sdk sdk, string items, string item)
    {
        foreach (var isStreamed in Sdks.WholeAndStreamed)
        {
            await using var provider = Sdks.InTurn(
                Plain with
                {
                    Edit = answer => answer[items]!.AsArray().Add(System.Text.Json.Nodes.JsonNode.Parse(item)),
                }
            );

            $"{await installation.CostAsync(provider.Chat(sdk), isStreamed, Sdks.FullPrice)}".ShouldBe("at least $0.003");
        }
    }

    [Fact]
    public async Task Keeps_a_count_that_a_later_event_lowers()
    {
        const string Zeros =
            """{"type":"message_delta","delta":{"stop_reason":"end_turn"},"usage":{"input_tokens":0,"output_tokens":100}}""";
        await using var provider = Sdks.InTurn(Plain with { Rewrite = json => json.Contains("message_delta") ? Zeros : json });

        (await installation.CostAsync(provider.Chat(Sdk.Anthropic), isStreamed: true, Sdks.FullPrice)).Tokens.ShouldBe(1_100);
    }

    [Theory]
    [InlineData(Sdk.OpenAIChat)]
    [InlineData(Sdk.Anthropic)]
    public async Task Is_estimated_with_the_text_in_an_SDK_s_own_options(Sdk sdk)
    {
        await using var provider = Sdks.InTurn(Plain);
        var text = new string('?', 200_000);
        var options = new ChatOptions
        {
            MaxOutputTokens = 10,
            RawRepresentationFactory = _ =>
                sdk == Sdk.Anthropic
                    ? new Anthropic.Models.Messages.MessageCreateParams
                    {
                        Model = "m",
                        MaxTokens = 10,
                        Messages = [],
                        System = text,
                    }
                    : new global::OpenAI.Chat.ChatCompletionOptions
                    {
                        Tools = { global::OpenAI.Chat.ChatTool.CreateFunctionTool("f", text) },
                    },
        };
        var job = installation.Host.Define(async context =>
            (await context.Ask(provider.Chat(sdk), Shop.Prompt, options, Sdks.FullPrice)).Text
        );
        var plan = Plan.Named("strict").Budget(usd: 0.01m, whenUsedUp: BudgetMode.Fail, strict: true).Step("step", "agent", job);

        var run = await installation.Host.EndAsync(await installation.Host.Runs.SubmitAsync(plan, cancellationToken: Ct));

        (run.Reason, provider.Requests.Count).ShouldBe((ReasonCode.BudgetExceeded, 0));
    }

    [Fact]
    public async Task That_a_stream_repeats_reaches_the_agent_once()
    {
        await using var provider = Sdks.InTurn(Plain with { Report = UsageReport.Cumulative });

        var answer = await new TestAgentContext().Model(provider.Chat(Sdk.Gateway)).AskAsync(isStreamed: true);

        answer.Usage.ShouldNotBeNull().InputTokenCount.ShouldBe(1_000);
    }

    [Theory]
    [InlineData(Sdk.Google, UsageReport.Standard)]
    [InlineData(Sdk.Gateway, UsageReport.Zeros)]
    public async Task Stays_within_a_strict_budget(Sdk sdk, UsageReport report)
    {
        await using var provider = Sdks.InTurn(
            Thought with
            {
                Report = report,
                Usage = new(20, 8_100) { Reasoning = 8_000 },
            }
        );
        var job = installation.Host.Define(async context =>
        {
            for (var i = 0; i < 12; i++)
                await context.Ask(provider.Chat(sdk), Shop.Prompt, new ChatOptions { MaxOutputTokens = 8_200 }, Sdks.FullPrice);
            return "";
        });
        var plan = Plan.Named("strict").Budget(usd: 0.25m, whenUsedUp: BudgetMode.Fail, strict: true).Step("step", "agent", job);

        var run = await installation.Host.EndAsync(await installation.Host.Runs.SubmitAsync(plan, cancellationToken: Ct));

        (run.Reason, provider.Requests.Count).ShouldBe((ReasonCode.BudgetExceeded, 3));
    }

    [Theory]
    [InlineData(Sdk.Azure, "a", null, "azure/a")]
    [InlineData(Sdk.Azure, "chat-prod", "b-2026-07-09", "azure/b")]
    [InlineData(Sdk.Google, "c", null, "gemini/c")]
    [InlineData(Sdk.Gateway, "d", null, "mistral/d")]
    [InlineData(Sdk.Anthropic, "e-20260709", null, "e")]
    [InlineData(Sdk.Gateway, "f", null, "openai/f")]
    public async Task Has_the_price_of_the_real_provider_and_of_the_undated_name(
        Sdk sdk,
        string requested,
        string? answering,
        string listed
    )
    {
        await using var provider = Sdks.InTurn(Plain with { Model = answering });
        await using var host = await Embedded.StartAsync();
        var prices = new Dictionary<string, ModelPrice>(StringComparer.Ordinal)
        {
            [listed.Split('/')[^1]] = ModelPrice.FromUsd(0.4m, 2),
            [listed] = Sdks.FullPrice,
        };
        await host.Get<PriceClient>().SetAsync(prices, "ada", Ct);

        var run = await host.EndAsync(
            await host.SubmitAsync(async context => (await context.Ask(provider.Chat(sdk, requested), Shop.Prompt)).Text)
        );

        run.Cost.Own.Usd.ShouldBe(provider.Bill);
    }

    [Theory, Trait("needs", "servers")]
    [InlineData(false)]
    [InlineData(true)]
    public async Task That_is_inexact_stays_marked_in_the_settled_sums(bool onServers)
    {
        await using var provider = Sdks.InTurn(Plain with { ServiceTier = "flex" }, Plain with { ServiceTier = "priority" });
        var database = onServers ? await (await TestServers.Postgres(Ct)).NewInstallationAsync(Ct) : null;
        var broker = onServers ? await (await TestServers.Rabbit(Ct)).NewVirtualHostAsync(Ct) : null;
        await using var host = await Embedded.StartAsync(
            servers: onServers ? c => c.UseRabbitMq(broker!.ToString()).UsePostgres(database!) : null
        );

        foreach (var expected in (string[])["about $0.003", "at least $0.003"])
        {
            var run = await host.SubmitAsync(async context =>
                (await context.Ask(provider.Chat(Sdk.OpenAIChat), Shop.Prompt, price: ModelPrice.FromUsd(2, 10))).Text
            );
            $"{(await host.EndAsync(run)).Cost.Own}".ShouldBe(expected);
        }

        var sums = new Statement(
            $"SELECT 1 FROM {host.Units.Dialect.Table("coord_v1_spend")} WHERE cost_micro_usd = 6000 AND unknown_calls = 1 AND estimated_calls = 1"
        );
        await Eventually.Until(
            async () => (await host.Units.QueryAsync(sums, _ => 1, Ct)).Count == 1,
            Embedded.MaxWait,
            "the settled sums"
        );
    }

    private sealed record Case(string Name, Reply Reply, Sdk[] Sdks, bool IsExact = true);
}
