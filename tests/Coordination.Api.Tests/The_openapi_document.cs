using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Api.Tests;

public sealed class The_openapi_document(Shop shop)
{
    private static readonly JsonSerializerOptions Indented = new() { WriteIndented = true, Encoder = ToolJson.Options.Encoder };

    [Fact]
    public void Is_the_committed_one()
    {
        var document = new ApiDocument(shop.App.Services.GetRequiredService<ApiRoutes>().All).Build("/api/v1", agents: []);

        SnapshotFile.ShouldMatch(document.ToJsonString(Indented), "../../docs/reference/api-openapi.json");
    }

    [Fact]
    public async Task Has_a_typed_path_for_each_agent_of_the_caller()
    {
        var document = (await shop.As("reader").GetAsync("openapi.json")).ShouldHave(200);

        document["servers/0/url"].ShouldBe("/api/v1");
        document["paths/~1agents~1greeter~1runs/post/requestBody/content/application~1json/schema/properties/input/$ref"]
            .ShouldBe("#/components/schemas/greeter.input");
        document["components/schemas/greeter.input/properties/name/type"].ShouldBe("string");
        document["paths/~1agents~1support~1conversations~1{key}~1turns/post/operationId"].ShouldBe("sendTurn_support");
        document["paths/~1agents~1staff~1runs"].ShouldBeNull();
    }
}
