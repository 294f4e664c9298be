using System.Collections.Concurrent;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Compatibility.Tests.Stored;

/// <summary>
/// The other system and the model provider of an <see cref="SdkProgram"/>, on loopback. It logs each call with its answer. The answer has the call's
/// idempotency key, or else a random value that only a journal can reproduce.
/// </summary>
internal sealed class Warehouse : IAsyncDisposable
{
    private readonly ConcurrentQueue<string> log;
    private readonly WebApplication app;
    private readonly string[] held;

    private Warehouse(IEnumerable<string> calls, string[] held)
    {
        (log, this.held) = (new(calls), held);
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        builder.Services.AddRoutingCore();
        app = builder.Build();
        app.MapPost("/calls/{name}/{call}", CallAsync);
        app.MapPost("/v1/chat/completions", Complete);
    }

    public string Url => app.Urls.First();

    /// <summary>A call that it refuses besides every <c>card</c>, as <c>CASE CALL</c>.</summary>
    public string? Refused { get; set; }

    /// <summary>Lines of a case, a call and its answer, as in a <see cref="CallLog"/>.</summary>
    public IReadOnlyList<string> Calls => [.. log];

    /// <summary>The variables with which a gateway and its program find this server.</summary>
    public (string Name, string Value)[] Variables => [("WAREHOUSE_URL", Url), ("COORDINATION_MODEL_SHOP_URL", $"{Url}/v1")];

    /// <param name="calls">The calls that it has had before.</param>
    /// <param name="held">The calls that get no answer, each as <c>CALL</c> or <c>CASE CALL</c>.</param>
    public static async Task<Warehouse> StartAsync(IEnumerable<string> calls, params string[] held)
    {
        var warehouse = new Warehouse(calls, held);
        await warehouse.app.StartAsync();
        return warehouse;
    }

    public IReadOnlyList<(string Call, string Answer)> CallsOf(string name) =>
        [.. log.Select(line => line.Split(' ', 3)).Where(parts => parts[0] == name).Select(parts => (parts[1], parts[2]))];

    public ValueTask DisposeAsync() => app.DisposeAsync();

    private async Task<IResult> CallAsync(HttpRequest request, string name, string call, CancellationToken aborted)
    {
        using var body = new StreamReader(request.Body);
        var answer = Add(name, call, request.Headers["Idempotency-Key"].FirstOrDefault(), await body.ReadToEndAsync(aborted));
        if (held.Contains(call) || held.Contains($"{name} {call}"))
            await Task.Delay(Timeout.Infinite, aborted);
        var isRefused = call == "card" || Refused == $"{name} {call}";
        return Results.Text(answer, statusCode: isRefused ? StatusCodes.Status402PaymentRequired : StatusCodes.Status200OK);
    }

    /// <summary>Answers in the format of OpenAI's Chat Completions. The last message of the user is the name of the case. A reply ends with the URLs of all images.</summary>
    private IResult Complete(JsonElement request)
    {
        var last = request.GetProperty("messages").EnumerateArray().Last(message => message.GetProperty("role").ValueEquals("user"));
        var name = $"{last.GetProperty("content")}";
        if (request.TryGetProperty("stream", out var stream) && stream.GetBoolean())
        {
            var delta = new { role = "assistant", content = Add(name, "summary") };
            var chunk = Completion(
                "chat.completion.chunk",
                new
                {
                    index = 0,
                    delta,
                    finish_reason = "stop",
                }
            );
            return Results.Text($"data: {chunk}\n\ndata: [DONE]\n\n", "text/event-stream");
        }
        var callsTool = request.TryGetProperty("tools", out _);
        var function = new { name = "discount", arguments = """{"cents":900}""" };
        object message = callsTool
            ? new
            {
                role = "assistant",
                tool_calls = new[]
                {
                    new
                    {
                        id = Add(name, "plan"),
                        type = "function",
                        function,
                    },
                },
            }
            : new { role = "assistant", content = Add(name, "reply", text: string.Join(' ', ImagesOf(request))) };
        var choice = new
        {
            index = 0,
            message,
            finish_reason = callsTool ? "tool_calls" : "stop",
        };
        return Results.Text(Completion("chat.completion", choice), "application/json");
    }

    private static IEnumerable<string?> ImagesOf(JsonElement request) =>
        from message in request.GetProperty("messages").EnumerateArray()
        where message.TryGetProperty("content", out var content) && content.ValueKind == JsonValueKind.Array
        from part in message.GetProperty("content").EnumerateArray()
        select part.GetProperty("image_url").GetProperty("url").GetString();

    private static string Completion(string kind, object choice) =>
        JsonSerializer.Serialize(
            new
            {
                id = $"chatcmpl-{Guid.NewGuid():N}",
                @object = kind,
                created = 0,
                model = PlanningModel.Name,
                choices = new[] { choice },
                usage = new
                {
                    prompt_tokens = 100,
                    completion_tokens = 10,
                    total_tokens = 110,
                },
            }
        );

    private string Add(string name, string call, string? key = null, string text = "")
    {
        var answer = $"{key ?? Guid.NewGuid().ToString("N")} {text}".TrimEnd();
        log.Enqueue($"{name} {call} {answer}");
        return answer;
    }
}
