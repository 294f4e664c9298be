using Coordination.Gateway.Tests;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Api.Tests;

[Trait("tier", "ci")]
[Trait("tier", "wide")]
public sealed class A_generated_client(ChatApplication desk)
{
    private const string Pydantic = """
        import json, pydantic, typing
        class Line(pydantic.BaseModel):
            sku: str
            parts: list["Line"] | None
        class Added(pydantic.BaseModel):
            type: typing.Literal["added"]
        class Removed(pydantic.BaseModel):
            type: typing.Literal["removed"]
        class Order(pydantic.BaseModel):
            lines: list[Line]
            gift: Line | None
            changes: list[typing.Annotated[Added | Removed, pydantic.Field(discriminator="type")]] = pydantic.Field(default_factory=list)
        print(json.dumps(Order.model_json_schema()))
        """;

    private const string Zod = """
        import { z } from 'zod'
        const Line = z.object({ sku: z.string(), get parts() { return z.array(Line).nullable() } })
        console.log(JSON.stringify(z.toJSONSchema(z.object({ lines: z.array(Line), gift: Line.nullable() }))))
        """;

    private static string Python =>
        Environment.GetEnvironmentVariable("COORDINATION_PYTHON") ?? Path.Combine(ManualBlock.Root, "artifacts/python/bin/python");

    [Fact]
    public async Task Compiles_a_right_call_and_no_wrong_one_for_the_nested_schemas_of_each_language()
    {
        var catalog = desk.App.Services.GetRequiredService<ToolCatalog>();
        Dictionary<string, JsonElement> schemas = new()
        {
            ["python"] = JsonElement.Parse(await RunAsync(Python, "-c", Pydantic)),
            ["zod"] = JsonElement.Parse(await RunAsync(NodeEnvironment.Current, "--input-type=module", "-e", Zod)),
            ["csharp"] = (await catalog.ResolveAsync(catalog.Get("orders"), TestContext.Current.CancellationToken)).Input!.Value,
        };
        var agents = schemas.Select(one => new ResolvedTool(new ServedTool(one.Key, "Orders.", null!), one.Value, one.Value));
        var document = new ApiDocument(desk.App.Services.GetRequiredService<ApiRoutes>().All).Build("/api/v1", agents);
        var folder = Directory.CreateDirectory(Path.Combine(ChatPage.Clients, "node_modules", ".generated")).FullName;
        var (json, types, program) = (Path.Combine(folder, "api.json"), Path.Combine(folder, "api.ts"), Path.Combine(folder, "program.ts"));
        await File.WriteAllTextAsync(json, document.ToJsonString());
        await File.WriteAllTextAsync(
            program,
            "import createClient from 'openapi-fetch'\nimport type { paths } from './api'\nconst client = createClient<paths>()\n"
                + string.Concat(
                    schemas.Keys.Select(name =>
                        $$"""
                            client.POST('/agents/{{name}}/runs', { body: { input: { lines: [{ sku: 'a', parts: [{ sku: 'b', parts: null }] }], gift: null } } })
                            // @ts-expect-error
                            client.POST('/agents/{{name}}/runs', { body: { input: { lines: [{ sku: 'a', parts: [{ sku: 1, parts: null }] }], gift: null } } })

                            """
                    )
                )
        );

        await RunAsync(NodeEnvironment.Current, "node_modules/.bin/openapi-typescript", json, "-o", types);
        await RunAsync(
            NodeEnvironment.Current,
            "node_modules/.bin/tsc",
            "--strict",
            "--noEmit",
            "--target",
            "es2022",
            "--module",
            "preserve",
            program
        );
    }

    [Fact, Trait("req", "CTR-14")]
    public async Task Is_generated_whichever_keyword_holds_a_reference()
    {
        var agents =
            from seed in Enumerable.Range(0, 100)
            select new ResolvedTool(new ServedTool($"a{seed}", "Random.", null!), new RandomSchema(seed).Value, null);
        var document = new ApiDocument(desk.App.Services.GetRequiredService<ApiRoutes>().All).Build("/api/v1", agents);
        var folder = Directory.CreateDirectory(Path.Combine(ChatPage.Clients, "node_modules", ".generated")).FullName;
        var (json, types) = (Path.Combine(folder, "random.json"), Path.Combine(folder, "random.ts"));
        await File.WriteAllTextAsync(json, document.ToJsonString());

        await RunAsync(NodeEnvironment.Current, "node_modules/.bin/openapi-typescript", json, "-o", types);
        await RunAsync(
            NodeEnvironment.Current,
            "node_modules/.bin/tsc",
            "--strict",
            "--noEmit",
            "--target",
            "es2022",
            "--module",
            "preserve",
            types
        );
    }

    private static async Task<string> RunAsync(params string[] command)
    {
        using var child = new Child(["env", "-C", ChatPage.Clients, .. command]);
        (await child.ExitCodeAsync()).ShouldBe(0, child.Output);
        return child.Output;
    }

    internal sealed record Line(string Sku, Line[]? Parts);

    internal sealed record Order(Line[] Lines, Line? Gift);

    internal sealed class Orders : IAgent<Order, Order>
    {
        public static Contracts.AgentContract<Order, Order> Contract { get; } = new("orders");

        public Task<Order> ExecuteAsync(Order input, AgentContext context, CancellationToken cancellationToken) => Task.FromResult(input);
    }
}
