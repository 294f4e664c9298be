using System.ComponentModel;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using Coordination.Workers;
using Microsoft.AspNetCore.WebUtilities;

namespace Coordination.Api;

/// <summary>Builds one OpenAPI 3.1 document. ASP.NET Core's generator would follow the application's JSON settings, and knows no agent's schemas.</summary>
internal sealed class ApiDocument(IReadOnlyList<ApiRoute> routes)
{
    private const string Components = "#/components/schemas/";

    private static readonly Dictionary<string, (string In, string Type, string Description)> Parameters = new(StringComparer.Ordinal)
    {
        ["name"] = ("path", "string", "The name of the agent, or of the shown value."),
        ["id"] = ("path", "string", "The run's id."),
        ["key"] = ("path", "string", $"A conversation's key of 1 to {ToolConversations.MaxKeyLength} characters, or a schedule's."),
        ["wait"] = ("query", "integer", "Seconds to wait for the end, or for a question or a ballot that the caller may answer: 0 to 25."),
        ["before"] = ("query", "integer", "Returns only turns with a lower number."),
        ["limit"] = ("query", "integer", $"1 to {ConversationRoutes.MaxPage}. Default: {ConversationRoutes.DefaultPage}."),
        ["agent"] = ("query", "string", "Returns only the runs of this agent."),
        ["status"] = ("query", "string", "Returns only the runs with this status."),
        ["schedule"] = ("query", "string", "Returns the runs of the agent's schedule with this key. It needs the role operator."),
        ["cursor"] = ("query", "string", "The member next of the previous page."),
        ["after"] = ("query", "string", "The cursor of the last event that the caller has."),
        ["Last-Event-ID"] = ("header", "string", "As the parameter after, which it overrides."),
        [Caller.KeyHeader] = (
            "header",
            "string",
            "Makes the request safe to repeat: 1 to 200 characters, bare or quoted. Without the defaults 0.6, only a new run uses it."
        ),
        [Caller.TenantHeader] = ("header", "string", "Chooses one of the caller's tenants."),
    };

    private readonly JsonObject paths = [];
    private readonly JsonObject schemas = [];

    /// <summary>Describes the routes, and adds a path with the types of each given agent.</summary>
    public JsonObject Build(string server, IEnumerable<ResolvedTool> agents)
    {
        foreach (var route in routes)
            Add(route, SchemaOrNull(route.Request), SchemaOrNull(route.IsStream ? typeof(FeedEvent) : route.Response));
        foreach (var agent in agents)
            AddTyped(agent);
        return new JsonObject
        {
            ["openapi"] = "3.1.1",
            ["info"] = Node(new { title = "Coordination", version = "v1" }),
            ["servers"] = Node(new[] { new { url = server.Length == 0 ? "/" : server } }),
            ["security"] = Node(new[] { new { bearer = Array.Empty<string>() } }),
            ["paths"] = paths,
            ["components"] = new JsonObject
            {
                ["securitySchemes"] = Node(new { bearer = new { type = "http", scheme = "bearer" } }),
                ["parameters"] = new JsonObject(Parameters.Select(one => KeyValuePair.Create(one.Key, Parameter(one.Key)))),
                ["responses"] = new JsonObject { ["Refusal"] = Refusal() },
                ["schemas"] = schemas,
            },
        };
    }

    private void AddTyped(ResolvedTool agent)
    {
        var (name, isTurn) = (agent.Tool.Name, agent.Tool.IsConversation);
        var route = routes.Single(one => one.Request == (isTurn ? typeof(ApiTurnRequest) : typeof(ApiRunRequest)));
        var typed = route with
        {
            Path = route.Path.Replace("{name}", name, StringComparison.Ordinal),
            Id = $"{route.Id}_{name}",
            Summary = agent.Tool.Description,
        };
        Add(
            typed,
            With(route.Request!, "input", $"{name}.input", agent.Input),
            With(route.Response!, isTurn ? "reply" : "output", $"{name}.output", agent.Output)
        );
    }

    /// <summary>Copies a type's schema, and gives one member the schema of an agent.</summary>
    private JsonObject With(Type type, string member, string component, JsonElement? schema)
    {
        foreach (var (name, part) in SchemaComponents.Of(schema ?? default, component, Components))
            schemas[name] = part;
        var copy = ObjectSchema(type);
        copy["properties"]![member] = Reference(Components + component);
        return copy;
    }

