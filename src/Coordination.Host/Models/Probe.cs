using Coordination.Workers;
using Microsoft.Extensions.AI;

namespace Coordination.Host.Models;

/// <summary>One way in which agents use a model. It judges the protocol, and never whether an answer is true.</summary>
/// <param name="Name">The check's name.</param>
/// <param name="MostCalls">The number of calls after which it fails, with room for one repair.</param>
/// <param name="Remedy">What to do if the server answers, but not as required.</param>
/// <param name="RunAsync">Says what has worked, or throws a <see cref="PermanentFailure"/>.</param>
internal sealed record Probe(string Name, int MostCalls, string Remedy, Func<IChatClient, AgentContext, Task<string>> RunAsync)
{
    private const int MaxOutputTokens = 2_048;
    private const string Greeting = "Say hello in one short sentence.";
    private const string Lookup = "Call the tool get_weather once for Oslo. Then report the weather.";

    public static Probe PlainText { get; } =
        new("text", 1, "Check that --model names a chat model, and that --api fits the server.", TextAsync);

    public static IReadOnlyList<Probe> All { get; } =
    [
        PlainText,
        new("typed", 2, "For Ask<T>, use an API that enforces a JSON schema, or a model that follows one.", TypedAsync),
        new("tool", 3, "Use a model that supports tools, and turn on tool calling in the server.", ToolAsync),
        new("typed-tool", 5, "Make the checks typed and tool pass, or use a stronger model.", TypedToolAsync),
        new("stream", 1, "Check any proxy in front of the server, or call GetResponseAsync instead of streaming.", StreamAsync),
    ];

    internal enum City
    {
        Oslo,
        Rome,
    }

    internal enum Sky
    {
        Clear,
        Cloudy,
    }

    private static async Task<string> TextAsync(IChatClient model, AgentContext context)
    {
        var answer = await context.Ask(model, [new(ChatRole.User, Greeting)], Options());
        Require(answer.Text.Length > 0, "The answer has no text.");
        var asked = model.GetService<ChatClientMetadata>()?.DefaultModelId ?? "";
        return string.IsNullOrEmpty(answer.ModelId) ? "The model answered."
            : answer.ModelId.Contains(asked, StringComparison.OrdinalIgnoreCase) ? $"The model {answer.ModelId} answered."
            : $"The model {answer.ModelId} answered, although {asked} was asked. Unless that is an alias, correct --model.";
    }

    private static async Task<string> TypedAsync(IChatClient model, AgentContext context)
    {
        await context.Ask<Weather>(model, [new(ChatRole.User, "It is cloudy and cold. Report the weather.")], options: Options());
        return "The answer fits its type.";
    }

    private static async Task<string> ToolAsync(IChatClient model, AgentContext context)
    {
        var answer = await context.ToolLoop(model).GetResponseAsync(Lookup, Options(WeatherTool(context)));
        Require(answer.Messages.Any(message => message.Role == ChatRole.Tool), "The model answered without calling the tool.");
        return "The model called the tool, and answered after its result.";
    }

    private static async Task<string> TypedToolAsync(IChatClient model, AgentContext context)
    {
        var (loop, isCalled) = (context.ToolLoop(model), false);
        loop.FunctionInvoker = (call, token) =>
        {
            isCalled = true;
            return call.Function.InvokeAsync(call.Arguments, token);
        };
        await context.Ask<Weather>(loop, [new(ChatRole.User, Lookup)], options: Options(WeatherTool(context)));
        Require(isCalled, "The answer fits its type, but the model never called the tool.");
        return "The model called the tool, and its answer fits the type.";
    }

    private static async Task<string> StreamAsync(IChatClient model, AgentContext context)
    {
        var answer = await context.Model(model).GetStreamingResponseAsync(Greeting, Options()).ToChatResponseAsync();
        Require(answer.Text.Length > 0, "The stream has no text.");
        return "The stream has text and a finish reason.";
    }

    private static AIFunction WeatherTool(AgentContext context) =>
        context.ReadTool((City city) => $"It is cloudy and cold in {city}.", "get_weather", "Returns the current weather in a city.");

    private static ChatOptions Options(AITool? tool = null) =>
        new() { MaxOutputTokens = MaxOutputTokens, Tools = tool is null ? null : [tool] };

    private static void Require(bool condition, string otherwise)
    {
        if (!condition)
            throw new PermanentFailure(otherwise);
    }

    internal sealed record Weather(Sky Sky, bool IsWarm);
}
