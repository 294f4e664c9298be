using System.Text.Json.Nodes;

namespace Coordination.Testing.Providers;

public enum WireFormat
{
    OpenAIChat,
    OpenAIResponses,
    Anthropic,
    Gemini,
    Ollama,
}

/// <summary>A request as it arrived, and its conversation in terms that are the same for all formats.</summary>
/// <remarks>For a request with previous_response_id, the conversation includes the stored turns and <see cref="Body"/> does not.</remarks>
public sealed record ModelRequest(WireFormat Format, string Body, IReadOnlyDictionary<string, string> Headers)
{
    /// <summary>A fresh parse of <see cref="Body"/>, which the caller may change.</summary>
    public JsonObject Json => JsonNode.Parse(Body)!.AsObject();

    /// <summary>Why the provider refused the request. A script sees only accepted requests.</summary>
    public Refusal? Refusal { get; init; }

    /// <summary>The path and the query.</summary>
    public string Target { get; init; } = "";

    public bool IsStreamed { get; init; }

    public string Model { get; init; } = "";

    /// <summary>All system and developer instructions, joined by line feeds.</summary>
    public string System { get; init; } = "";

    /// <summary>The text of each user message that has one.</summary>
    public IReadOnlyList<string> UserTexts { get; init; } = [];

    /// <summary>The number of images in user messages, apart from those in tool results.</summary>
    public int UserImages { get; init; }

    /// <summary>How often the model has answered in this conversation: 0 in the first request.</summary>
    public int AssistantTurns { get; init; }

    /// <summary>The functions on offer, without the provider's own tools.</summary>
    public IReadOnlyList<OfferedTool> Tools { get; init; } = [];

    /// <summary>The function calls so far, in order.</summary>
    public IReadOnlyList<AnsweredCall> ToolCalls { get; init; } = [];

    public JsonNode? ResponseSchema { get; init; }

    /// <summary>Always null for Anthropic, whose format does not name the schema.</summary>
    public string? ResponseSchemaName { get; init; }
}

public sealed record OfferedTool(string Name, string? Description, JsonNode? Schema);

/// <summary>A function call of an earlier turn, with the text of its result and the number of images in that result.</summary>
public sealed record AnsweredCall(string Id, string Name, string Arguments, string Result, int Images);

/// <summary>The rule that a request broke, and the status and message that the client got.</summary>
public sealed record Refusal(string Rule, string Message)
{
    public int Status { get; init; } = 400;

    public string Type { get; init; } = "invalid_request_error";

    public string? Code { get; init; }

    public string? Param { get; init; }
}