    private void Add(ApiRoute route, JsonNode? request, JsonNode? response)
    {
        var inPath = route.Path.Split('/').Where(segment => segment.StartsWith('{')).Select(segment => segment[1..^1]);
        var names = inPath.Concat(route.Parameters).Concat(route.Method == "GET" ? [] : [Caller.KeyHeader]).Append(Caller.TenantHeader);
        var operation = new JsonObject
        {
            ["operationId"] = route.Id,
            ["summary"] = route.Summary,
            ["parameters"] = new JsonArray([.. names.Select(name => Reference($"#/components/parameters/{name}"))]),
        };
        if (request is not null)
            operation["requestBody"] = new JsonObject { ["required"] = true, ["content"] = Content("application/json", request) };
        var responses = new JsonObject();
        foreach (var status in route.Statuses)
        {
            var one = responses[$"{status}"] = new JsonObject { ["description"] = ReasonPhrases.GetReasonPhrase(status) };
            if (response is not null && status != 204)
                one["content"] = Content(route.IsStream ? "text/event-stream" : "application/json", response.DeepClone());
        }
        responses["default"] = Reference("#/components/responses/Refusal");
        operation["responses"] = responses;
        (paths[route.Path] ??= new JsonObject())[route.Method.ToLowerInvariant()] = operation;
    }

    private JsonObject Refusal()
    {
        var codes = Enum.GetValues<RefusalCode>().Select(code => $"{ToolRefusal.NameOf(code)} ({ToolRefusal.StatusOf(code)})");
        return new JsonObject
        {
            ["description"] =
                "A refusal. Repeat the request after 429 or 503, with the same key or id. Any unavailable database is UNAVAILABLE, "
                + $"or UNDECIDED if the request may have started a run. The codes are {string.Join(", ", codes)}.",
            ["headers"] = new JsonObject
            {
                ["Retry-After"] = new JsonObject
                {
                    ["description"] = "With 429 and 503: the seconds to wait before the request is repeated.",
                    ["schema"] = new JsonObject { ["type"] = "integer" },
                },
            },
            ["content"] = Content(ApiProblem.ContentType, Schema(typeof(ApiProblem))),
        };
    }

    private JsonObject? SchemaOrNull(Type? type) => type is null ? null : Schema(type);

    private JsonObject Schema(Type declared)
    {
        var type = Nullable.GetUnderlyingType(declared) ?? declared;
        var info = ApiJson.Options.GetTypeInfo(type);
        return info.Kind switch
        {
            JsonTypeInfoKind.Object => Component(type),
            JsonTypeInfoKind.Enumerable => new() { ["type"] = "array", ["items"] = Schema(info.ElementType!) },
            JsonTypeInfoKind.Dictionary => new() { ["type"] = "object", ["additionalProperties"] = Schema(info.ElementType!) },
            _ when type == typeof(JsonElement) => [],
            _ when type == typeof(Guid) => new() { ["type"] = "string", ["format"] = "uuid" },
            _ when type == typeof(DateTimeOffset) => new() { ["type"] = "string", ["format"] = "date-time" },
            _ when type.IsEnum => new()
            {
                ["type"] = "string",
                ["enum"] = Node(Enum.GetNames(type).Select(JsonNamingPolicy.CamelCase.ConvertName)),
            },
            _ => new()
            {
                ["type"] = Type.GetTypeCode(type) switch
                {
                    TypeCode.Boolean => "boolean",
                    TypeCode.Int32 or TypeCode.Int64 => "integer",
                    TypeCode.Decimal => "number",
                    _ => "string",
                },
            },
        };
    }

    private JsonObject Component(Type type)
    {
        var name = type.Name.Replace("Api", "", StringComparison.Ordinal);
        schemas[name] ??= ObjectSchema(type);
        return Reference(Components + name);
    }

    private JsonObject ObjectSchema(Type type)
    {
        var (members, properties) = (ApiJson.Options.GetTypeInfo(type).Properties, new JsonObject());
        foreach (var member in members)
        {
            var schema = properties[member.Name] = Schema(member.PropertyType);
            if (member.AttributeProvider?.GetCustomAttributes(typeof(DescriptionAttribute), inherit: false) is [DescriptionAttribute note])
                schema["description"] = note.Description;
        }
        var required = members.Where(member => !member.IsGetNullable).Select(member => member.Name);
        return new JsonObject
        {
            ["type"] = "object",
            ["required"] = Node(required),
            ["properties"] = properties,
        };
    }

    private static JsonNode? Parameter(string name)
    {
        var (place, type, description) = Parameters[name];
        return Node(
            new
            {
                name,
                @in = place,
                required = place == "path",
                description,
                schema = new { type },
            }
        );
    }

    private static JsonObject Content(string type, JsonNode schema) => new() { [type] = new JsonObject { ["schema"] = schema } };

    private static JsonObject Reference(string target) => new() { ["$ref"] = target };

    private static JsonNode? Node(object value) => JsonSerializer.SerializeToNode(value, ApiJson.Options);
}
