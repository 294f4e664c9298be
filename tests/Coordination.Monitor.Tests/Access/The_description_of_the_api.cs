// The document's descriptions come from the documentation files, which only a Release build makes.
#if !DEBUG
using System.Text.Json;
using System.Text.Json.Nodes;
using Coordination.Monitor.Tests.Acting;
using Coordination.Testing;

namespace Coordination.Monitor.Tests.Access;

/// <summary>The OpenAPI document is committed. After it changes, <c>npm run types</c> generates the page's types from it.</summary>
[Trait("tier", "check")]
public sealed class The_description_of_the_api
{
    private static readonly JsonSerializerOptions Laid = new() { WriteIndented = true };

    [Fact]
    public async Task It_is_the_one_that_was_read()
    {
        var document = await DocumentAsync();
        // ASP.NET Core sorts the schemas in the current culture.
        var schemas = document["components"]!["schemas"]!.AsObject();
        var sorted = schemas.OrderBy(schema => schema.Key, StringComparer.Ordinal).ToList();
        schemas.Clear();
        sorted.ForEach(schemas.Add);
        SnapshotFile.ShouldMatch(document.ToJsonString(Laid), "../../../docs/reference/monitor-openapi.json");
    }

    private static async Task<JsonNode> DocumentAsync()
    {
        await using var host = await ActingHost.StartAsync();
        using var ann = host.As("ann", "viewer");
        var text = await ann.GetStringAsync(
            new Uri("openapi/coordination-v1.json", UriKind.Relative),
            TestContext.Current.CancellationToken
        );
        return JsonNode.Parse(text)!;
    }
}
#endif
