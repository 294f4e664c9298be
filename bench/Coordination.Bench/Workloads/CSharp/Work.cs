using System.ClientModel;
using System.Text;
using Microsoft.Extensions.AI;
using OpenAI;

namespace Coordination.Bench.Workloads;

/// <summary>What a checkpoint of the coding agent holds.</summary>
internal sealed record CodingState(List<ChatMessage> Messages, int Calls)
{
    public static CodingState First(Coding job) => new([new(ChatRole.User, job.Task)], 0);
}

/// <summary>The coding agent and the chat, which are the same code with and without Coordination.</summary>
internal sealed class Work(IChatClient model, string source)
{
    public IChatClient Model => model;

    public static async Task<Work> ConnectAsync(string url)
    {
        using var http = new HttpClient();
        var client = new OpenAIClient(new ApiKeyCredential("none"), new OpenAIClientOptions { Endpoint = new Uri(url) });
        return new Work(client.GetChatClient("scripted").AsIChatClient(), await http.GetStringAsync(new Uri($"{url}/source")));
    }

    /// <summary>A tool that returns a piece of the source.</summary>
    public AIFunction Tool(string name) =>
        AIFunctionFactory.Create((int call, int start, int length) => source.Substring(start, length), name);

    public static async Task CodeAsync(
        Coding job,
        FunctionInvokingChatClient loop,
        IList<AITool> tools,
        CodingState state,
        Func<CodingState, Task>? keep,
        CancellationToken ct
    )
    {
        loop.FunctionInvoker = (call, token) =>
        {
            // Return after the calls of each answer.
            call.Terminate = call.FunctionCallIndex == call.FunctionCount - 1;
            return call.Function.InvokeAsync(call.Arguments, token);
        };
        var (messages, calls) = state;
        while (true)
        {
            var answer = await loop.GetResponseAsync(messages, new ChatOptions { Tools = tools }, ct);
            messages.AddMessages(answer);
            if (messages[^1].Role != ChatRole.Tool)
                return;
            calls++;
            var isFull = answer.Usage?.InputTokenCount > job.SummarizeAt;
            if (isFull)
            {
                var summary = await loop.GetResponseAsync([.. messages, new(ChatRole.User, "Summarize your work.")], null, ct);
                messages = [messages[0], new(ChatRole.User, summary.Text)];
            }
            if (keep is not null && (isFull || (job.KeepsEvery > 0 && (calls + 1) % job.KeepsEvery == 0)))
                await keep(new CodingState(messages, calls));
        }
    }

    public static async Task ReplyAsync(
        Line line,
        IChatClient client,
        IList<ChatMessage> history,
        Action<string>? publish,
        CancellationToken ct
    )
    {
        history.Add(new(ChatRole.User, line.Text));
        var text = new StringBuilder();
        await foreach (var part in client.GetStreamingResponseAsync(history, null, ct))
        {
            publish?.Invoke(part.Text);
            text.Append(part.Text);
        }
        history.Add(new(ChatRole.Assistant, text.ToString()));
    }
}
