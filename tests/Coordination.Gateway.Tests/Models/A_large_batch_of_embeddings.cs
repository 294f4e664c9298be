using System.Globalization;
using System.Runtime.InteropServices;
using System.Text.Json;
using Coordination.Contracts;
using Coordination.Gateway.Tests.Tools;
using Coordination.Testing.Providers;

namespace Coordination.Gateway.Tests.Models;

public sealed class A_large_batch_of_embeddings(ModelHosts hosts) : IClassFixture<ModelHosts>
{
    private static readonly AgentContract<Batch, string> Embedder = new("embedder");

    public static MatrixTheoryData<string, string> Encodings => new(Sdk.Names.Select(row => row.Data), ["base64", "float"]);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory, MemberData(nameof(Encodings)), Trait("tier", "wide"), Trait("run", "alone")]
    public async Task Succeeds_at_the_largest_size_that_OpenAI_allows(string sdk, string encoding)
    {
        await using var host = await ModelHost.StartAsync(Sdk.Named(sdk).Models, timeoutSeconds: 180);
        host.Begin(request => VectorsFor(request, dimensions: 3_072));

        (await EmbedAsync(host, new(2_048, encoding))).ShouldBe("2048 in order, 3072 dimensions, 2048 tokens");

        host.Requests.Sum(request => request.UserTexts.Count).ShouldBe(2_048);
    }

    [Theory, MemberData(nameof(Sdk.Names), MemberType = typeof(Sdk))]
    public async Task Pays_for_each_input_once_although_its_step_resumes_in_the_middle(string sdk)
    {
        var calls = 0;
        var host = await hosts.OfAsync(
            Sdk.Named(sdk).Models,
            request => ++calls == 2 ? Reply.Error(ProviderError.RateLimited, TimeSpan.FromMinutes(2)) : VectorsFor(request, dimensions: 2)
        );

        (await EmbedAsync(host, new(300, "float"))).ShouldBe("300 in order, 2 dimensions, 300 tokens");

        host.Requests.Select(request => request.UserTexts[0]).ShouldBe(["0", "139", "139", "278"]);
    }

    [Fact]
    public async Task Reaches_a_program_that_takes_no_parts_in_one_value()
    {
        await using var host = await BareHost.StartAsync(
            async agent =>
            {
                var body = JsonSerializer.Serialize(new { model = "m", input = Enumerable.Range(0, 300).Select(number => $"{number}") });
                var value = await agent.Scope.AskAsync(
                    "model",
                    new
                    {
                        backend = "main",
                        format = "embeddings",
                        body,
                    }
                );
                await agent.ResumeAsync();
                return value.Text("body");
            },
            suspends: true
        );

        var answer = JsonElement.Parse((await host.RunAsync()).Output!);

        answer.Items("data").Select(vector => vector.Count("index")!.Value).ShouldBe(Enumerable.Range(0, 300));
        (answer.Text("model"), answer.At("usage").Count("total_tokens"), host.Provider.Requests.Count).ShouldBe(("m", 300, 3));
    }

    /// <summary>Other batches would make every resumed step pay again.</summary>
    [Theory]
    [InlineData("""{"input":TEXTS}""", 139)]
    [InlineData("""{"input":TEXTS,"encoding_format":"base64"}""", 325)]
    [InlineData("""{"input":TEXTS,"encoding_format":"base64","dimensions":1536}""", 868)]
    [InlineData("""{"input":TEXTS,"dimensions":256}""", null)]
    [InlineData("""{"input":TOKENS}""", null)]
    public void Is_divided_as_it_always_has_been(string body, int? size)
    {
        var numbers = Enumerable.Range(0, 2_048).ToList();
        body = body.Replace("TEXTS", JsonSerializer.Serialize(numbers.Select(number => $"{number}")))
            .Replace("TOKENS", JsonSerializer.Serialize(numbers));

        var batches = EmbeddingBatches.Of(System.Text.Encoding.UTF8.GetBytes(body));

        (batches is null ? (int?)null : JsonElement.Parse(batches[0]).Items("input").Count).ShouldBe(size);
    }

    private static async Task<string> EmbedAsync(ModelHost host, Batch batch)
    {
        var run = await host.Test.Runs.SubmitAsync(Embedder, batch, null, plan => plan.Within(TimeSpan.FromDays(1)), Token);
        var (output, info) = await host.Test.RunToEndAsync(run, Token);
        info.Cost.Own.Tokens.ShouldBe(batch.Inputs);
        return output;
    }

    /// <summary>A vector begins with its input's number. The rest is random, so that it does not compress.</summary>
    private static Reply VectorsFor(ModelRequest request, int dimensions)
    {
        var isBase64 = request.Json["encoding_format"]?.GetValue<string>() == "base64";
        var data = request.UserTexts.Select(
            (text, index) =>
            {
                var vector = Enumerable.Range(0, dimensions).Select(_ => (Random.Shared.NextSingle() - 0.5f) / 10).ToArray();
                vector[0] = int.Parse(text, CultureInfo.InvariantCulture);
                return new { index, embedding = isBase64 ? MemoryMarshal.AsBytes(vector.AsSpan()).ToArray() : (object)vector };
            }
        );
        var usage = new { prompt_tokens = request.UserTexts.Count, total_tokens = request.UserTexts.Count };
        return new() { Rewrite = _ => JsonSerializer.Serialize(new { data, usage }) };
    }

    private sealed record Batch(int Inputs, string Encoding);
}
